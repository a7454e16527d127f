package io.github.kafkatxn.spring;

import io.apicurio.registry.serde.avro.AvroSerde;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.serde.Configured;
import java.io.IOException;
import java.util.Map;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.serializer.JacksonJsonSerde;
import tools.jackson.databind.json.JsonMapper;

/** Serdes of other libraries receive their settings from {@code spring.kafka.*}. */
abstract class SerdesContract {
    private static final Schema INVOICE =
            SchemaBuilder.record("Invoice").fields().requiredLong("cents").endRecord();

    record Invoice(long cents) {}

    @AutoClose
    private final ShopFixture shop;

    SerdesContract(Map<String, Object> connection) {
        shop = new ShopFixture(connection);
    }

    @Test
    void jsonOfSpringKafkaWithTypeHeaders() {
        Topic<String, Invoice> invoices = Topic.of("json-invoices", Serdes::String, JacksonJsonSerde::new);

        assertRoundTrip(
                invoices,
                new Invoice(250),
                "kafka-txn.processors.payments.client-properties.spring.json.trusted.packages=io.github.kafkatxn.spring");
    }

    @Test
    void theJsonSettingsOfListenersDoNotApply() {
        Topic<String, Invoice> invoices = Topic.of(
                "typed-invoices",
                Serdes::String,
                () -> new JacksonJsonSerde<>(Invoice.class).noTypeInfo().ignoreTypeHeaders());

        assertRoundTrip(
                invoices,
                new Invoice(250),
                "spring.kafka.consumer.properties.spring.json.trusted.packages=*",
                "spring.kafka.consumer.properties.spring.json.value.default.type=java.util.HashMap",
                "spring.kafka.producer.properties.spring.json.add.type.headers=true");
    }

    @Test
    void jsonOfJackson() {
        Topic<String, Invoice> invoices = Topic.of(
                "jackson-invoices",
                Serdes::String,
                () -> Serdes.serdeFrom(
                        (_, invoice) -> JsonMapper.shared().writeValueAsBytes(invoice),
                        (_, bytes) -> JsonMapper.shared().readValue(bytes, Invoice.class)));

        assertRoundTrip(invoices, new Invoice(250));
    }

    @Test
    void avroOfApicurio() throws IOException {
        Topic<String, GenericRecord> invoices = Topic.of("invoices", Serdes::String, AvroSerde::new);
        try (LoopbackRegistry registry = new LoopbackRegistry(INVOICE)) {
            assertRoundTrip(
                    invoices,
                    new GenericRecordBuilder(INVOICE).set("cents", 250L).build(),
                    "spring.kafka.properties.apicurio.registry.auto-register=true",
                    "spring.kafka.properties.apicurio.registry.url=" + registry.url());
        }
    }

    @Test
    void ownSettingsTakePrecedenceOverThoseOfSpring() throws IOException {
        try (LoopbackRegistry registry = new LoopbackRegistry(INVOICE)) {
            Map<String, Object> own = Map.of("apicurio.registry.auto-register", true);
            assertRoundTrip(
                    Topic.of("own-invoices", Serdes::String, Configured.serde(AvroSerde<GenericRecord>::new, own)),
                    new GenericRecordBuilder(INVOICE).set("cents", 250L).build(),
                    "spring.kafka.properties.apicurio.registry.auto-register=false",
                    "spring.kafka.properties.apicurio.registry.url=" + registry.url());
        }
    }

    /**
     * The processor writes the invoice and reads it again. A record that the serde cannot read becomes a dead letter.
     */
    private <V> void assertRoundTrip(Topic<String, V> invoices, V invoice, String... properties) {
        Topic<String, String> dead = shop.topic("dead");
        shop.create(invoices, dead);
        ProcessorDefinition definition = processor -> processor
                .on(shop.orders, (order, outputs) -> outputs.send(invoices, order.key(), invoice))
                .on(
                        invoices,
                        (read, outputs) -> outputs.send(
                                shop.payments, read.key(), read.value().toString()))
                .deadLetterTopic(dead.name());

        shop.application(definition).withPropertyValues(properties).run(context -> {
            shop.produce(invoices, "not an invoice");
            shop.produce(shop.orders, "1");

            shop.awaitValues(shop.payments, invoice.toString());
            shop.awaitValues(dead, "not an invoice");
        });
    }
}
