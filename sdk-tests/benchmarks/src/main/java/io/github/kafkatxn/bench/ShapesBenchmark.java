package io.github.kafkatxn.bench;

import static io.github.kafkatxn.bench.BacklogBenchmark.RECORDS;

import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.tracing.OpenTelemetryHook;
import io.github.kafkatxn.tracing.RecordHook;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Function;

/**
 * Copies short backlogs of other shapes than {@link BacklogBenchmark}, to compare two versions of the library. The
 * speed of the machine varies between two runs, so plain clients copy each input too, to one topic and without traces.
 * Each line of the report begins with {@code shapes}.
 */
final class ShapesBenchmark {
    private record Case(String name, Shape shape, int records, int outputTopics, List<RecordHook> hooks) {}

    private final int rounds;
    private final Broker broker;
    private final Report report = new Report("shapes");

    ShapesBenchmark(int rounds, Broker broker) {
        this.rounds = rounds;
        this.broker = broker;
    }

    void run() throws Exception {
        try (OpenTelemetrySdk tracing = OpenTelemetrySdk.builder()
                .setPropagators(ContextPropagators.create(W3CTraceContextPropagator.getInstance()))
                .build()) {
            // The JIT compilers have the most work in the first case, so it has the most records.
            measure(new Case("three-topics", Shape.SIMPLE, RECORDS / 2, 3, List.of()));
            measure(new Case("24-partitions", new Shape(24, 24, 997, 100), RECORDS / 3, 1, List.of()));
            measure(new Case("10-KB", new Shape(4, 4, 997, 10_000), RECORDS / 100, 1, List.of()));
            measure(new Case("tracing", Shape.SIMPLE, RECORDS / 8, 1, List.of(OpenTelemetryHook.create(tracing))));
        } finally {
            report.print();
        }
    }

    private void measure(Case each) throws Exception {
        String input = broker.newInput(each.shape, each.records);
        Map<String, Callable<Long>> candidates = new LinkedHashMap<>();
        candidates.put(
                Candidate.PROCESSOR.id,
                () -> speed(each, input, outputs -> ProcessorCopy.with(inTurn(outputs), each.hooks)));
        candidates.put(
                Candidate.RECORD_LOOP.id,
                () -> speed(each, input, outputs -> LoopCopy.oneAtATime(inTurn(outputs), each.hooks)));
        candidates.put(Candidate.PLAIN.id, () -> speed(each, input, _ -> Candidate.PLAIN.copy(each.shape)));
        Rounds<Long> measured = Rounds.run(each.name + ", records/s", rounds, candidates);
        broker.deleteTopic(input);
        for (String id : candidates.keySet()) {
            report.addSpread(each.name + " " + id + " records/s", measured.spread(id, Long::doubleValue), 0);
            report.addRatios(
                    each.name + " " + id + "/plain", measured.ratios(id, Candidate.PLAIN.id, Long::doubleValue));
        }
    }

    private long speed(Case each, String input, Function<List<String>, Copy> copy) throws Exception {
        List<String> outputs = new ArrayList<>();
        while (outputs.size() < each.outputTopics) {
            outputs.add(broker.newTopic("output", each.shape.outputPartitions()));
        }
        long speed = Throughput.ofWholeInput(broker, copy.apply(outputs), input, outputs.getFirst());
        for (String output : outputs) {
            broker.deleteTopic(output);
        }
        return speed;
    }

    /** The transform ignores the one output of a {@link Copy}. */
    private static Function<String, RecordTransform<byte[], byte[]>> inTurn(List<String> names) {
        List<Topic<byte[], byte[]>> topics =
                names.stream().map(ProcessorCopy::bytes).toList();
        return _ -> (record, outputs) ->
                outputs.send(topics.get((int) (record.offset() % topics.size())), record.key(), record.value());
    }
}
