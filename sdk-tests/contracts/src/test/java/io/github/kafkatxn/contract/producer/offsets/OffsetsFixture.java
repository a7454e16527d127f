package io.github.kafkatxn.contract.producer.offsets;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.awaitMarkers;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.fault.LoggedRequest;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;

/** A producer that sends offsets of the topics {@code in} and {@code other} on a reference cluster. */
final class OffsetsFixture implements AutoCloseable {
    static final String GROUP = "group";
    static final TopicPartition IN = new TopicPartition("in", 0);
    static final TopicPartition IN_1 = new TopicPartition("in", 1);
    static final TopicPartition OTHER = new TopicPartition("other", 0);

    private final List<TransactionListener.OffsetsPath> paths = new ArrayList<>();
    private final List<Throwable> retries = new ArrayList<>();
    private Runnable whenRetried = () -> {};
    final ReferenceCluster cluster;
    final Admin admin;
    final TransactionalProducer<String, String> producer;

    OffsetsFixture(ReferenceCluster cluster) {
        this(cluster, Duration.ofSeconds(60));
    }

    OffsetsFixture(ReferenceCluster cluster, Duration callTimeout) {
        this(cluster, callTimeout, Map.of());
    }

    OffsetsFixture(ReferenceCluster cluster, Duration callTimeout, Map<String, Object> properties) {
        this.cluster = cluster;
        this.admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()));
        createTopic("in", 2);
        createTopic("other", 1);
        createTopic("out", 1);
        committed(IN); // The first request for a group creates __consumer_offsets, which takes a moment.
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(cluster.bootstrapServers())
                .properties(properties)
                .transactionalId("id")
                .callTimeout(callTimeout)
                .listener(new TransactionListener() {
                    @Override
                    public void onOffsets(String transactionalId, OffsetsPath path) {
                        paths.add(path);
                    }

                    @Override
                    public void onRetry(String transactionalId, Operation operation, Throwable cause) {
                        retries.add(cause);
                        whenRetried.run();
                    }
                })
                .build();
        producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
        retry(producer::init).orElseThrow();
    }

    void createTopic(String name, int partitions) {
        get(admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1)))
                .all());
    }

    void deleteTopic(String name) {
        get(admin.deleteTopics(List.of(name)).all());
    }

    Uuid topicId(String name) {
        return get(admin.describeTopics(List.of(name))
                        .topicNameValues()
                        .values()
                        .iterator()
                        .next())
                .topicId();
    }

    Transaction<String, String> begin() {
        return producer.beginTransaction().orElseThrow();
    }

    static TxnResult<Map<TopicPartition, OffsetAndMetadata>> send(
            Transaction<String, String> transaction, TopicPartition... partitions) {
        return transaction.sendOffsetsToTransaction(offsets(5, partitions), group());
    }

    /** Sends offsets, and returns the error. */
    static TxnError sendExpectingError(Transaction<String, String> transaction, TopicPartition... partitions) {
        return send(transaction, partitions).error().orElseThrow();
    }

    /** Commits offsets in a transaction, and waits until the coordinator has completed it. */
    void commit(long offset, TopicPartition... partitions) {
        Transaction<String, String> transaction = begin();
        transaction
                .sendOffsetsToTransaction(offsets(offset, partitions), group())
                .orElseThrow();
        retry(transaction::commit).orElseThrow();
        awaitMarkers(admin, "id");
        for (TopicPartition partition : partitions) {
            assertThat(committed(partition)).isEqualTo(offset);
        }
    }

    /** {@return the metadata of a consumer that uses {@code assign()}} */
    @SuppressWarnings("removal") // The only way to get it without a consumer.
    static ConsumerGroupMetadata group() {
        return new ConsumerGroupMetadata(GROUP);
    }

    static Map<TopicPartition, OffsetAndMetadata> offsets(long offset, TopicPartition... partitions) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (TopicPartition partition : partitions) {
            offsets.put(partition, new OffsetAndMetadata(offset));
        }
        return offsets;
    }

    /** Checks that the transaction can only be aborted, and that the producer can then commit another transaction. */
    void assertAbortKeepsProducerUsable(Transaction<String, String> transaction) {
        assertThat(retry(transaction::commit).isSuccess()).as("commit").isFalse();
        assertThat(retry(transaction::abort).isSuccess()).as("abort").isTrue();
        createTopic("next", 1);
        commit(77, new TopicPartition("next", 0));
    }

    /** {@return the committed offset, or -1} Waits until no transaction is open on the partition. */
    long committed(TopicPartition partition) {
        OffsetAndMetadata offset = Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .until(() -> stableOffsets(partition), offsets -> offsets.containsKey(partition))
                .get(partition);
        return offset == null ? -1 : offset.offset();
    }

    /** {@return the committed offset, or an empty map if a transaction is open on the partition} */
    private Map<TopicPartition, OffsetAndMetadata> stableOffsets(TopicPartition partition) {
        return get(admin.listConsumerGroupOffsets(
                        Map.of(GROUP, new ListConsumerGroupOffsetsSpec().topicPartitions(List.of(partition))),
                        new ListConsumerGroupOffsetsOptions().requireStable(true))
                .partitionsToOffsetAndMetadata(GROUP));
    }

    List<LoggedRequest> commits() {
        return cluster.requests().on(ApiKey.TXN_OFFSET_COMMIT).list();
    }

    List<Integer> versions() {
        return commits().stream().map(request -> (int) request.version()).toList();
    }

    List<TransactionListener.OffsetsPath> paths() {
        return paths;
    }

    /** Sets an action that runs on the calling thread before each retry. */
    void whenRetried(Runnable action) {
        whenRetried = action;
    }

    List<Throwable> retries() {
        return retries;
    }

    static <T> T get(KafkaFuture<T> future) {
        return ClusterProbe.get(future);
    }

    @Override
    public void close() {
        producer.close();
        admin.close();
    }

    /** Sends offsets, runs an action between two attempts, and returns the error. */
    TxnError sendExpectingErrorDuring(
            Transaction<String, String> transaction, Runnable action, TopicPartition... partitions) {
        FaultRule busy = cluster.faults()
                .on(ApiKey.TXN_OFFSET_COMMIT)
                .topic(partitions[0].topic())
                .everyTime()
                .answerWith(Errors.CONCURRENT_TRANSACTIONS);
        CompletableFuture<Void> actionEnded = CompletableFuture.runAsync(
                () -> {
                    busy.awaitHits(2);
                    action.run();
                    busy.remove();
                },
                OWN_THREAD);
        TxnError error = sendExpectingError(transaction, partitions);
        actionEnded.join();
        return error;
    }
}
