package io.github.kafkatxn.contract.plugin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.serde.Configured;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ClusterResource;
import org.apache.kafka.common.ClusterResourceListener;
import org.apache.kafka.common.serialization.Serializer;
import org.junit.jupiter.api.Test;

/** The serializer of a schema registry can need the id of the cluster for the name of a subject. */
@WithKafka
class ClusterIdTest {

    @Test
    void theSerializersOfAProducerKnowTheClusterAtTheirFirstRecord(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("out");
        var settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("id")
                .build();
        try (var admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()));
                var producer = TransactionalProducer.<String, String>create(
                        settings, WritesClusterId::new, Configured.serializer(WritesClusterId::new, Map.of()))) {
            TxnResult.repeat(producer::init, () -> true).orElseThrow();
            var transaction = producer.beginTransaction().orElseThrow();
            var _ = transaction.send(new ProducerRecord<>("out", "key", "value"));
            transaction.commit().orElseThrow();

            String id = admin.describeCluster().clusterId().get();
            assertThat(kafka.records("out"))
                    .flatMap(TopicRecord::key, TopicRecord::value)
                    .containsExactly(id, id);
        }
    }

    private static final class WritesClusterId implements Serializer<String>, ClusterResourceListener {
        private volatile String clusterId = "unknown";

        @Override
        public void onUpdate(ClusterResource cluster) {
            clusterId = cluster.clusterId();
        }

        @Override
        public byte[] serialize(String topic, String data) {
            return clusterId.getBytes(UTF_8);
        }
    }
}
