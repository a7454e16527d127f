package io.github.kafkatxn.contract.connection;

import io.github.kafkatxn.contract.support.KafkaFixture;
import io.github.kafkatxn.contract.support.MisroutingProxy;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.TxnError;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Copies its own topic through its own proxy, and counts its commits, producers and connections. */
final class Service implements TransactionListener {
    private static final Queue<String> IDS_OF_PRODUCERS = new ConcurrentLinkedQueue<>();

    final ServiceKind kind;

    /** The id of the group, and the beginning of each transactional id. */
    final String name = KafkaFixture.unique("service");

    final String input = name + ".in";
    final String output = name + ".out";
    final MisroutingProxy proxy;
    final MisroutingProxy.Address bootstrap;
    final AtomicInteger commits = new AtomicInteger();
    final Queue<String> failures = new ConcurrentLinkedQueue<>();

    /** For all clients of this service. */
    final Map<String, Object> properties = new HashMap<>();

    /** Long timeouts keep a busy machine from failing a transaction. */
    final Map<String, Object> timeouts =
            new HashMap<>(Map.of("transaction.timeout.ms", 60_000, "max.block.ms", 30_000));

    volatile Runnable inEachTransaction = () -> {};
    private volatile boolean stopping;
    private Thread thread = new Thread(() -> {});

    /** Each {@code KafkaProducer} configures one. */
    public static final class ProducerCounter implements ProducerInterceptor<Object, Object> {
        @Override
        public ProducerRecord<Object, Object> onSend(ProducerRecord<Object, Object> record) {
            return record;
        }

        @Override
        public void close() {}

        @Override
        public void configure(Map<String, ?> config) {
            IDS_OF_PRODUCERS.add(String.valueOf(config.get("transactional.id")));
        }
    }

    Service(ServiceKind kind, String servers, String advertisedHost) throws IOException {
        this.kind = kind;
        proxy = new MisroutingProxy(servers, advertisedHost);
        bootstrap = proxy.addAddress(InetAddress.getLoopbackAddress(), 0);
        properties.put("bootstrap.servers", bootstrap.toString());
    }

    Map<String, Object> clientProperties() {
        return new HashMap<>(properties);
    }

    Map<String, Object> producerProperties() {
        Map<String, Object> all = clientProperties();
        all.putAll(timeouts);
        all.put("interceptor.classes", ProducerCounter.class.getName());
        all.put("kafkatxn.byte.interceptors", ProducerCounter.class.getName());
        all.put("metadata.max.idle.ms", 5_000);
        return all;
    }

    /** Builds the clients on this thread, and runs them on a thread with the given context class loader. */
    void start(ClassLoader loader) {
        thread = new Thread(kind.build(this), name);
        thread.setDaemon(true);
        thread.setContextClassLoader(loader);
        thread.setUncaughtExceptionHandler((ended, why) -> failures.add(why.toString()));
        thread.start();
    }

    boolean runs() {
        return !stopping && thread.isAlive();
    }

    long producers() {
        return IDS_OF_PRODUCERS.stream().filter(id -> id.startsWith(name)).count();
    }

    /** {@return how many connections the advertised addresses have accepted} */
    int connections() {
        return proxy.advertised().stream()
                .mapToInt(MisroutingProxy.Address::acceptedConnections)
                .sum();
    }

    @Override
    public void onBegin(String transactionalId) {
        inEachTransaction.run();
    }

    @Override
    public void onEnd(String transactionalId, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
        if (outcome != Outcome.COMMITTED) {
            failures.add(outcome + ": " + error.map(TxnError::message).orElse(""));
        } else if (stats.records() > 0) {
            commits.incrementAndGet();
        }
    }

    void requestStop() {
        stopping = true;
    }

    void close() {
        try (proxy) {
            Deadline.in(Duration.ofMinutes(1)).join(thread);
        }
    }

    @Override
    public String toString() {
        return "%s: %s commits, %d producers, %d connections, failures %s"
                .formatted(kind, commits, producers(), connections(), failures);
    }
}
