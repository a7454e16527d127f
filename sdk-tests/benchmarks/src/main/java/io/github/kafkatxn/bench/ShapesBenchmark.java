package io.github.kafkatxn.bench;

import static io.github.kafkatxn.bench.Comparisons.RECORDS;

import java.util.List;

/** Compares the candidates in the shapes of production. Each line of the report begins with {@code shapes PART}. */
final class ShapesBenchmark {
    static final List<String> PARTS = List.of(
            "backlog",
            "backlog-json",
            "backlog-wide",
            "backlog-large",
            "backlog-distant",
            "wide",
            "distant",
            "fleet",
            "replicas",
            "replicas-backlog",
            "quota");

    /** The parts of one cluster follow each other. Its backlogs come first, because they warm it up fastest. */
    private static final List<String> ORDER = List.of(
            "backlog-json",
            "backlog-wide",
            "backlog-large",
            "backlog-distant",
            "wide",
            "distant",
            "fleet",
            "replicas-backlog",
            "replicas",
            "quota");

    private static final int RATE = 2_000;

    private final int rounds;
    private final Clusters clusters;
    private final Comparisons compare;
    private final Report report = new Report("shapes");

    ShapesBenchmark(int rounds, Clusters clusters, Comparisons compare) {
        this.rounds = rounds;
        this.clusters = clusters;
        this.compare = compare;
    }

    /** Prints the figures of all parts at the end. */
    void run(List<String> parts) throws Exception {
        try {
            for (String part : ORDER) {
                if (parts.contains(part)
                        || (part.startsWith("backlog-") && parts.contains("backlog"))
                        || (part.equals("replicas-backlog") && parts.contains("replicas"))) {
                    measure(part);
                }
            }
        } finally {
            report.print();
        }
    }

    private void measure(String part) throws Exception {
        Shape simple = Shape.SIMPLE;
        switch (part) {
            case "backlog-json" ->
                CostChart.update(CostChart.Column.JSON, backlog(part, 1, simple.withJson(), 400_000));
            case "backlog-wide" -> backlog(part, 1, simple.withPartitions(16, 256), RECORDS);
            case "backlog-large" -> backlog(part, 1, simple.withValueBytes(10_000), 150_000);
            case "backlog-distant" -> backlog(part, 1, simple.atDistance(), RECORDS);
            case "wide" -> compare.fixedRates(report, part, clusters.of(1), simple.withPartitions(4, 64), RATE);
            case "distant" -> compare.fixedRates(report, part, clusters.of(1), simple.atDistance(), RATE);
            case "fleet" -> FleetBenchmark.run(rounds, compare.warmUp(clusters.of(1)), clusters.of(1), report);
            case "replicas-backlog" ->
                CostChart.update(CostChart.Column.THREE_REPLICAS, backlog(part, 3, simple, RECORDS));
            case "replicas" -> compare.fixedRates(report, part, clusters.of(3), simple, RATE);
            default -> {
                clusters.stop();
                QuotaBenchmark.run(rounds, report);
            }
        }
    }

    private Rounds<Long> backlog(String part, int brokers, Shape shape, int records) throws Exception {
        return compare.backlog(report, part, clusters.of(brokers), shape, records);
    }
}
