package io.github.kafkatxn.bench;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;

/** Compares the processor of a share group with that of a consumer group. Both are exactly-once. */
final class ShareBenchmark {
    private static final int RECORDS = 1_000_000;
    private static final int MANY = 32;

    private final int rounds;

    ShareBenchmark(int rounds) {
        this.rounds = rounds;
    }

    void run() throws Exception {
        try (Broker broker = Broker.ofReferenceCluster()) {
            String input = broker.newInput(RECORDS, 0);
            Map<String, Callable<Long>> candidates = new LinkedHashMap<>();
            candidates.put(
                    "consumer group", () -> Throughput.ofConsumerGroup(broker, ProcessorCopy.withDefaults(), input));
            candidates.put(
                    "share group",
                    () -> Throughput.ofShareGroup(
                            broker, ProcessorCopy.ofShareGroup(1, broker.newTopic("dead")), input));
            candidates.put(
                    "share group, " + MANY + " lanes",
                    () -> Throughput.ofShareGroup(
                            broker, ProcessorCopy.ofShareGroup(MANY, broker.newTopic("dead")), input));
            Rounds<Long> measured = Rounds.run("records/s", rounds, candidates);
            for (String name : candidates.keySet()) {
                System.out.printf(
                        "ratio of %s to consumer group: %.2f%n",
                        name, measured.ratio(name, "consumer group", Long::doubleValue));
            }
        }
    }
}
