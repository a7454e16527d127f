package io.github.kafkatxn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.core.JsonParseException;
import io.apicurio.registry.serde.avro.AvroKafkaSerializer;
import io.apicurio.registry.serde.avro.AvroSerde;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.internal.engine.ParseErrors;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.spring.LoopbackRegistry.Mode;
import io.github.kafkatxn.tracing.RecordHook;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the section about schema registries with Apicurio's Avro serde. It needs no Spring. */
@Tag("exhaustive")
@WithKafka
class SchemaRegistryGuideTest {
    private static final Schema INVOICE =
            SchemaBuilder.record("Invoice").fields().requiredLong("cents").endRecord();

    static final Topic<String, GenericRecord> INVOICES = Topic.of("invoices", Serdes::String, AvroSerde::new);
    static final Topic<String, GenericRecord> PAID = Topic.of("paid", Serdes::String, AvroSerde::new);

    private final AtomicInteger attempts = new AtomicInteger();
    private ReferenceCluster kafka;

    @AutoClose
    private LoopbackRegistry registry;

    @BeforeEach
    void start(ReferenceCluster cluster) throws IOException {
        kafka = cluster;
        kafka.createTopics("invoices", "paid", "billing-retry", "billing-replays", "invoices-dead");
        registry = new LoopbackRegistry(INVOICE);
    }

    private ExactlyOnceProcessor processor(RecordTransform<String, GenericRecord> transform) {
        String bootstrapServers = kafka.bootstrapServers();
        String registryUrl = registry.url();
        var builder = ExactlyOnceProcessor.builder(bootstrapServers, "billing")
                .clientProperty("apicurio.registry.url", registryUrl)
                .producerProperty("apicurio.registry.auto-register", true)
                .on(INVOICES, transform)
                .retryTopic("billing-retry", Duration.ofSeconds(1))
                .replayTopic("billing-replays")
                .deadLetterTopic("invoices-dead")
                .maxDeadLettersInARow(10);
        return builder.maxAttempts(1)
                .hook(new RecordHook() {
                    @Override
                    public Scope beginAttempt(Attempt attempt) {
                        attempts.incrementAndGet();
                        return Scope.NONE;
                    }
                })
                .build();
    }

    @Test
    void aRecordARetryAndAReplayReachTheOutputUnchanged() throws Exception {
        AtomicBoolean failed = new AtomicBoolean();
        AtomicBoolean repaired = new AtomicBoolean();
        produce(1, 2, 3);
        try (var processor = processor((invoice, outputs) -> {
            if (invoice.value().get("cents").equals(2L) && !failed.getAndSet(true)) {
                throw new IllegalStateException("not yet");
            }
            if (invoice.value().get("cents").equals(3L) && !repaired.get()) {
                throw new RejectedRecordException("a bug");
            }
            outputs.send(PAID, invoice.key(), invoice.value());
        })) {
            processor.start();
            eventually(
                    () -> values("paid").size() == 2 && values("invoices-dead").size() == 1);
            repaired.set(true);

            processor.deadLetters().build().replay(LetterFilter.all());

            eventually(() -> values("paid").size() == 3);
        }
        List<String> inputs = values("invoices");
        assertThat(values("paid")).doesNotHaveDuplicates().isEqualTo(inputs);
        assertThat(values("billing-retry")).containsExactly(inputs.get(1));
        assertThat(values("billing-replays")).containsExactly(inputs.get(2));
    }

    @ParameterizedTest
    @EnumSource(names = {"ANSWERS_403", "ANSWERS_503", "CLOSES_CONNECTION"})
    void aRecordWaitsWhileItsSerdesCannotReachTheRegistry(Mode failure) throws Exception {
        AtomicBoolean deserialized = new AtomicBoolean();
        produce(1);
        registry.mode = failure;
        try (var processor = processor((invoice, outputs) -> {
            if (!deserialized.get()) {
                registry.mode = failure;
                attempts.set(1);
                deserialized.set(true);
            }
            outputs.send(PAID, invoice.key(), invoice.value());
        })) {
            processor.start();
            endOutageAfterARepetition();
            eventually(deserialized::get);
            endOutageAfterARepetition();

            eventually(() -> !values("paid").isEmpty());
        }
        assertThat(values("paid")).isEqualTo(values("invoices"));
    }

    @Test
    void aRecordOfALoopWaitsWhileTheRegistryDeniesAccess() throws Exception {
        produce(1);
        registry.mode = Mode.ANSWERS_403;
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("billing")
                .property("apicurio.registry.url", registry.url())
                .property("apicurio.registry.auto-register", true)
                .build();
        try (var loop = RecordLoop.builder(settings)
                .on(INVOICES, (invoice, outputs) -> outputs.send(PAID, invoice.key(), invoice.value()))
                .deadLetterTopic("invoices-dead")
                .consume("billing")) {
            Callable<Optional<Action>> transact =
                    () -> loop.transact(Duration.ofMillis(100)).action();
            var calls = await().atMost(Duration.ofSeconds(90)).pollInSameThread();
            assertThat(calls.until(
                            transact,
                            action -> action.isPresent()
                                    || !values("invoices-dead").isEmpty()))
                    .contains(Action.RETRY_CALL);

            registry.mode = Mode.WORKS;
            calls.until(transact, action -> !values("paid").isEmpty());
        }
        assertThat(values("paid")).isEqualTo(values("invoices"));
        assertThat(values("invoices-dead")).isEmpty();
    }

    @Test
    void aWebPageInsteadOfTheSchemaIsNoParseErrorOfTheRecord() {
        registry.mode = Mode.ANSWERS_WITH_A_WEB_PAGE;
        try (var serde = new AvroSerde<GenericRecord>()) {
            serde.configure(Map.of("apicurio.registry.url", registry.url()), false);

            assertThatThrownBy(() -> serde.deserializer().deserialize("invoices", new byte[] {0, 0, 0, 0, 7, 2}))
                    .hasRootCauseInstanceOf(JsonParseException.class)
                    .matches(ParseErrors::hasOtherIoException);
        }
    }

    /** With one attempt allowed, only an outage lets the processor repeat the record. */
    private void endOutageAfterARepetition() {
        eventually(() -> attempts.get() > 1
                || !values("billing-retry").isEmpty()
                || !values("invoices-dead").isEmpty());
        assertThat(kafka.records("billing-retry")).isEmpty();
        assertThat(kafka.records("invoices-dead")).isEmpty();
        registry.mode = Mode.WORKS;
    }

    private void produce(long... amounts) throws Exception {
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                kafka.bootstrapServers(),
                "key.serializer",
                StringSerializer.class,
                "value.serializer",
                AvroKafkaSerializer.class,
                "apicurio.registry.url",
                registry.url(),
                "apicurio.registry.auto-register",
                true);
        try (var producer = new KafkaProducer<String, GenericRecord>(properties)) {
            for (long cents : amounts) {
                GenericRecord invoice =
                        new GenericRecordBuilder(INVOICE).set("cents", cents).build();
                producer.send(new ProducerRecord<>("invoices", "invoice" + cents, invoice))
                        .get();
            }
        }
    }

    /** The schema id and the small amounts are below 128, so the text has exactly the bytes of each value. */
    private List<String> values(String topic) {
        return kafka.records(topic).stream().map(record -> record.value()).toList();
    }

    private static void eventually(Callable<Boolean> condition) {
        await().atMost(Duration.ofSeconds(90)).until(condition);
    }
}
