package io.github.kafkatxn.bench;

import java.util.List;
import java.util.Map;

/** Compares the candidates on one broker. Each line of the report begins with {@code frontier PART}. */
final class CopyBenchmark {
    static final List<String> PARTS = List.of("full", "process", "rate", "poison", "parallel");

    private static final int RECORDS = 3_000_000;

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

    /** Compares an input in which 1 % of the records cannot be deserialized with one that has only good records. */
    private void poison(Broker broker) throws Exception {
        String good = broker.newInput(RECORDS, 0);
        String bad = broker.newInput(RECORDS, 1);
        String deadLetters = broker.newTopic("dead-letters");
        Rounds<Long> measured = Rounds.run(
                "records/s",
                rounds,
                Map.of(
                        "1 % bad records",
                        () -> Throughput.ofConsumerGroup(broker, ProcessorCopy.withDeadLetters(deadLetters), bad),
                        "no bad records",
                        () -> Throughput.ofConsumerGroup(broker, ProcessorCopy.withDeadLetters(deadLetters), good)));
        report.add("poison %.2f", measured.ratio("1 % bad records", "no bad records", Long::doubleValue));
    }

    /** Compares 100 parallel transforms with one at a time. Each transform waits 5 ms. */
    private void parallel(Broker broker) throws Exception {
        String input = broker.newInput(200_000, 0);
        Rounds<Long> measured = Rounds.run(
                "records/s, waiting 5 ms",
                rounds,
                Map.of(
                        "parallelism(100)",
                        () -> Throughput.ofConsumerGroup(broker, ProcessorCopy.withSlowTransform(5, 100), input),
                        "one at a time",
                        () -> Throughput.ofConsumerGroup(broker, ProcessorCopy.withSlowTransform(5, 1), input)));
        report.add("parallel %.1f", measured.ratio("parallelism(100)", "one at a time", Long::doubleValue));
    }
}
