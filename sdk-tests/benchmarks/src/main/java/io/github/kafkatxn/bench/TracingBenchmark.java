package io.github.kafkatxn.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.springframework.kafka.support.micrometer.KafkaListenerObservation.LISTENER_OBSERVATION;
import static org.springframework.kafka.support.micrometer.KafkaTemplateObservation.TEMPLATE_OBSERVATION;

import io.github.kafkatxn.tracing.ObservationHook;
import io.github.kafkatxn.tracing.OpenTelemetryHook;
import io.github.kafkatxn.tracing.RecordHook;
import io.github.kafkatxn.tracing.internal.Hooks;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationHandler.FirstMatchingCompositeObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.handler.DefaultTracingObservationHandler;
import io.micrometer.tracing.handler.PropagatingReceiverTracingObservationHandler;
import io.micrometer.tracing.handler.PropagatingSenderTracingObservationHandler;
import io.micrometer.tracing.otel.bridge.OtelCurrentTraceContext;
import io.micrometer.tracing.otel.bridge.OtelPropagator;
import io.micrometer.tracing.otel.bridge.OtelTracer;
import io.micrometer.tracing.propagation.Propagator;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.springframework.kafka.support.micrometer.KafkaListenerObservation.DefaultKafkaListenerObservationConvention;
import org.springframework.kafka.support.micrometer.KafkaRecordReceiverContext;
import org.springframework.kafka.support.micrometer.KafkaRecordSenderContext;
import org.springframework.kafka.support.micrometer.KafkaTemplateObservation.DefaultKafkaTemplateObservationConvention;

/**
 * Measures the CPU time that an unsampled trace costs for one input with one output. It makes the calls that a
 * processor makes, or the observations of spring-kafka's listener container and template. No broker takes part, and
 * only the time of this thread counts, so other load on the machine hardly changes the result.
 */
final class TracingBenchmark {
    private static final int RECORDS = 50_000;
    private static final int WARM_UPS = 5;
    private static final String TRACE = "0123456789abcdef0123456789abcdef";
    private static final String SPRING = "spring-kafka";

    private final ConsumerRecord<byte[], byte[]> input =
            new ConsumerRecord<>("in", 0, 1_234_567, new byte[8], new byte[100]);
    private final int rounds;

    TracingBenchmark(int rounds) {
        this.rounds = rounds;
        input.headers().add("traceparent", ("00-" + TRACE + "-00000000000000aa-00").getBytes(UTF_8));
    }

    void run() throws Exception {
        try (OpenTelemetrySdk sdk = OpenTelemetrySdk.builder()
                .setPropagators(ContextPropagators.create(W3CTraceContextPropagator.getInstance()))
                .build()) {
            ObservationRegistry registry = registry(sdk);
            Hooks micrometer = new Hooks("bench", List.of(ObservationHook.create(registry)));
            Hooks openTelemetry = new Hooks("bench", List.of(OpenTelemetryHook.create(sdk)));
            Map<String, Callable<Long>> candidates = new LinkedHashMap<>();
            candidates.put(SPRING, () -> nanos(() -> withSpring(registry)));
            candidates.put("ObservationHook", () -> nanos(() -> withHooks(micrometer)));
            candidates.put("OpenTelemetryHook", () -> nanos(() -> withHooks(openTelemetry)));

            Rounds<Long> measured = Rounds.run("ns per record", WARM_UPS, rounds, candidates);

            System.out.printf("%nunsampled trace, CPU time per record (median of %d rounds)%n", rounds);
            double spring = measured.median(SPRING, Long::doubleValue) / 1000;
            for (String name : Rounds.selected(candidates).keySet()) {
                double micros = measured.median(name, Long::doubleValue) / 1000;
                System.out.printf("%-18s %5.2f us (%+.2f us)%n", name, micros, micros - spring);
            }
        }
    }

    /** Has a tracer and timers, as in a Spring Boot application with Actuator. */
    private static ObservationRegistry registry(OpenTelemetry sdk) {
        Tracer tracer = new OtelTracer(sdk.getTracer("bench"), new OtelCurrentTraceContext(), _ -> {});
        Propagator propagator = new OtelPropagator(sdk.getPropagators(), sdk.getTracer("bench"));
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig()
                .observationHandler(new FirstMatchingCompositeObservationHandler(
                        new PropagatingReceiverTracingObservationHandler<>(tracer, propagator),
                        new PropagatingSenderTracingObservationHandler<>(tracer, propagator),
                        new DefaultTracingObservationHandler(tracer)))
                .observationHandler(DefaultMeterObservationHandler.builder(new SimpleMeterRegistry())
                        .build());
        return registry;
    }

    private ProducerRecord<byte[], byte[]> withHooks(Hooks hooks) {
        RecordHook.Scope attempt = hooks.beginAttempt("group", List.of(input));
        ProducerRecord<byte[], byte[]> output = hooks.capture("out").addIfFits(output(), input.headers(), 1 << 20);
        attempt.close();
        hooks.beginSend(output).close();
        return output;
    }

    private ProducerRecord<byte[], byte[]> withSpring(ObservationRegistry registry) {
        ProducerRecord<byte[], byte[]> output = output();
        LISTENER_OBSERVATION
                .observation(
                        null,
                        DefaultKafkaListenerObservationConvention.INSTANCE,
                        () -> new KafkaRecordReceiverContext(input, "listener", "client", "group", () -> "cluster"),
                        registry)
                .observe(() -> TEMPLATE_OBSERVATION
                        .observation(
                                null,
                                DefaultKafkaTemplateObservationConvention.INSTANCE,
                                () -> new KafkaRecordSenderContext(output, "template", () -> "cluster"),
                                registry)
                        .observe(() -> {}));
        return output;
    }

    private ProducerRecord<byte[], byte[]> output() {
        return new ProducerRecord<>("out", input.key(), input.value());
    }

    private static long nanos(Supplier<ProducerRecord<byte[], byte[]>> candidate) {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long start = threads.getCurrentThreadCpuTime();
        ProducerRecord<byte[], byte[]> last = candidate.get();
        for (int i = 1; i < RECORDS; i++) {
            last = candidate.get();
        }
        long nanos = (threads.getCurrentThreadCpuTime() - start) / RECORDS;
        Header traceparent = last.headers().lastHeader("traceparent");
        if (traceparent == null || !new String(traceparent.value(), UTF_8).matches("00-" + TRACE + "-.*-00")) {
            throw new IllegalStateException("the output does not continue the unsampled trace: " + last);
        }
        return nanos;
    }
}
