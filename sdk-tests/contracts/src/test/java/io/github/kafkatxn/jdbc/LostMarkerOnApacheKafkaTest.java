package io.github.kafkatxn.jdbc;

import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.contract.support.ApacheKafkaTarget;
import io.github.kafkatxn.contract.support.OnCluster;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;

/** The only replica stops normally before a transaction ends. These tests need a broker that has KAFKA-20734. */
@OnCluster(OWN)
@Tag("nightly")
class LostMarkerOnApacheKafkaTest extends LostMarkerContract {
    private final ApacheKafka kafka = ApacheKafka.builder()
            .brokers(2)
            .quickStart()
            .brokerProperty("transaction.state.log.replication.factor", "2")
            .brokerProperty("transaction.state.log.min.isr", "1")
            .start();

    @AutoClose
    final ApacheKafkaTarget target = new ApacheKafkaTarget(kafka, 2, null);

    @Override
    int healthyBroker() {
        return kafka.brokerIds().get(0);
    }

    @Override
    int failingBroker() {
        return kafka.brokerIds().get(1);
    }

    @Override
    void beginLosingMarkers(TopicPartition partition) {
        kafka.stop(failingBroker());
    }

    @Override
    void endLosingMarkers() {
        kafka.restart(failingBroker());
    }
}
