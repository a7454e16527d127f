package io.github.kafkatxn.bench;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Function;

/** Compares the candidates on one broker. Each line of the report begins with {@code frontier PART}. */
final class CopyBenchmark {
    static final List<String> PARTS = List.of("full", "process", "rate", "poison", "parallel");

    private static final int PARALLELISM = 100;

    /** Leaves out the time in which the threads of a peer divide the partitions. */
    private static final Throughput.Window AFTER_REBALANCES =
            new Throughput.Window(Duration.ofSeconds(3), Duration.ofSeconds(2));

    private final int rounds;
    private final Comparisons compare;
    private final Report report = new Report("frontier");

    CopyBenchmark(int rounds, Comparisons compare) {
        this.rounds = rounds;
        this.compare = compare;
    }

    /** Prints the figures of all parts at the end. */
    void run(Broker broker, List<String> parts) throws Exception {
        try {
            for (String part : parts) {
                switch (part) {
                    case "full" ->
                        CostChart.update(
                                CostChart.Column.ONE_BROKER,
                                compare.backlog(report, part, broker, Shape.SIMPLE, Comparisons.RECORDS));
                    case "process" -> WholeProcess.compare(report, broker, rounds);
                    case "rate" -> compare.fixedRates(report, part, broker, Shape.SIMPLE, 20_000, 2_000, 50);
                    case "poison" -> poison(broker);
                    default -> parallel(broker);
                }
            }
        } finally {
            report.print();
        }
    }

    /** Compares the candidates that have dead letters, if 1 % of the records cannot be deserialized. */
    private void poison(Broker broker) throws Exception {
        String input = broker.newInput(Comparisons.RECORDS, 1);
        Map<String, Function<String, Copy>> copies = new LinkedHashMap<>();
        copies.put(Candidate.PROCESSOR.id, ProcessorCopy::withDeadLetters);
        copies.put(Candidate.RECORD_LOOP.id, LoopCopy::withDeadLetters);
        copies.put(Candidate.SPRING_TUNED.id, SpringCopy::withDeadLetters);
        copies.put(Candidate.STREAMS_TUNED.id, StreamsCopy::withDeadLetters);
        Map<String, Callable<Long>> candidates = new LinkedHashMap<>();
        copies.forEach((id, copy) -> candidates.put(id, () -> {
            String deadLetters = broker.newTopic("dead-letters");
            long speed = Throughput.ofConsumerGroup(
                    broker, Shape.SIMPLE, copy.apply(deadLetters), input, Comparisons.WINDOW);
            if (broker.countCommitted(deadLetters) == 0) {
                throw new IllegalStateException(id + " has committed no dead letter");
            }
            broker.deleteTopic(deadLetters);
            return speed;
        }));
        compareWithSpring("poison", broker, candidates);
        broker.deleteTopic(input);
    }

    /** Compares the ways to run a {@link SlowCall} for several records at once. Each keeps the order of a key. */
    private void parallel(Broker broker) throws Exception {
        String input = broker.newInput(200_000, 0);
        Map<String, Copy> copies = new LinkedHashMap<>();
        copies.put(Candidate.PROCESSOR.id, ProcessorCopy.withSlowTransform(PARALLELISM));
        copies.put("processor-serial", ProcessorCopy.withSlowTransform(1));
        copies.put(Candidate.SPRING_TUNED.id, SpringCopy.slowBatchListener(PARALLELISM));
        copies.put(Candidate.SPRING_RECORD.id, SpringCopy.slowRecordListener());
        copies.put(Candidate.STREAMS_TUNED.id, StreamsCopy.withSlowTransform());
        Map<String, Callable<Long>> candidates = new LinkedHashMap<>();
        copies.forEach((id, copy) -> candidates.put(
                id, () -> Throughput.ofConsumerGroup(broker, Shape.SIMPLE, copy, input, AFTER_REBALANCES)));
        compareWithSpring("parallel", broker, candidates);
        broker.deleteTopic(input);
    }

    private void compareWithSpring(String part, Broker broker, Map<String, Callable<Long>> candidates)
            throws Exception {
        Rounds<Long> measured = compare.speeds(report, part, broker, candidates);
        String spring = Candidate.SPRING_TUNED.id;
        for (String id : candidates.keySet()) {
            if (!id.equals(spring)) {
                report.addRatios(part + " " + id + "/" + spring, measured.ratios(id, spring, Long::doubleValue));
            }
        }
    }
}
