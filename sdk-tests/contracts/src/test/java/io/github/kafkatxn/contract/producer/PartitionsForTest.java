package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.Calls.createProducer;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.failure;
import static io.github.kafkatxn.contract.support.Calls.fetchMetadata;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@link TransactionalProducer#partitionsFor}, on a cluster that does not create topics automatically. */
@Timeout(180)
@WithKafka(properties = "auto.create.topics.enable=false")
class PartitionsForTest {

    @Test
    void anyThreadCanCallItWhileATransactionIsOpen(ReferenceCluster cluster) {
        createTopic(cluster, "out", 3);
        try (TransactionalProducer<String, String> producer = ready(cluster)) {
            Transaction<String, String> transaction =
                    producer.beginTransaction().orElseThrow();

            List<PartitionInfo> partitions = CompletableFuture.supplyAsync(
                            () -> producer.partitionsFor("out"), OWN_THREAD)
                    .join()
                    .orElseThrow();

            assertThat(partitions).extracting(PartitionInfo::partition).containsExactlyInAnyOrder(0, 1, 2);
            assertCommits(transaction);
        }
    }

    @Test
    void aMissingTopicIsNamedAndTheOpenTransactionCommits(ReferenceCluster cluster) {
        createTopic(cluster, "out", 1);
        try (TransactionalProducer<String, String> producer =
                createProducer(cluster, settings -> settings.property("max.block.ms", 1_000))) {
            producer.init().orElseThrow();
            fetchMetadata(producer, "out");
            Transaction<String, String> transaction =
                    producer.beginTransaction().orElseThrow();

            TxnError error = error(producer.partitionsFor("missing"));

            assertThat(error.action()).isEqualTo(Action.RETRY_CALL);
            assertThat(error.cause()).hasRootCauseInstanceOf(UnknownTopicOrPartitionException.class);
            assertThat(error.message()).contains("Create the topic missing");
            assertCommits(transaction);

            createTopic(cluster, "missing", 2);
            assertThat(retry(() -> producer.partitionsFor("missing")).orElseThrow())
                    .hasSize(2);
        }
    }

    @Test
    @WithKafka(properties = "auto.create.topics.enable=true")
    void aClusterThatCreatesTopicsAutomaticallyCreatesThisOne(ReferenceCluster cluster) {
        try (TransactionalProducer<String, String> producer = ready(cluster)) {
            assertThat(producer.partitionsFor("new").orElseThrow()).hasSize(1);
        }
    }

    @Test
    void anInvalidTopicNameStops(ReferenceCluster cluster) {
        try (TransactionalProducer<String, String> producer = ready(cluster)) {
            assertThat(error(producer.partitionsFor("not a topic")).action()).isEqualTo(Action.STOP);
        }
    }

    /** The callback runs on the thread that fetches the metadata, so the call would wait for itself. */
    @Test
    void aSendCallbackCannotCallIt(ReferenceCluster cluster) {
        createTopic(cluster, "out", 1);
        try (TransactionalProducer<String, String> producer = ready(cluster)) {
            Transaction<String, String> transaction =
                    producer.beginTransaction().orElseThrow();
            CompletableFuture<TxnResult<List<PartitionInfo>>> answer = new CompletableFuture<>();
            Future<RecordMetadata> sent = transaction.send(
                    new ProducerRecord<>("out", "a"),
                    (metadata, exception) -> answer.complete(producer.partitionsFor("missing")));

            assertThat(failure(sent)).isEmpty();
            transaction.commit().orElseThrow();
            assertThat(error(answer.join()).message()).contains("send callback");
        }
    }

    @Test
    void itIsRejectedBeforeInitAndAfterClose(ReferenceCluster cluster) {
        TransactionalProducer<String, String> producer = create(cluster);
        assertThat(error(producer.partitionsFor("out")).message()).contains("init()");
        producer.init().orElseThrow();
        producer.close();
        assertThat(error(producer.partitionsFor("out")).action()).isEqualTo(Action.RECREATE);
    }

    private static void assertCommits(Transaction<String, String> transaction) {
        assertThat(failure(transaction.send(new ProducerRecord<>("out", "a")))).isEmpty();
        assertThat(transaction.commit().isSuccess()).isTrue();
    }

    private static TransactionalProducer<String, String> ready(ReferenceCluster cluster) {
        TransactionalProducer<String, String> producer = create(cluster);
        producer.init().orElseThrow();
        return producer;
    }

    private static TransactionalProducer<String, String> create(ReferenceCluster cluster) {
        return createProducer(cluster, settings -> settings.property("max.block.ms", 30_000));
    }

    private static void createTopic(ReferenceCluster cluster, String name, int partitions) {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
            ClusterProbe.get(admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1)))
                    .all());
        }
    }
}
