package io.github.kafkatxn.deprecated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.ProcessorSettings;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.result.TxnError;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@WithKafka
@SuppressWarnings("deprecation")
class ProcessorSettingsTest {
    private final List<String> events = new CopyOnWriteArrayList<>();
    private ReferenceCluster kafka;
    private ProcessorSettings.Builder settings;

    @BeforeEach
    void produceOneRecord(ReferenceCluster cluster) {
        kafka = cluster;
        kafka.createTopics("in", "out", "dead");
        kafka.produce("in", "key", "value");
        settings = ProcessorSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .groupId("group")
                .inputTopics("in");
    }

    @Test
    void theProducersHaveTheIdsThatTheSettingsName() {
        settings.transactionalIdPrefix("app").instance("pod/1").transactionListener(new TransactionListener() {
            @Override
            public void onBegin(String transactionalId) {
                events.add(transactionalId);
            }
        });

        run(create((record, outputs) -> outputs.send(new ProducerRecord<>("out", record.value()))));

        ProcessorSettings built = settings.build();
        assertThat(built.transactionalId(0, 1)).isEqualTo("group/app-pod%2F1/0/1");
        assertThat(events).isNotEmpty().isSubsetOf(built.transactionalId(0, 0), built.transactionalId(0, 1));
        assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactly("value");
    }

    @Test
    void theClientsLogInWithARenewedPassword(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("login.properties");
        writeLogin(file, "old");
        try (var secured = ReferenceCluster.start(
                ClusterSettings.builder().superUser("app", "new").build())) {
            produceOneRecord(secured);
            settings.clientProperty("security.protocol", "SASL_PLAINTEXT")
                    .clientProperty("sasl.mechanism", "PLAIN")
                    .clientProperty("config.providers", "file")
                    .clientProperty("config.providers.file.class", FileConfigProvider.class.getName())
                    .clientProperty("sasl.jaas.config", "${file:" + file + ":login}");
            try (var processor = create((record, outputs) -> outputs.send("out", record.key(), record.value()))) {
                writeLogin(file, "new");
                processor.start();
                kafka.awaitLagZero("group", "in");
            }

            assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactly("value");
        }
    }

    private static void writeLogin(Path file, String password) throws IOException {
        Files.writeString(
                file,
                "login=" + PlainLoginModule.class.getName() + " required username=\"app\" password=\"" + password
                        + "\";");
    }

    @Test
    void oneConfiguredSerializerWritesAllRecordsAndIsClosed() {
        kafka.produce("in", "key", "second");
        class Recording extends StringSerializer {
            @Override
            public void configure(Map<String, ?> properties, boolean isKey) {
                events.add(properties.get("schema") + " " + isKey);
            }

            @Override
            public void close() {
                events.add("closed");
            }
        }

        run(ExactlyOnceProcessor.create(
                settings.producerProperty("schema", "orders").build(),
                StringDeserializer::new,
                StringDeserializer::new,
                StringSerializer::new,
                Recording::new,
                (record, outputs) -> outputs.send("out", record.key(), record.value())));

        assertThat(events).containsExactly("orders false", "closed");
    }

    @Test
    void aCaughtFailureOfSendDiscardsTheOtherOutputs() {
        settings.deadLetterTopic("dead").maxAttempts(2).listener(new ProcessorListener() {
            @Override
            public void onDeadLetter(int lane, TopicPartition partition, long offset, TxnError error) {
                events.add(error.cause().getMessage());
            }
        });

        run(create((record, outputs) -> {
            outputs.send("out", "key", "debit");
            assertThat(catchThrowable(() -> outputs.send("no topic!", "key", "credit")))
                    .isNotNull();
        }));

        assertThat(kafka.records("out")).isEmpty();
        assertThat(kafka.records("dead").get(0).headers()).containsEntry("kafkatxn.dead-letter.attempts", "2");
        assertThat(events).singleElement().asString().contains("no topic!");
    }

