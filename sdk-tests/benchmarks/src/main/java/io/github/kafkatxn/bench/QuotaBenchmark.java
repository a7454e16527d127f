package io.github.kafkatxn.bench;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.apache.ApacheKafkaSettings;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Copies a backlog for a minute under a quota of bytes, and then under one of request time, with the processor and with
 * a plain transactional loop.
 *
 * <p>Each run logs in as a user of its own. So all its producers share one quota, and its quota window is fresh. The
 * quotas keep the machine almost idle, so all runs overlap.
 */
final class QuotaBenchmark {
    private static final String PROCESSOR = "processor";
    private static final String LOOP = "transactional-loop";
    private static final String WITHOUT_QUOTA = "warm-up";
    private static final int RECORDS = 400_000;
    private static final Duration MEASURED = Duration.ofMinutes(1);
    private static final Duration WARM_UP = Duration.ofSeconds(3);

    /** Keeps the runs from competing for the cores while they start. */
    private static final Duration BETWEEN_STARTS = Duration.ofMillis(500);

    private final ApacheKafka kafka;
    private final Broker broker;
    private final String input;

    private enum Quota {
        BYTES("producer_byte_rate", 200_000),
        REQUESTS("request_percentage", 0.5);

        final String key;
        final double value;

        Quota(String key, double value) {
            this.key = key;
            this.value = value;
        }
    }

    private interface Candidate {
        Copy create(Map<String, Object> login, TransactionListener listener);
    }

    /**
     * The result of a run.
     *
     * @param committed records that were committed in the measured time
     * @param failed transactions of the processor that ended without a commit in that time
     * @param failedAtClose those that ended so later, while the processor closed
     */
    private record Result(long committed, int failed, int failedAtClose) {}

    private QuotaBenchmark(ApacheKafka kafka, Broker broker) throws Exception {
        this.kafka = kafka;
        this.broker = broker;
        this.input = broker.newInput(Shape.SIMPLE.withValueBytes(1_000), RECORDS, 0);
    }

    static void run(int rounds, Report report) throws Exception {
        Map<String, Candidate> all = new LinkedHashMap<>();
        all.put(PROCESSOR, ProcessorCopy::withClientProperties);
        all.put(LOOP, (login, listener) -> PlainTransactionsCopy.withClientProperties(login));
        Map<String, Candidate> candidates = Rounds.selected(all);
        ApacheKafkaSettings.Builder settings = Broker.settings()
                .brokerProperty("allow.everyone.if.no.acl.found", "true")
                .user(WITHOUT_QUOTA, "password");
        for (int round = 1; round <= rounds; round++) {
            for (String name : candidates.keySet()) {
                for (Quota quota : Quota.values()) {
                    settings.user(user(quota, name, round), "password");
                }
            }
        }
        ApacheKafka kafka = settings.start();
        try (Broker broker = Broker.of(kafka)) {
            QuotaBenchmark benchmark = new QuotaBenchmark(kafka, broker);
            for (Quota quota : Quota.values()) {
                report(quota, benchmark.measure(quota, rounds, candidates), report);
            }
        }
    }

    private static void report(Quota quota, Rounds<Result> measured, Report report) {
        report.addRatios("quota " + quota.key + " " + LOOP, measured.ratios(PROCESSOR, LOOP, Result::committed));
        List<Result> runs = measured.results().get(PROCESSOR);
        if (runs != null) {
            report.add(
                    "quota %s failed-transactions %d at-close %d in %d runs",
                    quota.key,
                    runs.stream().mapToInt(Result::failed).sum(),
                    runs.stream().mapToInt(Result::failedAtClose).sum(),
                    runs.size());
        }
    }

    private static String user(Quota quota, String candidate, int round) {
        return quota.key + "-" + candidate + "-" + round;
    }

    private Rounds<Result> measure(Quota quota, int rounds, Map<String, Candidate> candidates) throws Exception {
        for (Map.Entry<String, Candidate> candidate : candidates.entrySet()) {
            for (int round = 1; round <= rounds; round++) {
                broker.limit(user(quota, candidate.getKey(), round), quota.key, quota.value);
            }
            System.out.printf(
                    "no quota, warm-up, %s: %s%n",
                    candidate.getKey(), copy(candidate.getValue(), WITHOUT_QUOTA, WARM_UP));
        }
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            Map<String, List<Future<Result>>> runs = new LinkedHashMap<>();
            for (int round = 1; round <= rounds; round++) {
                for (Map.Entry<String, Candidate> candidate : candidates.entrySet()) {
                    String user = user(quota, candidate.getKey(), round);
                    runs.computeIfAbsent(candidate.getKey(), name -> new ArrayList<>())
                            .add(threads.submit(() -> copy(candidate.getValue(), user, MEASURED)));
                    Thread.sleep(BETWEEN_STARTS.toMillis());
                }
            }
            return await(runs);
        } finally {
            threads.shutdownNow();
        }
    }

    private static Rounds<Result> await(Map<String, List<Future<Result>>> runs) throws Exception {
        Map<String, List<Result>> results = new HashMap<>();
        for (Map.Entry<String, List<Future<Result>>> candidate : runs.entrySet()) {
            List<Result> own = new ArrayList<>();
            for (Future<Result> run : candidate.getValue()) {
                Result result = run.get();
                own.add(result);
                System.out.printf(
                        "quota, round %d of %d, %s: %s%n",
                        own.size(), candidate.getValue().size(), candidate.getKey(), result);
            }
            results.put(candidate.getKey(), own);
        }
        return new Rounds<>(results);
    }

    /** The time includes the start of the copy. */
    @SuppressWarnings("try") // The copy only has to run.
    private Result copy(Candidate candidate, String user, Duration time) throws Exception {
        AtomicInteger failures = new AtomicInteger();
        Copy copy = candidate.create(kafka.clientConfig(user), new TransactionListener() {
            @Override
            public void onEnd(
                    String transactionalId, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
                if (outcome != Outcome.COMMITTED) {
                    failures.incrementAndGet();
                }
            }
        });
        String group = broker.newName("group");
        String output = broker.newTopic("output");
        long committed;
        int failed;
        long start = System.nanoTime();
        try (Copy.Running running = copy.start(broker.bootstrapServers(), group, input, output)) {
            Thread.sleep(Math.max(0, time.minusNanos(System.nanoTime() - start).toMillis()));
            committed = broker.committedOffsets(group);
            failed = failures.get();
        }
        if (committed == RECORDS && !user.equals(WITHOUT_QUOTA)) {
            throw new IllegalStateException("The copy has finished its input. This machine needs a lower quota");
        }
        return new Result(committed, failed, failures.get() - failed);
    }
}
