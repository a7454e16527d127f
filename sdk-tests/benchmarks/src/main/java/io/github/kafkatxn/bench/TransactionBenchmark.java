package io.github.kafkatxn.bench;

import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;

/**
 * Times {@link SmallTransactions} of a {@code TransactionalProducer} and of a {@code KafkaProducer}. Each line of the
 * report begins with {@code transaction PART}.
 *
 * <p>The best {@code linger.ms} for {@code KafkaProducer} depends on the distance of the brokers. So each part measures
 * two values, and compares with the quicker one.
 */
final class TransactionBenchmark {
    static final List<String> PARTS =
            List.of("near", "distant", "replicas", "replicas-one-leader", "replicas-pause", "near-1ms", "replicas-1ms");

    private static final Map<String, String> SHORT_HOLD = Map.of("add.partitions.to.txn.retry.backoff.ms", "1");

    private static final String PRODUCER = "producer";
    private static final String WITHOUT_FLUSH = "producer-without-flush";
    private static final String DEFAULTS = "kafka";
    private static final String BACKOFF = "kafka-backoff";
    private static final String NO_LINGER = "kafka-backoff-no-linger";
    private static final String FLUSH = "-flush";

    /** With many short rounds, other load on the machine meets all candidates of a round. */
    private static final Duration ROUND = Duration.ofMillis(500);

    private static final Duration PAUSE = Duration.ofSeconds(2);

    /** The brokers finish the transaction of the previous candidate in this time. */
    private static final Duration BETWEEN_CANDIDATES = Duration.ofMillis(50);

    private final int rounds;
    private final Clusters clusters;
    private final Comparisons compare;
    private final Report report = new Report("transaction");

    TransactionBenchmark(int rounds, Clusters clusters, Comparisons compare) {
        this.rounds = rounds;
        this.clusters = clusters;
        this.compare = compare;
    }

    /** Prints the figures of all parts at the end. */
    void run(List<String> parts) throws Exception {
        try {
            for (String part : PARTS) {
                if (parts.contains(part)) {
                    measure(part);
                }
            }
        } finally {
            report.print();
        }
    }

    @SuppressWarnings("removal") // The only way to get group metadata without a consumer.
    private void measure(String part) throws Exception {
        Broker broker = clusters.of(part.startsWith("replicas") ? 3 : 1, part.endsWith("-1ms") ? SHORT_HOLD : Map.of());
        String servers = broker.bootstrapServers(part.equals("distant") ? Shape.SIMPLE.atDistance() : Shape.SIMPLE);
        var transactions = new SmallTransactions(
                broker.partitions(broker.newTopic("input", 1)).get(0),
                broker.partitions(
                        part.endsWith("-one-leader")
                                ? broker.newTopicWithOneLeader("output", 4)
                                : broker.newTopic("output", 4)),
                new ConsumerGroupMetadata(broker.newName("group")));
        Map<String, Function<String, SmallTransactions.Writer>> candidates =
                Rounds.selected(candidates(transactions, servers));
        Map<String, SmallTransactions.Writer> writers = new LinkedHashMap<>();
        try {
            Map<String, Callable<Millis>> measurements = new LinkedHashMap<>();
            candidates.forEach((name, candidate) -> {
                SmallTransactions.Writer writer = candidate.apply(transactionalId(part, writers.size()));
                writers.put(name, writer);
                measurements.put(name, part.endsWith("-pause") ? new AfterPause(writer) : () -> meanTime(writer));
            });
            warmUp(writers.values(), compare.warmUp(broker));
            report(part, List.copyOf(writers.keySet()), Rounds.run(part, rounds, measurements));
        } finally {
            writers.values().forEach(writer -> writer.close().run());
        }
    }

