package io.github.kafkatxn.contract.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.fault.RequestQuery;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.time.Duration;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Slow responses look like holds, so a producer tries its waits, and then wakes its coordinator. */
class WakeUpsTest {
    @AutoClose
    private final ReferenceCluster kafka =
            ReferenceCluster.start(ClusterSettings.builder().nodes(1).build());

    @AutoClose
    private final TransactionalProducer<String, String> producer = TransactionalProducer.create(
            ProducerSettings.builder()
                    .bootstrapServers(kafka.bootstrapServers())
                    .transactionalId("spaced")
                    .build(),
            StringSerializer::new,
            StringSerializer::new);

    private int committed;

    @Test
    void faultsAndQueriesIgnoreAWakeUpButNotAnotherRequestForMetadata() {
        kafka.createTopics("out:1", "other:1");
        producer.init().orElseThrow();
        commit("out");
        kafka.faults().on(ApiKey.PRODUCE).everyTime().delayAnswer(Duration.ofMillis(60));
        FaultRule fault = kafka.faults().on(ApiKey.METADATA).answerWith(Errors.LEADER_NOT_AVAILABLE);
        kafka.requests().clear();
        RequestQuery metadata = kafka.requests().on(ApiKey.METADATA).clientId("producer-spaced");

        while (wakeUps() == 0) {
            assertThat(committed).as("transactions without a wake-up").isLessThan(300);
            commit("out");
        }
        commit("out");

        assertThat(kafka.records("out")).hasSize(committed);
        assertThat(fault.hits()).isZero();
        assertThat(metadata.list()).isEmpty();
        commit("other");
        assertThat(fault.hits()).isOne();
        assertThat(metadata.list()).isNotEmpty();
    }

    private void commit(String topic) {
        var transaction = producer.beginTransaction().orElseThrow();
        var _ = transaction.send(new ProducerRecord<>(topic, "value"));
        transaction.commit().orElseThrow();
        committed++;
    }

    private long wakeUps() {
        return kafka.requests().list().stream()
                .filter(logged -> logged.request() instanceof MetadataRequestData request
                        && request.includeTopicAuthorizedOperations())
                .count();
    }
}
