package io.github.kafkatxn.contract.tracing;

import static io.github.kafkatxn.contract.tracing.HookFixture.IN;
import static io.github.kafkatxn.contract.tracing.HookFixture.OUT;
import static io.github.kafkatxn.contract.tracing.HookFixture.TIMEOUT;
import static io.github.kafkatxn.contract.tracing.HookFixture.header;
import static io.github.kafkatxn.contract.tracing.HookFixture.record;
import static io.github.kafkatxn.contract.tracing.HookFixture.texts;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.tracing.RecordHook;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When the library calls hooks, and which headers a record gets. */
@WithKafka
class RecordHookTest {
    private static final RecordTransform<String, String> COPY_OR_REJECT = (record, outputs) -> {
        if (record.value().startsWith("bad")) {
            throw new RejectedRecordException("a bad record");
        }
        outputs.send(OUT, record.key(), record.value());
    };

    private static final int LIMIT = 2_000;
    private static final String CONTEXT = "c".repeat(300);

    /** Fits the limit only without the context. */
    private static final String LARGE = "x".repeat(LIMIT - 200);

    private HookFixture fixture;

    @BeforeEach
    void createTopics(ReferenceCluster kafka) {
        fixture = new HookFixture(kafka);
    }

    @Test
    void hooksSurroundEachAttemptAndEachSend() throws Exception {
        List<String> calls = new CopyOnWriteArrayList<>();
        fixture.input("value");

        fixture.process(fixture.processor()
                .hook(new RecordingHook("outer", calls))
                .hook(new RecordingHook("inner", calls))
                .on(IN, (record, outputs) -> {
                    if (!calls.contains("outer closed")) {
                        throw new IllegalStateException("once");
                    }
                    outputs.send(OUT, "key", "value");
                }));

        assertThat(String.join(", ", calls))
                .isEqualTo("outer attempt group in-0@0, inner attempt group in-0@0, inner once, outer once,"
                        + " inner closed, outer closed, outer attempt group in-0@0, inner attempt group in-0@0,"
                        + " outer headers out, inner headers out, inner closed, outer closed,"
                        + " outer send out [last=inner], inner send out [last=inner], inner closed, outer closed");
    }

    @Test
    void theTransformSeesTheTenantOfItsOwnRecord() throws Exception {
        fixture.input("first", header("tenant", "acme"));
        fixture.input("second");

        fixture.process(fixture.processor()
                .hook(new TenantHook())
                .on(IN, (record, outputs) -> outputs.send(OUT, "key", "for " + TenantHook.TENANT.get())));

        assertThat(fixture.read("out", 2)).extracting(ConsumerRecord::value).containsExactly("for acme", "for null");
    }

    @Test
    void aBatchOfSeveralTenantsRunsAsNoneOfThem() throws Exception {
        fixture.input("first", header("tenant", "acme"));
        fixture.input("second", header("tenant", "globex"));

        fixture.process(fixture.processor().hook(new TenantHook()).onBatch(IN, (records, outputs) -> {
            String tenant = Objects.requireNonNull(TenantHook.TENANT.get(), "tenant");
            records.forEach(record -> outputs.send(OUT, "key", record.value() + " for " + tenant));
        }));

        assertThat(fixture.read("out", 2))
                .extracting(ConsumerRecord::value)
                .containsExactly("first for acme", "second for globex");
    }

    @Test
    void anInterceptorRunsInTheScopeOfTheSend() throws Exception {
        RecordHook hook = new RecordHook() {
            @Override
            public Scope beginSend(String topic, Headers headers) {
                TenantHook.TENANT.set("of " + topic);
                return TenantHook.TENANT::remove;
            }
        };
        String interceptor = TenantInterceptor.class.getName();

        sendWithPoolAndOutbox(hook, Map.of("interceptor.classes", interceptor), "in", "value");
        fixture.process(fixture.processor()
                .hook(hook)
                .producerProperty("interceptor.classes", interceptor)
                .on(IN, COPY_OR_REJECT));

        assertThat(headers("in", 2)).containsOnly(List.of("seen=of in"));
        assertThat(headers("out", 2)).containsOnly(List.of("seen=of out"));
    }

