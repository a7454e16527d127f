package io.github.kafkatxn.bench;

import static io.github.kafkatxn.bench.Candidate.PROCESSOR;
import static io.github.kafkatxn.bench.Candidate.RECORD_LOOP;
import static io.github.kafkatxn.bench.Candidate.SPRING_TUNED;
import static io.github.kafkatxn.bench.Candidate.STREAMS;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;

/**
 * Compares groups of twelve instances, whose transactions are small. Only one group runs at a time, because an idle
 * group also needs CPU.
 */
final class FleetBenchmark {
    private static final int INSTANCES = 12;

    /** A key keeps the number of its partition, so each transaction writes one marker to the output. */
    private static final Shape SHAPE = Shape.SIMPLE.withPartitions(INSTANCES, INSTANCES);

    /** The high rate comes first, because it also warms up the new clients. */
    private static final List<Integer> RATES = List.of(2_000, 200, 0);

    private FleetBenchmark() {}

    static void run(int rounds, Duration warmUp, Broker broker, Report report) throws Exception {
        Map<String, Callable<Map<Integer, Latency>>> candidates = new LinkedHashMap<>();
        for (Candidate candidate : List.of(PROCESSOR, RECORD_LOOP, SPRING_TUNED, STREAMS)) {
            candidates.put(candidate.id, () -> measure(broker, candidate));
        }
        // Small transactions need longer than a backlog until the JIT compilers have finished: six minutes.
        Rounds.warmUp("fleet", warmUp.multipliedBy(36).dividedBy(5), candidates);
        Rounds<Map<Integer, Latency>> measured = Rounds.run("fleet", 0, rounds, candidates);
        for (int rate : RATES) {
            Rounds<Latency> atRate = measured.map(results -> Objects.requireNonNull(results.get(rate)));
            candidates.keySet().forEach(id -> report(report, atRate, rate, id));
        }
    }

    private static Map<Integer, Latency> measure(Broker broker, Candidate candidate) throws Exception {
        Map<Integer, Latency> results = new LinkedHashMap<>();
        try (SteadyLoad load = new SteadyLoad(broker, SHAPE, new Fleet(broker, candidate.copy(SHAPE), INSTANCES))) {
            for (int rate : RATES) {
                results.put(rate, load.measure(rate, Duration.ofSeconds(results.isEmpty() ? 3 : 1)));
            }
        }
        return results;
    }

    private static void report(Report report, Rounds<Latency> measured, int rate, String id) {
        String label = "fleet " + rate + " " + id;
        report.addSpread(label + " p50 ms", measured.spread(id, Latency::p50), 1);
        report.addSpread(label + " p99 ms", measured.spread(id, Latency::p99), 0);
        report.addRatios(label + " p50/spring-tuned", measured.ratios(id, SPRING_TUNED.id, Latency::p50));
        report.addSpread(label + " client CPU ms/s", measured.spread(id, Latency::clientCpu), 0);
        report.addSpread(label + " broker CPU ms/s", measured.spread(id, Latency::brokerCpu), 0);
        report.addSpread(
                label + " client CPU ms per transaction",
                measured.spread(id, result -> result.clientCpu() / (result.markers() * rate)),
                2);
    }
}
