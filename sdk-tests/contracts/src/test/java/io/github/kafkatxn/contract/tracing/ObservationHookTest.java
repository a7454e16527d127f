package io.github.kafkatxn.contract.tracing;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.tracing.BatchLinkHandler;
import io.github.kafkatxn.tracing.ObservationHook;
import io.github.kafkatxn.tracing.RecordHook;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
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
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With Micrometer's bridge to OpenTelemetry. */
class ObservationHookTest extends TracingContract {
    @Override
    RecordHook newHook() {
        return ObservationHook.create(newRegistry());
    }

    private ObservationRegistry newRegistry() {
        ObservationRegistry registry = ObservationRegistry.create();
        Tracer tracer = new OtelTracer(sdk.getTracer("bridge"), new OtelCurrentTraceContext(), event -> {});
        Propagator propagator = new OtelPropagator(sdk.getPropagators(), sdk.getTracer("bridge"));
        registry.observationConfig()
                .observationHandler(new FirstMatchingCompositeObservationHandler(
                        new BatchLinkHandler(tracer, propagator),
                        new PropagatingReceiverTracingObservationHandler<>(tracer, propagator),
                        new PropagatingSenderTracingObservationHandler<>(tracer, propagator),
                        new DefaultTracingObservationHandler(tracer)));
        return registry;
    }

    @ParameterizedTest
    @ValueSource(strings = {"opened", "closed"})
    void aHandlerThatThrowsLeavesNoContextToOtherRecords(String failingEvent) throws Exception {
        AtomicBoolean hasFailed = new AtomicBoolean();
        ObservationRegistry registry = newRegistry();
        registry.observationConfig().observationHandler(new ObservationHandler<Observation.Context>() {
            @Override
            public boolean supportsContext(Observation.Context context) {
                return "kafka.txn.process".equals(context.getName());
            }

            @Override
            public void onScopeOpened(Observation.Context context) {
                failOnce("opened");
            }

            @Override
            public void onScopeClosed(Observation.Context context) {
                failOnce("closed");
            }

            private void failOnce(String event) {
                if (event.equals(failingEvent) && !hasFailed.getAndSet(true)) {
                    throw new IllegalStateException("a broken handler");
                }
            }
        });

        assertThatNoRecordInheritsFromTheFirst(ObservationHook.create(registry), () -> {});

        assertThat(hasFailed).isTrue();
    }
}
