package io.github.kafkatxn.contract.tracing;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.tracing.HookFixture.IN;
import static io.github.kafkatxn.contract.tracing.HookFixture.OUT;
import static io.github.kafkatxn.contract.tracing.HookFixture.TIMEOUT;
import static io.github.kafkatxn.contract.tracing.HookFixture.header;
import static io.github.kafkatxn.contract.tracing.HookFixture.record;
import static io.github.kafkatxn.contract.tracing.HookFixture.texts;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.tracing.RecordHook;
import io.opentelemetry.api.baggage.propagation.W3CBaggagePropagator;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.context.propagation.TextMapPropagator;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The traces that a hook produces with the SDK of OpenTelemetry. */
@WithThreeNodes
abstract class TracingContract {
    private static final String TRACE = "0123456789abcdef0123456789abcdef";
    private static final String OTHER_TRACE = "f".repeat(32);
    private static final String SENDER = "00000000000000aa";

    private final InMemorySpanExporter exporter = InMemorySpanExporter.create();

    @AutoClose
    final OpenTelemetrySdk sdk = OpenTelemetrySdk.builder()
            .setTracerProvider(SdkTracerProvider.builder()
                    .addSpanProcessor(SimpleSpanProcessor.create(exporter))
                    .build())
            .setPropagators(ContextPropagators.create(TextMapPropagator.composite(
                    W3CTraceContextPropagator.getInstance(), W3CBaggagePropagator.getInstance())))
            .build();

    private HookFixture fixture;
    private RecordHook hook;

    abstract RecordHook newHook();

    @BeforeEach
    void createTopics(ReferenceCluster kafka) {
        fixture = new HookFixture(kafka);
        hook = newHook();
    }

    @Test
    void anOutputAndACallOfTheTransformContinueTheTraceOfTheInput() throws Exception {
        fixture.input("value", traceparent(TRACE), header("tracestate", "vendor=1"), header("baggage", "user=ada"));

        fixture.process(fixture.processor().hook(hook).on(IN, (record, outputs) -> {
            inSpan("call", () -> null);
            outputs.send(OUT, "key", "value");
        }));

        ConsumerRecord<String, String> output = fixture.read("out", 1).get(0);
        assertThat(ancestors(output)).containsExactly("create out", "process in", SENDER);
        assertThat(traceId(output)).isEqualTo(TRACE);
        assertThat(texts(output.headers())).contains("tracestate=vendor=1", "baggage=user=ada");
        assertThat(ancestors(span("call").getSpanId())).containsExactly("call", "process in", SENDER);
        assertThat(span("process in").getKind()).isEqualTo(SpanKind.CONSUMER);
        assertThat(attributes(span("process in")))
                .isEqualTo(Map.of(
                        "messaging.system", "kafka",
                        "messaging.operation.name", "process",
                        "messaging.operation.type", "process",
                        "messaging.destination.name", "in",
                        "messaging.destination.partition.id", "0",
                        "messaging.kafka.offset", "0",
                        "messaging.consumer.group.name", "group"));
        assertThat(span("create out").getKind()).isEqualTo(SpanKind.PRODUCER);
        assertThat(attributes(span("create out")))
                .containsEntry("messaging.operation.type", "create")
                .containsEntry("messaging.destination.name", "out");
    }