    /** {@return for each candidate, a function that starts it with a transactional id} */
    private static Map<String, Function<String, SmallTransactions.Writer>> candidates(
            SmallTransactions transactions, String servers) {
        Map<String, Object> backoff = Map.of("retry.backoff.ms", 2);
        Map<String, Object> noLinger = Map.of("retry.backoff.ms", 2, "linger.ms", 0);
        Map<String, Function<String, SmallTransactions.Writer>> all = new LinkedHashMap<>();
        all.put(PRODUCER, id -> transactions.ofLibrary(servers, id, true));
        all.put(WITHOUT_FLUSH, id -> transactions.ofLibrary(servers, id, false));
        all.put(DEFAULTS, id -> transactions.ofKafka(servers, id, Map.of(), false));
        all.put(BACKOFF, id -> transactions.ofKafka(servers, id, backoff, false));
        all.put(BACKOFF + FLUSH, id -> transactions.ofKafka(servers, id, backoff, true));
        all.put(NO_LINGER, id -> transactions.ofKafka(servers, id, noLinger, false));
        all.put(NO_LINGER + FLUSH, id -> transactions.ofKafka(servers, id, noLinger, true));
        return all;
    }

    /**
     * Gives all candidates the same transaction coordinator, because one broker can be quicker than another. Kafka
     * chooses it by the hash code of the id, and {@code Aa} and {@code BB} have the same hash code.
     */
    private static String transactionalId(String part, int candidate) {
        return part + "-" + "Aa".repeat(candidate) + "BB".repeat(16 - candidate);
    }

    /** The brokers warm up sooner if all candidates run at once. Each commits for at least one round. */
    private static void warmUp(Collection<SmallTransactions.Writer> writers, Duration time)
            throws InterruptedException {
        List<BackgroundLoop> loops = writers.stream()
                .map(writer -> BackgroundLoop.start("warm-up", writer.commitOne()::run))
                .toList();
        Thread.sleep(time.plus(ROUND).toMillis());
        loops.forEach(BackgroundLoop::close);
    }

    private static Millis meanTime(SmallTransactions.Writer writer) {
        // This one does not count: it is the only transaction that cannot meet the markers of a previous one.
        writer.commitOne().run();
        long start = System.nanoTime();
        long nanos;
        int count = 0;
        do {
            writer.commitOne().run();
            count++;
            nanos = System.nanoTime() - start;
        } while (nanos < ROUND.toNanos());
        return new Millis(nanos / 1e6 / count);
    }

    private void report(String part, List<String> candidates, Rounds<Millis> measured) {
        for (String candidate : candidates) {
            report.addSpread(part + " " + candidate + " ms", measured.spread(candidate, Millis::value), 2);
        }
        String best = quickest(measured, BACKOFF, NO_LINGER);
        for (String peer : List.of(DEFAULTS, best, best + FLUSH)) {
            report.addRatios(part + " " + PRODUCER + "/" + peer, measured.ratios(PRODUCER, peer, Millis::value));
        }
        report.addRatios(part + " " + WITHOUT_FLUSH + "/" + best, measured.ratios(WITHOUT_FLUSH, best, Millis::value));
    }

    private static String quickest(Rounds<Millis> measured, String... peers) {
        // The median of a candidate that was not selected is NaN, which sorts last.
        return Stream.of(peers)
                .min(Comparator.comparingDouble(peer -> measured.median(peer, Millis::value)))
                .orElseThrow();
    }

    /** Times one transaction of a producer that has been idle. */
    private static final class AfterPause implements Callable<Millis> {
        private final SmallTransactions.Writer writer;
        private long lastEnd = System.nanoTime();

        AfterPause(SmallTransactions.Writer writer) {
            this.writer = writer;
        }

        @Override
        public Millis call() throws InterruptedException {
            long rest = PAUSE.toNanos() - (System.nanoTime() - lastEnd);
            TimeUnit.NANOSECONDS.sleep(Math.max(BETWEEN_CANDIDATES.toNanos(), rest));
            long start = System.nanoTime();
            writer.commitOne().run();
            lastEnd = System.nanoTime();
            return new Millis((lastEnd - start) / 1e6);
        }
    }

    /** The mean time of a transaction in one round. */
    private record Millis(double value) {
        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%.2f ms", value);
        }
    }
}