    @Test
    void brokenHooksAreLoggedOnceAndCostNoRecord() throws Exception {
        RecordHook broken = new BrokenHook();
        sendWithPoolAndOutbox(broken, Map.of(), "in", "good");
        fixture.input("bad", header("tenant", "acme"));

        try (CapturedLog log = new CapturedLog()) {
            fixture.process(fixture.processor()
                    .maxAttempts(1)
                    .hook(adding("context", "kept"))
                    .hook(broken)
                    .hook(new BrokenScopeHook())
                    .on(IN, (record, outputs) -> {
                        assertThat(Thread.currentThread().isInterrupted()).isFalse();
                        COPY_OR_REJECT.transform(record, outputs);
                    }));

            assertThat(log.lines("BrokenHook has thrown")).hasSize(3);
            assertThat(log.lines("BrokenScopeHook has thrown")).hasSize(3);
        }
        assertThat(headers("out", 2)).containsOnly(List.of("context=kept"));
        assertThat(headers("dead", 1).get(0)).contains("tenant=acme", "context=kept");
    }

    @Test
    void onlyNamedHeadersAreCopiedAndTheApplicationWins() throws Exception {
        fixture.input(
                "value",
                header("tenant", "acme"),
                header("route", "a"),
                header("route", "b"),
                header("empty", null),
                header("secret", "1"));

        fixture.process(fixture.processor()
                .copyHeaders("tenant", "route", "absent")
                .copyHeaders("empty", "tenant")
                .on(IN, (record, outputs) -> {
                    record.headers().remove("route");
                    outputs.send(OUT, "key", "plain");
                    outputs.send(OUT, record("out", "own", header("tenant", "other")));
                }));

        assertThat(headers("out", 2))
                .containsExactly(
                        List.of("tenant=acme", "route=a", "route=b", "empty=null"),
                        List.of("tenant=other", "route=a", "route=b", "empty=null"));
    }

    @Test
    void aHookReplacesAnInheritedHeaderButNotOneOfTheApplication() throws Exception {
        fixture.input("value", header("context", "old"), header("context", "older"));

        fixture.process(fixture.processor()
                .copyHeaders("context")
                .hook(adding("context", "new"))
                .on(IN, (record, outputs) -> {
                    outputs.send(OUT, "key", "copied");
                    outputs.send(
                            OUT, record("out", "forwarded", record.headers().toArray()));
                    outputs.send(OUT, record("out", "own", header("context", "own")));
                }));

        assertThat(headers("out", 3))
                .containsExactly(List.of("context=new"), List.of("context=new"), List.of("context=own"));
    }

    @Test
    void aRecordThatFitsOnlyWithoutTheContextIsSentWithoutIt() throws Exception {
        RecordHook hook = adding("context", CONTEXT);
        try (CapturedLog log = new CapturedLog()) {
            sendWithPoolAndOutbox(hook, Map.of("max.request.size", LIMIT), "in", LARGE);
            fixture.input("small");
            fixture.input("bad" + LARGE);
            fixture.process(fixture.processor()
                    .hook(hook)
                    .producerProperty("max.request.size", LIMIT)
                    .on(IN, COPY_OR_REJECT));

            assertThat(log.lines("too large with the headers of the hooks")).hasSize(3);
        }
        assertThat(headers("in", 4)).containsOnly(List.of());
        assertThat(headers("out", 3)).containsExactly(List.of(), List.of(), List.of("context=" + CONTEXT));
        assertThat(headers("dead", 1).get(0)).contains("kafkatxn.dead-letter.topic=in");
    }

    @Test
    void anOutputThatItsTopicAcceptsOnlyWithoutTheContextIsNoDeadLetter() throws Exception {
        Topic<String, String> narrow = narrowTopic();
        fixture.input(LARGE);

        fixture.process(fixture.processor().hook(adding("context", CONTEXT)).on(IN, (record, outputs) -> {
            outputs.send(OUT, "key", record.value());
            outputs.send(narrow, "key", record.value());
        }));

        assertThat(fixture.kafka().records("dead")).isEmpty();
        assertThat(headers("narrow", 1)).containsExactly(List.of());
        assertThat(headers("out", 1)).containsExactly(List.of("context=" + CONTEXT));
    }

    @Test
    void aDeadLetterThatItsTopicAcceptsOnlyWithoutTheContextHasTheHeadersOfItsRecord() throws Exception {
        String incompressible = IntStream.range(0, 200)
                .mapToObj(number ->
                        UUID.nameUUIDFromBytes(new byte[] {(byte) number}).toString())
                .collect(Collectors.joining());
        fixture.input("bad", header("context", "old"));

        fixture.process(fixture.processor()
                .deadLetterTopic(narrowTopic().name())
                .hook(adding("context", incompressible))
                .on(IN, COPY_OR_REJECT));

        assertThat(headers("narrow", 1)).containsExactly(List.of("context=old"));
    }

