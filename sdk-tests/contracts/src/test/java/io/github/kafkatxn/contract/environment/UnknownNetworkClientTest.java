package io.github.kafkatxn.contract.environment;

import static io.github.kafkatxn.contract.support.ClusterProbe.commitStart;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.internal.wire.BrokerConnections;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigData;
import org.apache.kafka.common.config.provider.ConfigProvider;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's clients work, but the SDK cannot create its own connections, as with an unknown kafka-clients. */
class UnknownNetworkClientTest {

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    @SuppressWarnings("removal") // The only constructor of ConsumerGroupMetadata for applications.
    void kafkaProducerSendsOffsetsWithMetadata(int transactionVersion) throws Exception {
        var offsets = Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(5, "metadata"));
        try (var kafka = ReferenceCluster.start(ClusterSettings.builder()
                        .transactionVersion(transactionVersion)
                        .build());
                var producer = producer(settings(kafka));
                var admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            kafka.createTopics("in");
            var transaction = producer.init().orElseThrow().beginTransaction().orElseThrow();

            transaction
                    .sendOffsetsToTransaction(offsets, new ConsumerGroupMetadata("group"))
                    .orElseThrow();
            transaction.commit().orElseThrow();

            assertThat(ClusterProbe.committedOffsets(admin, "group")).isEqualTo(offsets);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aProcessorSettlesACommitInDoubt(int transactionVersion) {
        Topic<String, String> in = Topic.of("in", Serdes::String, Serdes::String);
        Topic<String, String> out = Topic.of("out", Serdes::String, Serdes::String);
        try (var kafka = ReferenceCluster.start(ClusterSettings.builder()
                        .transactionVersion(transactionVersion)
                        .build());
                var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "group")
                        .producerProperty("config.providers", "unknown")
                        .producerProperty("config.providers.unknown.class", UnknownInternals.class.getName())
                        .on(in, (record, outputs) -> outputs.send(out, record.key(), record.value()))
                        .build()) {
            kafka.createTopics("in:1", "out:1");
            commitStart(kafka, "group", "in", 1);
            FaultRule hidden = kafka.faults()
                    .on(ApiKey.END_TXN)
                    .once()
                    .changeAnswer(
                            EndTxnResponseData.class, answer -> answer.setErrorCode(Errors.PRODUCER_FENCED.code()));
            kafka.produce("in", "key", "a");
            processor.start();
            hidden.awaitHit();
            kafka.produce("in", "key", "b");

            await().atMost(Duration.ofSeconds(90))
                    .until(() -> processor.stopReason().isPresent()
                            || kafka.records("out").size() > 1);

            assertThat(processor.stopReason()).isEmpty();
            assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactly("a", "b");
        }
    }

    @Test
    void aTimeoutOfInitIsStillDescribed() {
        try (var kafka = ReferenceCluster.start();
                var producer = producer(settings(kafka).callTimeout(Duration.ofSeconds(1)))) {
            kafka.faults().on(ApiKey.INIT_PRODUCER_ID).everyTime().answerWith(Errors.COORDINATOR_LOAD_IN_PROGRESS);

            assertThat(producer.init().error().orElseThrow().description()).contains("init failed");
        }
    }

    /** After a failed record, KafkaProducer keeps its unsent offsets, and adds them to a later transaction. */
    @Test
    @SuppressWarnings("removal") // The only constructor of ConsumerGroupMetadata for applications.
    void kafkaProducerReceivesOffsetsOnlyAfterTheRecordsAreDelivered() {
        var group = new ConsumerGroupMetadata("group");
        var aborted = Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(5));
        var later = Map.of(new TopicPartition("other", 0), new OffsetAndMetadata(1));
        try (var kafka = ReferenceCluster.start();
                var producer = producer(settings(kafka).property("linger.ms", 1_000));
                var admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            kafka.createTopics("in", "other", "out");
            kafka.faults().on(ApiKey.PRODUCE).once().answerWith(Errors.INVALID_RECORD);
            var ready = producer.init().orElseThrow();
            var transaction = ready.beginTransaction().orElseThrow();
            var delivery = transaction.send(new ProducerRecord<>("out", "invalid"));

            var result = transaction.sendOffsetsWithoutFlush(aborted, () -> Optional.of(group), Map.of());

            assertThat(delivery).isDone();
            assertThat(result.error()).map(TxnError::operation).contains(Operation.SEND);
            transaction.abort().orElseThrow();
            var next = ready.beginTransaction().orElseThrow();
            next.sendOffsetsToTransaction(later, group).orElseThrow();
            next.commit().orElseThrow();
            assertThat(ClusterProbe.committedOffsets(admin, "group")).isEqualTo(later);
        }
    }

    private static ProducerSettings.Builder settings(ReferenceCluster kafka) {
        return ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("id")
                .property("config.providers", "unknown")
                .property("config.providers.unknown.class", UnknownInternals.class.getName());
    }

    private static TransactionalProducer<String, String> producer(ProducerSettings.Builder settings) {
        return TransactionalProducer.create(settings.build(), StringSerializer::new, StringSerializer::new);
    }

    /** Each client creates this provider when it reads its properties. It fails only for the SDK's connections. */
    public static final class UnknownInternals implements ConfigProvider {
        @Override
        public void configure(Map<String, ?> properties) {
            String connections = BrokerConnections.class.getName();
            boolean ofSdk = StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getClassName().equals(connections)));
            if (ofSdk) {
                throw new NoSuchMethodError("createNetworkClient");
            }
        }

        @Override
        public ConfigData get(String path) {
            return new ConfigData(Map.of());
        }

        @Override
        public ConfigData get(String path, Set<String> keys) {
            return get(path);
        }

        @Override
        public void close() {}
    }
}
