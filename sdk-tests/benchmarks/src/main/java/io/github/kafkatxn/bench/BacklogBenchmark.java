package io.github.kafkatxn.bench;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * Divides the records per second of each {@link Candidate} by those of the plain clients in the same round. Each line
 * of the report begins with {@code backlog}.
 */
final class BacklogBenchmark {
    /** Small records for a backlog that outlasts a measurement on 2 cores. */
    static final int RECORDS = Integer.getInteger("bench.records", 3_000_000);

    private BacklogBenchmark() {}

    static void run(int rounds, Broker broker, Duration warmUp) throws Exception {
        String input = broker.newInput(Shape.SIMPLE, RECORDS);
        Map<String, Callable<Long>> candidates = new LinkedHashMap<>();
        for (Candidate candidate : Candidate.values()) {
            candidates.put(candidate.id, () -> Throughput.of(broker, candidate.copy(Shape.SIMPLE), input));
        }
        Rounds.warmUp("backlog", warmUp, candidates);
        Rounds<Long> measured = Rounds.run("backlog, records/s", 0, rounds, candidates);
        broker.deleteTopic(input);
        Report report = new Report("backlog");
        for (String id : candidates.keySet()) {
            report.addSpread(id + " records/s", measured.spread(id, Long::doubleValue), 0);
            report.addRatios(id + "/plain", measured.ratios(id, Candidate.PLAIN.id, Long::doubleValue));
        }
        for (Candidate own : List.of(Candidate.PROCESSOR, Candidate.RECORD_LOOP)) {
            report.addRatios(own.id + "/spring", measured.ratios(own.id, Candidate.SPRING.id, Long::doubleValue));
        }
        report.print();
    }
}