    @Test
    void eachAttemptIsASpanAndTheDeadLetterCarriesTheLastOne() throws Exception {
        fixture.input("value", traceparent(TRACE));

        fixture.process(fixture.processor().hook(hook).maxAttempts(2).on(IN, (record, outputs) -> {
            throw new IllegalStateException("no account");
        }));

        List<SpanData> attempts = spans("process in");
        assertThat(attempts).hasSize(2).allSatisfy(attempt -> {
            assertThat(attempt.getParentSpanId()).isEqualTo(SENDER);
            assertThat(attempt.getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
            assertThat(attributes(attempt)).containsEntry("error.type", "java.lang.IllegalStateException");
        });
        assertThat(spanId(fixture.read("dead", 1).get(0)))
                .isEqualTo(span("create dead").getSpanId());
        assertThat(span("create dead").getParentSpanId())
                .isEqualTo(attempts.get(1).getSpanId());
    }

    @Test
    void aMalformedOrHugeTraceparentStartsANewTrace() throws Exception {
        fixture.input("valid", traceparent(TRACE));
        List<Header> invalid = List.of(
                header("traceparent", "00-" + TRACE),
                header("traceparent", "\u00ff".repeat(55)),
                header("traceparent", ""),
                header("traceparent", null),
                traceparent("0".repeat(32)),
                // A later version may have more fields, so only its size makes this one invalid.
                header("traceparent", "01-" + TRACE + "-" + SENDER + "-01-" + "x".repeat(500_000)));
        for (Header traceparent : invalid) {
            fixture.input("invalid", traceparent, header("baggage", "huge=" + "x".repeat(10_000)));
        }

        try (CapturedLog log = new CapturedLog()) {
            fixture.process(fixture.processor()
                    .hook(hook)
                    .copyHeaders("traceparent")
                    .on(IN, (record, outputs) -> outputs.send(OUT, "key", record.value())));

            assertThat(log.lines("the hook")).isEmpty();
        }
        List<ConsumerRecord<String, String>> outputs = fixture.read("out", 1 + invalid.size());
        assertThat(outputs).extracting(TracingContract::traceId).doesNotHaveDuplicates();
        assertThat(outputs.subList(1, outputs.size())).allSatisfy(output -> {
            assertThat(ancestors(output)).containsExactly("create out", "process in");
            assertThat(output.headers()).hasSize(1);
        });
    }

    @Test
    @SuppressWarnings("MustBeClosedChecker") // The mistake of the application.
    void aScopeThatATransformLeavesOpenReachesNoOtherRecord() throws Exception {
        assertThatNoRecordInheritsFromTheFirst(
                hook,
                () -> sdk.getTracer("application")
                        .spanBuilder("open")
                        .startSpan()
                        .makeCurrent());
    }

    void assertThatNoRecordInheritsFromTheFirst(RecordHook tracing, Runnable inFirstTransform) throws Exception {
        fixture.input("first", traceparent(TRACE), header("baggage", "tenant=acme"));
        fixture.input("without a trace");
        fixture.input("with another trace", traceparent(OTHER_TRACE));

        fixture.process(fixture.processor().hook(tracing).on(IN, (record, outputs) -> {
            if (record.value().equals("first")) {
                inFirstTransform.run();
            }
            outputs.send(OUT, "key", record.value());
        }));

        List<ConsumerRecord<String, String>> later = fixture.read("out", 3).subList(1, 3);
        assertThat(traceId(later.get(0))).isNotEqualTo(TRACE);
        assertThat(traceId(later.get(1))).isEqualTo(OTHER_TRACE);
        assertThat(later)
                .allSatisfy(output -> assertThat(texts(output.headers())).doesNotContain("baggage=tenant=acme"));
    }

    @Test
    void anUnsampledTraceIsPassedOnWithoutSpans() throws Exception {
        fixture.input("value", header("traceparent", "00-" + TRACE + "-" + SENDER + "-00"));

        fixture.process(fixture.processor().hook(hook).on(IN, (record, outputs) -> outputs.send(OUT, "key", "value")));

        assertThat(parts(fixture.read("out", 1).get(0))).contains(TRACE).endsWith("00");
        assertThat(exporter.getFinishedSpanItems()).isEmpty();
    }

    @Test
    void headersDoNotGrowWhenARecordPassesThroughSeveralTimes() throws Exception {
        fixture.input("", traceparent(TRACE), header("tracestate", "vendor=1"), header("baggage", "user=ada"));

        var builder = fixture.processor().hook(hook).on(IN, (record, outputs) -> {
            var next = record.value().length() < 3 ? IN : OUT;
            outputs.send(
                    next,
                    record(next.name(), record.value() + "x", record.headers().toArray()));
        });

        ConsumerRecord<String, String> output;
        try (Processor processor = builder.build()) {
            processor.start();
            output = fixture.read("out", 1).get(0);
        }
        assertThat(output.headers())
                .extracting(Header::key)
                .containsExactlyInAnyOrder("traceparent", "tracestate", "baggage");
        assertThat(texts(output.headers())).contains("tracestate=vendor=1", "baggage=user=ada");
        assertThat(ancestors(output)).hasSize(9).endsWith(SENDER);
    }

    @Test
    void aBatchLinksToTheTracesOfItsRecords() throws Exception {
        fixture.input("first", traceparent(TRACE));
        fixture.input("without a trace");
        fixture.input("third", traceparent(OTHER_TRACE));

        fixture.process(fixture.processor().hook(hook).onBatch(IN, (records, outputs) -> {
            outputs.send(OUT, "key", "sum");
            outputs.send(OUT, record("out", "own", records.get(2).headers().toArray()));
        }));

        SpanData batch = span("process in");
        assertThat(batch.getKind()).isEqualTo(SpanKind.CONSUMER);
        assertThat(attributes(batch)).containsEntry("messaging.batch.message_count", "3");
        assertThat(batch.getLinks())
                .extracting(link -> link.getSpanContext().getTraceId())
                .containsExactly(TRACE, OTHER_TRACE);
        List<ConsumerRecord<String, String>> outputs = fixture.read("out", 2);
        assertThat(ancestors(outputs.get(0))).containsExactly("create out", "process in");
        assertThat(traceId(outputs.get(1))).isEqualTo(OTHER_TRACE);
    }

    @Test
    void aShareProcessorContinuesTheTrace() throws Exception {
        fixture.kafka().configureShareGroup("group");
        fixture.input("value", traceparent(TRACE));

        fixture.process(ShareProcessor.builder(fixture.kafka().bootstrapServers(), "group")
                .deadLetterTopic("dead")
                .atLeastOnce()
                .hook(hook)
                .on(IN, (record, outputs) -> outputs.send(OUT, "key", "value")));

        assertThat(ancestors(fixture.read("out", 1).get(0))).containsExactly("create out", "process in", SENDER);
    }

    @Test
    void aPoolAndAProducerKeepTheTraceOfTheCaller() throws Exception {
        var settings = fixture.producer().hook(hook).build();
        ProducerRecord<String, String> reused = record("out", "value");

        try (var pool = TransactionPool.<String, String>start(
                        settings, 1, StringSerializer::new, StringSerializer::new);
                var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            inSpan("request", () -> pool.run(TIMEOUT, batch -> batch.send(reused)));
            var transaction = producer.init().orElseThrow().beginTransaction().orElseThrow();
            inSpan("job", () -> transaction.send(reused).get());
            transaction.commit().orElseThrow();
        }

        assertThat(fixture.read("out", 2))
                .extracting(this::ancestors)
                .containsExactly(List.of("create out", "request"), List.of("create out", "job"));
        assertThat(spans("create out")).hasSize(2);
    }

    @Test
    void oneTraceRunsThroughTheOutboxOfAnotherInstanceToAnOutputAndADeadLetter() throws Exception {
        var source = HookFixture.newDatabase();
        Outbox stopped = fixture.outbox(source).hook(hook).start();
        stopped.close();
        inSpan("request", () -> {
            HookFixture.send(stopped, IN, "good");
            HookFixture.send(stopped, IN, "bad");
            return null;
        });

        Outbox next = fixture.outbox(source).hook(newHook()).start();
        try (next) {
            fixture.read("in", 2);
        }
        fixture.process(fixture.processor()
                .hook(hook)
                .on(IN, JdbcTransform.of(source, (connection, record, outputs) -> {
                    if (record.value().equals("bad")) {
                        throw new RejectedRecordException("a bad record");
                    }
                    outputs.send(OUT, "key", "value");
                })));

        assertThat(ancestors(fixture.read("out", 1).get(0)))
                .containsExactly("create out", "process in", "create in", "request");
        assertThat(ancestors(fixture.read("dead", 1).get(0)))
                .containsExactly("create dead", "process in", "create in", "request");
    }

    @Test
    void aStoredOutputKeepsItsTraceIfAnotherInstanceSendsIt() throws Exception {
        var source = HookFixture.newDatabase();
        fixture.input("value", traceparent(TRACE));
        try (Processor first = fixture.processor()
                .hook(hook)
                .producerProperty("interceptor.classes", SendsNothing.class.getName())
                .on(IN, JdbcTransform.of(source, (connection, record, outputs) -> outputs.send(OUT, "key", "value")))
                .build()) {
            first.start();
            eventually("the stored output").until(() -> hasStoredOutputs(source));
        }
        assertThat(fixture.kafka().records("out")).isEmpty();

        fixture.process(fixture.processor().on(IN, JdbcTransform.of(source, (connection, record, outputs) -> {})));

        assertThat(ancestors(fixture.read("out", 1).get(0))).containsExactly("create out", "process in", SENDER);
    }

    private static boolean hasStoredOutputs(DataSource source) throws Exception {
        try (Connection connection = source.getConnection();
                var statement = connection.createStatement();
                var rows = statement.executeQuery("SELECT * FROM kafka_txn_outputs")) {
            return rows.next();
        }
    }

    private void inSpan(String name, Callable<?> code) throws Exception {
        Span span = sdk.getTracer("application").spanBuilder(name).startSpan();
        try {
            Context.current().with(span).wrap(code).call();
        } finally {
            span.end();
        }
    }

    private static Header traceparent(String traceId) {
        return header("traceparent", "00-" + traceId + "-" + SENDER + "-01");
    }

    private static String[] parts(ConsumerRecord<?, ?> record) {
        assertThat(record.headers().headers("traceparent")).hasSize(1);
        return new String(record.headers().lastHeader("traceparent").value(), UTF_8).split("-", -1);
    }

    private static String traceId(ConsumerRecord<?, ?> record) {
        return parts(record)[1];
    }

    private static String spanId(ConsumerRecord<?, ?> record) {
        return parts(record)[2];
    }

    private List<String> ancestors(ConsumerRecord<?, ?> record) {
        return ancestors(spanId(record));
    }

    /** {@return the names of a span and its ancestors; the id for a span of another process} */
    private List<String> ancestors(String spanId) {
        Map<String, SpanData> spans = new HashMap<>();
        exporter.getFinishedSpanItems().forEach(span -> spans.put(span.getSpanId(), span));
        List<String> names = new ArrayList<>();
        String id = spanId;
        for (; spans.containsKey(id); id = spans.get(id).getParentSpanId()) {
            names.add(spans.get(id).getName());
        }
        if (!id.matches("0+")) {
            names.add(id);
        }
        return names;
    }

    private List<SpanData> spans(String name) {
        return exporter.getFinishedSpanItems().stream()
                .filter(span -> span.getName().equals(name))
                .toList();
    }

    private SpanData span(String name) {
        assertThat(spans(name)).hasSize(1);
        return spans(name).get(0);
    }

    private static Map<String, String> attributes(SpanData span) {
        Map<String, String> texts = new HashMap<>();
        span.getAttributes().forEach((key, value) -> texts.put(key.getKey(), value.toString()));
        return texts;
    }

    /** Makes each transaction fail. */
    public static final class SendsNothing implements ProducerInterceptor<byte[], byte[]> {
        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            return null;
        }

        @Override
        public void configure(Map<String, ?> properties) {}

        @Override
        public void close() {}
    }
}
