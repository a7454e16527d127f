package io.github.kafkatxn.bench;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.postgres.Postgres;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/**
 * Measures the time from a request to one of the {@link Services} until a {@code read_committed} consumer has both of
 * its records, on three replicas. Each line of the report begins with {@code delay}.
 */
final class DelayBenchmark {
    private static final List<Integer> RATES = List.of(20, 200);
    private static final int WARM_UP_RATE = 60;
    private static final Duration WARM_UP_OF_SERVICES = Duration.ofSeconds(15);
    private static final int OUTPUT_PARTITIONS = 6;

    private final int rounds;
    private final Report report = new Report("delay");

    /** The last one is closed first. */
    private final Deque<AutoCloseable> opened = new ArrayDeque<>();

    DelayBenchmark(int rounds) {
        this.rounds = rounds;
    }

    void run(Broker broker, Duration warmUp) throws Exception {
        try (Postgres postgres = Postgres.start();
                HikariDataSource database = new HikariDataSource()) {
            database.setJdbcUrl(postgres.url());
            Database.of(database).createTables();
            try {
                Map<String, Load> loads = new LinkedHashMap<>();
                for (var service : Rounds.selected(new Services(broker, database, opened::push).all())
                        .entrySet()) {
                    loads.put(service.getKey(), new Load(broker, service.getValue()));
                }
                warmUp(loads, warmUp.plus(WARM_UP_OF_SERVICES));
                for (int rate : RATES) {
                    measure(loads, rate);
                }
            } finally {
                report.print();
                while (!opened.isEmpty()) {
                    opened.pop().close();
                }
            }
        }
    }

    /** The brokers warm up sooner if all candidates run at once. */
    private static void warmUp(Map<String, Load> loads, Duration time) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Callable<Delay>> turns = List.copyOf(turns(loads, WARM_UP_RATE).values());
            long start = System.nanoTime();
            do {
                for (Future<Delay> turn : threads.invokeAll(turns)) {
                    turn.get();
                }
            } while (System.nanoTime() - start < time.toNanos());
        } finally {
            threads.shutdownNow();
        }
    }

    private void measure(Map<String, Load> loads, int rate) throws Exception {
        Rounds<Delay> measured = Rounds.run(rate + " requests/s", 0, rounds, turns(loads, rate));
        for (String name : loads.keySet()) {
            report.addSpread(rate + " " + name + " p50 ms", measured.spread(name, Delay::p50), 1);
            if (!name.startsWith("plain")) {
                String peer = Services.peerOf(name);
                report.addRatios(rate + " " + name + "/" + peer, measured.ratios(name, peer, Delay::p50));
            }
        }
    }

    private static Map<String, Callable<Delay>> turns(Map<String, Load> loads, int rate) {
        Map<String, Callable<Delay>> turns = new LinkedHashMap<>();
        loads.forEach((name, load) -> turns.put(name, () -> load.forASecond(rate)));
        return turns;
    }

    /** The median of one round, in milliseconds. */
    private record Delay(double p50) {}

    /** A running service, and a consumer of its output. A value begins with the time of its request. */
    private final class Load {
        private final Services.Requests requests;
        private final BlockingQueue<Long> delays = new LinkedBlockingQueue<>();

        /** The times of the requests with one received record. Only the reader uses it. */
        private final Set<Long> halfReceived = new HashSet<>();

        Load(Broker broker, Services.Service service) throws Exception {
            String output = broker.newTopic("output", OUTPUT_PARTITIONS);
            KafkaConsumer<byte[], byte[]> consumer = Clients.consumer(
                    broker.bootstrapServers(), broker.newName("reader"), Map.of("group.protocol", "classic"));
            opened.push(consumer);
            consumer.assign(broker.partitions(output));
            opened.push(BackgroundLoop.start("reader of " + output, () -> read(consumer)));
            this.requests = service.start(output);
        }

        private void read(KafkaConsumer<byte[], byte[]> consumer) {
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
                long sent = ByteBuffer.wrap(record.value()).getLong();
                if (!halfReceived.add(sent)) {
                    halfReceived.remove(sent);
                    delays.add(System.nanoTime() - sent);
                }
            }
        }

        Delay forASecond(int rate) throws InterruptedException {
            long start = System.nanoTime();
            for (int i = 0; i < rate; i++) {
                LockSupport.parkNanos(start + TimeUnit.SECONDS.toNanos(i) / rate - System.nanoTime());
                byte[] value = ByteBuffer.allocate(Shape.SIMPLE.valueBytes())
                        .putLong(System.nanoTime())
                        .array();
                requests.accept(Shape.SIMPLE.key(i), value);
            }
            long[] nanos = new long[rate];
            for (int i = 0; i < rate; i++) {
                nanos[i] = Objects.requireNonNull(delays.poll(1, TimeUnit.MINUTES), "a record has not arrived");
            }
            return new Delay(Spread.of(LongStream.of(nanos).mapToDouble(each -> each / 1e6))
                    .median());
        }
    }
}
