package io.github.kafkatxn.bench;

import io.github.kafkatxn.bench.Clusters.Kind;
import java.time.Duration;
import java.util.ArrayList;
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

/**
 * Times {@link SmallTransactions} of a {@code TransactionalProducer} and of a {@code KafkaProducer}. Each line of the
 * report begins with {@code transaction PART}.
 *
 * <p>The best {@code linger.ms} for {@code KafkaProducer} depends on the distance of the brokers. So each part measures
 * two values, and compares with the quicker one.
 */
final class TransactionBenchmark {
    /**
     * The parts of one cluster follow each other. A backlog can use the first cluster before, and the delays the last
     * one.
     */
    private static final List<Part> ALL = List.of(
            new Part("near", Kind.ONE_BROKER, 8, Variant.USUAL),
            new Part("distant", Kind.ONE_BROKER, 8, Variant.RELAYED),
            new Part("zones", Kind.ZONES, 8, Variant.RELAYED),
            new Part("zones-one-record", Kind.ZONES, 1, Variant.RELAYED),
            new Part("replicas", Kind.THREE_BROKERS, 8, Variant.USUAL),
            new Part("replicas-one-record", Kind.THREE_BROKERS, 1, Variant.USUAL),
            new Part("replicas-one-leader", Kind.THREE_BROKERS, 8, Variant.ONE_LEADER),
            new Part("replicas-pause", Kind.THREE_BROKERS, 8, Variant.PAUSE));

    static final List<String> PARTS = ALL.stream().map(Part::name).toList();

    private static final String PRODUCER = "producer";
    private static final String DEFAULTS = "kafka";
    private static final String BACKOFF = "kafka-backoff";
    private static final String NO_LINGER = "kafka-backoff-no-linger";

    /** A new producer first learns the times of its brokers. So each part begins with rounds that do not count. */
    private static final int WARM_UP_ROUNDS = 4;

    /** With many short rounds, other load on the machine meets all candidates of a round. */
    private static final Duration ROUND = Duration.ofMillis(500);

    private static final Duration PAUSE = Duration.ofSeconds(2);

    /** The brokers finish the transaction of the previous candidate in this time. */
    private static final Duration BETWEEN_CANDIDATES = Duration.ofMillis(50);

    private enum Variant {
        USUAL,
        ONE_LEADER,
        PAUSE,
        RELAYED
    }

    private record Part(String name, Kind cluster, int recordsOfAPoll, Variant variant) {}

    private final int rounds;
    private final Clusters clusters;
    private final Report report = new Report("transaction");

    TransactionBenchmark(int rounds, Clusters clusters) {
        this.rounds = rounds;
        this.clusters = clusters;
    }

    /** Prints the figures of all parts at the end. */
    void run(List<String> parts) throws Exception {
        try {
            for (Part part : ALL) {
                if (parts.contains(part.name)) {
                    measure(part);
                }
            }
        } finally {
            report.print();
        }
    }

    private void measure(Part part) throws Exception {
        Broker broker = clusters.of(part.cluster);
        var transactions = new SmallTransactions(
                part.variant == Variant.RELAYED ? broker.distantServers() : broker.bootstrapServers(),
                broker.newInput(Shape.SIMPLE, SmallTransactions.ORDERS),
                part.recordsOfAPoll,
                broker.partitions(
                        part.variant == Variant.ONE_LEADER
                                ? broker.newTopicWithOneLeader("output", 4)
                                : broker.newTopic("output", 4)));
        Map<String, SmallTransactions.Writer> writers = new LinkedHashMap<>();
        try {
            Map<String, Callable<Times>> busy = new LinkedHashMap<>();
            Map<String, Callable<Times>> idle = new LinkedHashMap<>();
            Rounds.selected(candidates(transactions)).forEach((name, candidate) -> {
                SmallTransactions.Writer writer = candidate.apply(id(part, writers.size()));
                writers.put(name, writer);
                busy.put(name, () -> oneAfterAnother(writer));
                idle.put(name, new AfterPause(writer));
            });
            warmUp(writers.values(), clusters.warmUp());
            Rounds.run(part.name, WARM_UP_ROUNDS, 0, busy);
            report(part.name, Rounds.run(part.name, 0, rounds, part.variant == Variant.PAUSE ? idle : busy));
        } finally {
            writers.values().forEach(writer -> writer.close().run());
        }
    }

