package io.github.kafkatxn.contract.connection;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ReferenceClusterTarget;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.Tag;

/** Only this cluster has the connections for share acknowledgements. */
@Tag("exhaustive")
@OnCluster(value = REFERENCE, shareVersion = 3)
class ConnectionsOnReferenceClusterTest extends ConnectionsContract {
    @Override
    void withVersion1(ThrowingConsumer<String> test) {
        try (var target = ReferenceClusterTarget.start(1)) {
            test.accept(target.cluster().bootstrapServers());
        }
    }

    @Override
    void withThreeBrokers(ThrowingConsumer<ThreeBrokers> test) {
        try (var kafka = ReferenceCluster.start(
                ClusterSettings.builder().nodes(3).shareVersion(3).build())) {
            test.accept(new ThreeBrokers(kafka.bootstrapServers(), services -> {
                services.forEach(service -> service.proxy.advertised().get(2).freeze());
                moveLeaders(kafka, 2, 0);
            }));
        }
    }

    /** The frozen node stays in the metadata, as a broker does whose heartbeats still reach the controller. */
    private static void moveLeaders(ReferenceCluster kafka, int from, int to) {
        Map<String, Object> config = Map.of("bootstrap.servers", kafka.bootstrapServers());
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.listTopics().values().stream()
                    .flatMap(List::stream)
                    .filter(info -> info.leader().id() == from)
                    .forEach(info -> kafka.moveLeader(new TopicPartition(info.topic(), info.partition()), to));
        }
    }
}
