package io.github.kafkatxn.bench;

import static io.github.kafkatxn.bench.Candidate.PLAIN;
import static io.github.kafkatxn.bench.Candidate.PROCESSOR;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** Compares each {@link Candidate} with the others, in a backlog or at fixed rates. */
final class Comparisons {
    /** Small records for a backlog that outlasts a measurement on 2 cores. */
    static final int RECORDS = Integer.getInteger("bench.records", 3_000_000);

    /** Slow candidates need no more time than quick ones. In so short a time, a slow start would weigh too much. */
    static final Throughput.Window WINDOW = new Throughput.Window(Duration.ofSeconds(1), Duration.ofSeconds(2));

    private static final Duration RAMP_UP = Duration.ofSeconds(1);

    /** The JIT compilers of the clients and of the brokers are busy this long. That slows down copies with threads. */
    private static final Duration FIRST_WARM_UP = Duration.ofSeconds(Integer.getInteger("bench.warmUp", 50));

    private static final Duration WARM_UP_OF_CLUSTER =
            FIRST_WARM_UP.multipliedBy(3).dividedBy(5);

    private final int rounds;
    private @Nullable Broker warm;

    Comparisons(int rounds) {
        this.rounds = rounds;
    }

    /** Reports the records per second of each candidate, divided by those of the plain clients in the same round. */
    Rounds<Long> backlog(Report report, String part, Broker broker, Shape shape, int records) throws Exception {
        String input = broker.newInput(shape, records, 0);
        Map<String, Callable<Long>> candidates = new LinkedHashMap<>();
        Candidate.selected(shape)
                .forEach((id, copy) ->
                        candidates.put(id, () -> Throughput.ofConsumerGroup(broker, shape, copy, input, WINDOW)));
        Rounds<Long> measured = speeds(report, part, broker, candidates);
        broker.deleteTopic(input);
        for (Candidate candidate : Candidate.values()) {
            if (candidate != PLAIN) {
                report.addRatios(part + " " + candidate.id, measured.ratios(candidate.id, PLAIN.id, Long::doubleValue));
            }
        }
        for (Candidate peer : List.of(Candidate.SPRING_TUNED, Candidate.STREAMS_TUNED)) {
            report.addRatios(part + " processor/" + peer.id, measured.ratios(PROCESSOR.id, peer.id, Long::doubleValue));
        }
        report.addRatios(
                part + " record-loop/spring-record",
                measured.ratios(Candidate.RECORD_LOOP.id, Candidate.SPRING_RECORD.id, Long::doubleValue));
        return measured;
    }

    /** Warms up, and reports the records per second of each candidate. */
    Rounds<Long> speeds(Report report, String part, Broker broker, Map<String, Callable<Long>> candidates)
            throws Exception {
        Rounds.warmUp(part, warmUp(broker), candidates);
        Rounds<Long> measured = Rounds.run(part + ", records/s", 0, rounds, candidates);
        for (String id : candidates.keySet()) {
            report.addSpread(part + " " + id + " records/s", measured.spread(id, Long::doubleValue), 0);
        }
        return measured;
    }

    /** Reports the delay of each candidate, and the work of the brokers. */
    void fixedRates(Report report, String part, Broker broker, Shape shape, int... rates) throws Exception {
        Map<String, SteadyLoad> loads = new LinkedHashMap<>();
        try {
            // With one transaction for each record, a listener falls ever further behind these rates.
            for (Map.Entry<String, Copy> copy :
                    Candidate.selected(shape, Candidate.SPRING_RECORD).entrySet()) {
                loads.put(copy.getKey(), new SteadyLoad(broker, shape, copy.getValue()));
            }
            for (int rate : rates) {
                Map<String, Callable<Latency>> candidates = new LinkedHashMap<>();
                loads.forEach((id, load) -> candidates.put(id, () -> load.measure(rate, RAMP_UP)));
                if (rate == rates[0]) {
                    Rounds.warmUp(part, warmUp(broker), candidates);
                }
                Rounds<Latency> measured = Rounds.run(part + ", " + rate + " records/s", 0, rounds, candidates);
                for (String id : loads.keySet()) {
                    report.add(
                            "%s %d %s p50 %s ms, p99 %s ms, broker CPU %s ms/s, %.2f markers per record",
                            part,
                            rate,
                            id,
                            measured.spread(id, Latency::p50).format(0),
                            measured.spread(id, Latency::p99).format(0),
                            measured.spread(id, Latency::brokerCpu).format(0),
                            measured.median(id, Latency::markers));
                    report.addRatios(
                            part + " " + rate + " " + id + " p50/spring-tuned",
                            measured.ratios(id, Candidate.SPRING_TUNED.id, Latency::p50));
                }
            }
        } finally {
            loads.values().forEach(SteadyLoad::close);
        }
    }

    /** {@return how long the next comparison on this broker must warm up} */
    Duration warmUp(Broker broker) {
        Duration time = warm == null ? FIRST_WARM_UP : warm == broker ? Duration.ZERO : WARM_UP_OF_CLUSTER;
        warm = broker;
        return time;
    }
}
