package io.github.kafkatxn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.apicurio.registry.serde.avro.AvroKafkaDeserializer;
import io.apicurio.registry.serde.avro.AvroKafkaSerializer;
import io.apicurio.registry.serde.avro.AvroSerde;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TypedRecord;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.processor.TransformTester;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.serde.Configured;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the sections about own settings and masks with Apicurio's Avro serde. It needs no Spring. */
@Tag("exhaustive")
@WithKafka
class SerdesGuideTest {
    private static final Schema ORDER =
            SchemaBuilder.record("Order").fields().requiredString("card").endRecord();

    static final Map<String, Object> GLOBAL_IDS = Map.of("apicurio.registry.use-id", "globalId");
    static final Map<String, Object> CONTENT_IDS = Map.of("apicurio.registry.use-id", "contentId");

    static final Topic<String, GenericRecord> ORDERS =
            Topic.of("orders", Serdes::String, Configured.serde(AvroSerde::new, GLOBAL_IDS));
    static final Topic<String, GenericRecord> PAYMENTS =
            Topic.of("payments", Serdes::String, Configured.serde(AvroSerde::new, CONTENT_IDS));

    record Masking<T>(Serializer<T> inner, UnaryOperator<T> mask) implements Serializer<T> {
        @Override
        public void configure(Map<String, ?> properties, boolean isKey) {
            inner.configure(properties, isKey);
        }

        @Override
        public byte[] serialize(String topic, T value) {
            return inner.serialize(topic, value == null ? null : mask.apply(value));
        }

        @Override
        public byte[] serialize(String topic, Headers headers, T value) {
            return inner.serialize(topic, headers, value == null ? null : mask.apply(value));
        }

        @Override
        public void close() {
            inner.close();
        }
    }

    static GenericRecord withoutCard(GenericRecord value) {
        GenericRecord copy = GenericData.get().deepCopy(value.getSchema(), value);
        copy.put("card", "****");
        return copy;
    }

    static Serde<GenericRecord> maskedAvro() {
        Serializer<GenericRecord> masking = new Masking<>(new AvroKafkaSerializer<>(), value -> withoutCard(value));
        return Serdes.serdeFrom(masking, new AvroKafkaDeserializer<>());
    }

    static final Topic<String, GenericRecord> RECEIPTS =
            Topic.of("receipts", Serdes::String, Configured.serde(() -> maskedAvro(), GLOBAL_IDS));

    private ReferenceCluster kafka;

    @AutoClose
    private LoopbackRegistry registry;

    @BeforeEach
    void start(ReferenceCluster cluster) throws IOException {
        kafka = cluster;
        kafka.createTopics("orders", "payments", "receipts", "orders-dead");
        registry = new LoopbackRegistry(ORDER);
    }

    @Test
    void eachTopicHasItsOwnKindOfSchemaIdAndOnlyTheReceiptsAreMasked() {
        produce("1234", "stolen");

        try (var processor = builder().build()) {
            processor.start();
            await().atMost(Duration.ofSeconds(90))
                    .until(() -> List.of("payments", "receipts", "orders-dead").stream()
                            .noneMatch(topic -> kafka.records(topic).isEmpty()));
        }

        int global = LoopbackRegistry.GLOBAL_ID;
        assertThat(stored("orders")).containsExactly(global + " 1234", global + " stolen");
        assertThat(stored("payments")).containsExactly(LoopbackRegistry.CONTENT_ID + " 1234");
        assertThat(stored("receipts")).containsExactly(global + " ****");
        assertThat(stored("orders-dead")).containsExactly(global + " stolen");
    }

    @Test
    void theTesterShowsTheMask() {
        try (var tester = TransformTester.of(builder())) {
            var result = tester.process(ORDERS, "bob", order("1234"));

            assertThat(result.outputs(PAYMENTS).get(0).value().get("card")).hasToString("1234");
            assertThat(result.outputs(RECEIPTS).get(0).value().get("card")).hasToString("****");
        }
    }

    private ProcessorBuilder<ExactlyOnceProcessor> builder() {
        return ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "billing")
                .clientProperty("apicurio.registry.url", registry.url())
                .producerProperty("apicurio.registry.auto-register", true)
                .on(ORDERS, (order, outputs) -> {
                    if (order.value().get("card").toString().equals("stolen")) {
                        throw new RejectedRecordException("the card is stolen");
                    }
                    outputs.send(RECEIPTS, order.key(), order.value());
                    outputs.send(PAYMENTS, order.key(), order.value());
                })
                .deadLetterTopic("orders-dead")
                .maxDeadLettersInARow(10);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The transaction keeps the failure.
    private void produce(String... cards) {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("shop")
                .property("apicurio.registry.url", registry.url())
                .property("apicurio.registry.auto-register", true)
                .build();
        TransactionalProducer<String, GenericRecord> producer = TransactionalProducer.create(
                settings, StringSerializer::new, Configured.serializer(AvroKafkaSerializer::new, GLOBAL_IDS));
        try (producer) {
            producer.init().orElseThrow();
            try (var transaction = producer.beginTransaction().orElseThrow()) {
                for (String card : cards) {
                    transaction.send(new ProducerRecord<>("orders", "bob", order(card)));
                }
                transaction.commit().orElseThrow();
            }
        }
    }

    private static GenericRecord order(String card) {
        return new GenericRecordBuilder(ORDER).set("card", card).build();
    }

    /** A value has a magic byte, the schema id, the length of the card, and the card. */
    private List<String> stored(String topic) {
        return kafka
                .records(
                        topic,
                        (name, key) -> "",
                        (name, value) -> ByteBuffer.wrap(value).getInt(1) + " "
                                + new String(value, 6, value.length - 6, StandardCharsets.UTF_8))
                .stream()
                .map(TypedRecord::value)
                .toList();
    }
}