    /** {@return for each candidate, a function that starts it with an id} */
    private static Map<String, Function<String, SmallTransactions.Writer>> candidates(SmallTransactions transactions) {
        Map<String, Function<String, SmallTransactions.Writer>> all = new LinkedHashMap<>();
        all.put(PRODUCER, transactions::ofLibrary);
        all.put(DEFAULTS, id -> transactions.ofKafka(id, Map.of()));
        all.put(BACKOFF, id -> transactions.ofKafka(id, Map.of("retry.backoff.ms", 2)));
        all.put(NO_LINGER, id -> transactions.ofKafka(id, Map.of("retry.backoff.ms", 2, "linger.ms", 0)));
        return all;
    }

    /**
     * Gives all candidates the same coordinators, because one broker can be quicker than another. Kafka chooses them by
     * the hash code of the transactional id and of the group, and {@code Aa} and {@code BB} have the same hash code.
     */
    private static String id(Part part, int candidate) {
        return part.name + "-" + "Aa".repeat(candidate) + "BB".repeat(4 - candidate);
    }

    /** The brokers warm up sooner if all candidates run at once. Each commits for at least one round. */
    private static void warmUp(Collection<SmallTransactions.Writer> writers, Duration time)
            throws InterruptedException {
        List<BackgroundLoop> loops = writers.stream()
                .map(writer -> BackgroundLoop.start("warm-up", writer.commitOne()::run))
                .toList();
        Thread.sleep(time.plus(ROUND));
        loops.forEach(BackgroundLoop::close);
    }

    private static Times oneAfterAnother(SmallTransactions.Writer writer) {
        // This one does not count: it is the only transaction that cannot meet the markers of a previous one.
        writer.commitOne().run();
        List<Double> millis = new ArrayList<>();
        long start = System.nanoTime();
        do {
            millis.add(millisOfOne(writer));
        } while (System.nanoTime() - start < ROUND.toNanos());
        return new Times(millis);
    }

    private static double millisOfOne(SmallTransactions.Writer writer) {
        long start = System.nanoTime();
        writer.commitOne().run();
        return (System.nanoTime() - start) / 1e6;
    }

    private void report(String part, Rounds<Times> measured) {
        for (String candidate : List.of(PRODUCER, DEFAULTS, BACKOFF, NO_LINGER)) {
            report.addSpread(part + " " + candidate + " ms", measured.spread(candidate, Times::mean), 2);
            report.add("%s %s p99 ms %.1f", part, candidate, p99(measured, candidate));
        }
        String best = quickest(measured, BACKOFF, NO_LINGER);
        report.addRatios(part + " " + PRODUCER + "/" + best, measured.ratios(PRODUCER, best, Times::mean));
        report.add("%s %s/%s p99 %.2f", part, PRODUCER, best, p99(measured, PRODUCER) / p99(measured, best));
    }

    /** {@return the 99th percentile of the transactions of all rounds, or NaN if the candidate was not selected} */
    private static double p99(Rounds<Times> measured, String candidate) {
        List<Double> sorted = measured.results().getOrDefault(candidate, List.of()).stream()
                .flatMap(times -> times.millis.stream())
                .sorted()
                .toList();
        return sorted.isEmpty() ? Double.NaN : sorted.get((int) Math.ceil(0.99 * sorted.size()) - 1);
    }

    private static String quickest(Rounds<Times> measured, String... peers) {
        // The median of a candidate that was not selected is NaN, which sorts last.
        return Stream.of(peers)
                .min(Comparator.comparingDouble(peer -> measured.median(peer, Times::mean)))
                .orElseThrow();
    }

    /** Times one transaction of a producer that has been idle. */
    private static final class AfterPause implements Callable<Times> {
        private final SmallTransactions.Writer writer;
        private long lastEnd = System.nanoTime();

        AfterPause(SmallTransactions.Writer writer) {
            this.writer = writer;
        }

        @Override
        public Times call() throws InterruptedException {
            long rest = PAUSE.toNanos() - (System.nanoTime() - lastEnd);
            TimeUnit.NANOSECONDS.sleep(Math.max(BETWEEN_CANDIDATES.toNanos(), rest));
            Times one = new Times(List.of(millisOfOne(writer)));
            lastEnd = System.nanoTime();
            return one;
        }
    }

    /** The time of each transaction of one round. */
    private record Times(List<Double> millis) {
        double mean() {
            return millis.stream().mapToDouble(each -> each).average().orElseThrow();
        }

        @Override
        public String toString() {
            return String.format(Locale.ROOT, "%.2f ms", mean());
        }
    }
}