    @Test
    void aListenerReceivesTheRecoveryFromAFencing() throws Exception {
        // Otherwise the fault could hit a transaction that has only the start offset.
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            admin.alterConsumerGroupOffsets("group", Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(0)))
                    .all()
                    .get();
        }
        kafka.faults().on(ApiKeys.END_TXN).answerWith(Errors.PRODUCER_FENCED);
        settings.listener(new ProcessorListener() {
            @Override
            public void onRewind(int lane, TxnError error, Map<TopicPartition, Long> positions) {
                events.add("rewind");
            }

            @Override
            public void onProducerRebuilt(int lane, String transactionalId, TxnError error) {
                events.add("rebuilt");
            }
        });

        run(create((record, outputs) -> outputs.send("out", record.key(), record.value())));

        assertThat(events).contains("rewind", "rebuilt");
        assertThat(kafka.records("out")).hasSize(1);
    }

    @Test
    void theStopReasonHasTheErrorOfAPoisonRecord() throws InterruptedException {
        var poison = new IllegalStateException("poison");
        try (var processor = create((record, outputs) -> {
            throw poison;
        })) {
            processor.start();
            StopReason reason = processor.awaitStop(Duration.ofMinutes(1)).orElseThrow();

            TxnError error = reason.error().orElseThrow();
            assertThat(error.cause()).isSameAs(poison);
            assertThat(error.message()).isEqualTo(reason.message());
            assertThat(error.withDetail("More.").message()).endsWith(" More.");
        }
    }

    @Test
    void laterRecordsOfThePartitionWaitForAFailedRecord() {
        kafka.produce("in", "other", "value");

        run(create((record, outputs) -> {
            events.add(record.key());
            if (record.offset() == 0 && Collections.frequency(events, "key") < 3) {
                throw new IllegalStateException("not yet");
            }
        }));

        assertThat(events).containsExactly("key", "key", "key", "other");
    }

    @Test
    void aConsumerWithThePropertiesSkipsNoRecord() {
        var partition = new TopicPartition("in", 0);
        Map<String, Object> properties = settings.build().consumerProperties();

        for (int start = 0; start < 2; start++) {
            try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
                consumer.assign(List.of(partition));
                assertThat(consumer.position(partition)).isZero();
                assertThat(consumer.poll(Duration.ofMinutes(1))).hasSize(1);
            }
        }
        assertThat(properties)
                .containsEntry("isolation.level", "read_committed")
                .containsEntry("allow.auto.create.topics", false);
    }

    @Test
    void theConsumerPropertiesKeepTheValuesOfTheApplication() {
        settings.consumerProperty("auto.offset.reset", "latest");

        assertThat(settings.build().consumerProperties()).containsEntry("auto.offset.reset", "latest");
        assertThatIllegalArgumentException()
                .isThrownBy(settings.consumerProperty("enable.auto.commit", true)::build)
                .withMessageContaining("enable.auto.commit=true");
    }

    @Test
    void theConsumerPropertiesOfAShareGroupRequireAcknowledgements() {
        settings.shareGroupId("workers").deadLetterTopic("dead");

        assertThat(settings.build().consumerProperties()).containsEntry("share.acknowledgement.mode", "explicit");
    }

    @Test
    void buildChecksTheSettings() {
        assertThatIllegalArgumentException()
                .isThrownBy(settings.maxAttempts(0)::build)
                .withMessageContaining("maxAttempts=0");
        assertThatIllegalArgumentException()
                .isThrownBy(settings.inputTopics()::build)
                .withMessageContaining("inputTopics");
    }

    @Test
    void createRejectsTheOtherKindOfGroup() {
        settings.shareGroupId("workers").deadLetterTopic("dead");

        assertThatIllegalArgumentException()
                .isThrownBy(() -> create((record, outputs) -> {}))
                .withMessageContaining("set groupId");
    }

    private ExactlyOnceProcessor create(ProcessorSettings.Transform<String, String, String, String> transform) {
        return ExactlyOnceProcessor.create(
                settings.build(),
                StringDeserializer::new,
                StringDeserializer::new,
                StringSerializer::new,
                StringSerializer::new,
                transform);
    }

    private void run(ExactlyOnceProcessor processor) {
        try (processor) {
            processor.start();
            kafka.awaitLagZero("group", "in");
        }
    }
}
