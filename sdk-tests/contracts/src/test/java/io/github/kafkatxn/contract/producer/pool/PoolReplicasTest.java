package io.github.kafkatxn.contract.producer.pool;

import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.result.BatchResult;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * With one replica, a batch waits for its broker, because the marker of an abort could be skipped (KAFKA-20734). With
 * three, the transactions stay short, so that consumers do not wait long after a crash.
 */
@OnCluster(REFERENCE)
class PoolReplicasTest extends ProducerFixture {

    @ParameterizedTest
    @CsvSource({"1, , 40000", "3, , 10000", "1, 10000, 10000"})
    void theTransactionTimeoutDependsOnTheReplicasUnlessItIsSet(int replicas, Integer given, long used) {
        String out = probe().createTopic(unique("out"), 1, replicas);
        ProcessorEvents events = new ProcessorEvents();
        ProducerSettings.Builder settings = settings().listener(events);
        if (given != null) {
            settings.property("transaction.timeout.ms", given);
        }

        commitTwoBatches(settings, out);

        assertThat(get(probe().admin()
                                .describeTransactions(events.transactionalIds())
                                .all())
                        .values())
                .extracting(TransactionDescription::transactionTimeoutMs)
                .containsExactly(used);
        assertThat(probe().committedValues(out)).containsExactly("a", "b");
    }

    @Test
    @WithKafka(properties = "transaction.max.timeout.ms=15000")
    void brokersThatRefuseTheLongTimeoutGetTheShortOne(ReferenceCluster limited) {
        limited.createTopics("out:1");

        commitTwoBatches(
                ProducerSettings.builder()
                        .bootstrapServers(limited.bootstrapServers())
                        .transactionalId("pool"),
                "out");

        assertThat(limited.records("out")).extracting(TopicRecord::value).containsExactly("a", "b");
    }

    private static void commitTwoBatches(ProducerSettings.Builder settings, String topic) {
        try (TransactionPool<String, String> pool =
                TransactionPool.start(settings.build(), 1, StringSerializer::new, StringSerializer::new)) {
            for (String value : List.of("a", "b")) {
                assertThat(pool.run(Duration.ofMinutes(1), batch -> batch.send(new ProducerRecord<>(topic, value))))
                        .isInstanceOf(BatchResult.Committed.class);
            }
        }
    }
}