    private Topic<String, String> narrowTopic() throws Exception {
        try (Admin admin =
                Admin.create(Map.of("bootstrap.servers", fixture.kafka().bootstrapServers()))) {
            NewTopic topic = new NewTopic("narrow", 1, (short) 1).configs(Map.of("max.message.bytes", "" + LIMIT));
            admin.createTopics(Set.of(topic)).all().get();
        }
        // Waits for the leader of the existing topic.
        fixture.kafka().createTopics("narrow");
        return Topic.of("narrow", Serdes::String, Serdes::String);
    }

    private void sendWithPoolAndOutbox(RecordHook hook, Map<String, Object> properties, String topic, String value)
            throws Exception {
        var settings = fixture.producer().hook(hook).properties(properties).build();
        try (var pool =
                TransactionPool.<String, String>start(settings, 1, StringSerializer::new, StringSerializer::new)) {
            assertThat(pool.run(TIMEOUT, batch -> batch.send(record(topic, value))))
                    .isInstanceOf(BatchResult.Committed.class);
        }
        Outbox.Builder builder = fixture.outbox(HookFixture.newDatabase()).hook(hook);
        properties.forEach(builder::property);
        try (Outbox outbox = builder.start()) {
            HookFixture.send(outbox, Topic.of(topic, Serdes::String, Serdes::String), value);
            fixture.read(topic, 2);
        }
    }

    private List<List<String>> headers(String topic, int count) {
        return fixture.read(topic, count).stream()
                .map(record -> texts(record.headers()))
                .toList();
    }

    private static RecordHook adding(String name, String value) {
        return new RecordHook() {
            @Override
            public void addHeaders(String topic, Headers headers) {
                headers.add(header(name, value));
            }
        };
    }

    private record RecordingHook(String name, List<String> calls) implements RecordHook, RecordHook.Scope {
        @Override
        public Scope beginAttempt(Attempt attempt) {
            Input input = attempt.inputs().get(0);
            calls.add("%s attempt %s %s-%d@%d"
                    .formatted(name, attempt.groupId(), input.topic(), input.partition(), input.offset()));
            return this;
        }

        @Override
        public void addHeaders(String topic, Headers headers) {
            calls.add(name + " headers " + topic);
            headers.add(header("last", name));
        }

        @Override
        public Scope beginSend(String topic, Headers headers) {
            calls.add(name + " send " + topic + " " + texts(headers));
            return this;
        }

        @Override
        public void onFailure(Throwable failure) {
            calls.add(name + " " + failure.getMessage());
        }

        @Override
        public void close() {
            calls.add(name + " closed");
        }
    }

    /** Damages what it receives before it throws. */
    private static final class BrokenHook implements RecordHook {
        @Override
        public Scope beginAttempt(Attempt attempt) {
            attempt.inputs().get(0).headers().forEach(header -> Arrays.fill(header.value(), (byte) '?'));
            Thread.currentThread().interrupt();
            throw new NoClassDefFoundError("a missing library");
        }

        @Override
        public void addHeaders(String topic, Headers headers) {
            headers.add(header("context", "half"));
            throw new IllegalStateException("no context");
        }

        @Override
        public Scope beginSend(String topic, Headers headers) {
            headers.forEach(header -> Arrays.fill(header.value(), (byte) '?'));
            headers.remove("context");
            return Scope.NONE;
        }
    }

    private static final class BrokenScopeHook implements RecordHook, RecordHook.Scope {
        @Override
        public Scope beginAttempt(Attempt attempt) {
            return this;
        }

        @Override
        public Scope beginSend(String topic, Headers headers) {
            return null;
        }

        @Override
        public void onFailure(Throwable failure) {
            throw new IllegalStateException("cannot report");
        }

        @Override
        public void close() {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("cannot close");
        }
    }

    /** Adds the tenant of the thread that calls the producer. */
    public static final class TenantInterceptor implements ProducerInterceptor<byte[], byte[]> {
        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            record.headers().add(header("seen", TenantHook.TENANT.get()));
            return record;
        }

        @Override
        public void configure(Map<String, ?> properties) {}

        @Override
        public void close() {}
    }
}
