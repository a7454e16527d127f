package io.github.kafkatxn.contract.producer.acknowledgements;

import static io.github.kafkatxn.contract.support.Calls.fetchMetadata;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.awaitMarkers;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ManualClock;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.ShareRecord;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.fault.LoggedRequest;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.Awaitility;

/**
 * A reference cluster of three nodes with KIP-1289, and a producer. Each of the three partitions of the topic
 * {@code in} has another leader. The topic {@code out} has one partition. The tests advance the clock of the nodes.
 */
final class ShareCluster implements AutoCloseable {
    static final String GROUP = "workers";
    static final String ID = "copier";
    static final TopicPartition IN = new TopicPartition("in", 0);
    static final TopicPartition IN_1 = new TopicPartition("in", 1);
    static final TopicPartition IN_2 = new TopicPartition("in", 2);
    static final TopicPartition OUT = new TopicPartition("out", 0);

    private final List<Throwable> retries = new ArrayList<>();
    private Runnable whenRetried = () -> {};
    private final List<Integer> acknowledgedRecords = new ArrayList<>();
    private final Map<String, Object> security;
    private final Map<String, Object> producerProperties;
    final ManualClock clock;
    final ReferenceCluster cluster;
    final Admin admin;
    final TransactionalProducer<String, String> producer;

    ShareCluster() {
        this(Duration.ofSeconds(60));
    }

    ShareCluster(Duration callTimeout) {
        this(3, 2, callTimeout);
    }

    ShareCluster(int shareVersion, int transactionVersion, Duration callTimeout) {
        this(settings(shareVersion).transactionVersion(transactionVersion), Map.of(), callTimeout, Map.of());
    }

    ShareCluster(Map<String, Object> producerProperties) {
        this(settings(3), Map.of(), Duration.ofSeconds(60), producerProperties);
    }

    private ShareCluster(
            ClusterSettings.Builder nodes,
            Map<String, Object> security,
            Duration callTimeout,
            Map<String, Object> producerProperties) {
        this.producerProperties = producerProperties;
        this.security = security;
        clock = new ManualClock();
        cluster = ReferenceCluster.start(nodes.clock(clock).build());
        admin = Admin.create(clientProperties());
        get(admin.createTopics(List.of(new NewTopic("in", 3, (short) 3), new NewTopic("out", 1, (short) 3)))
                .all());
        for (int partition = 0; partition < 3; partition++) {
            cluster.moveLeader(new TopicPartition("in", partition), partition);
        }
        producer = producer(callTimeout);
    }

    /** {@return a fixture whose brokers require SASL authentication} */
    static ShareCluster withSasl() {
        return new ShareCluster(
                settings(3).superUser("admin", "secret"),
                Map.of(
                        "security.protocol",
                        "SASL_PLAINTEXT",
                        "sasl.mechanism",
                        "PLAIN",
                        "sasl.jaas.config",
                        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"admin\""
                                + " password=\"secret\";"),
                Duration.ofSeconds(60),
                Map.of());
    }

    private static ClusterSettings.Builder settings(int shareVersion) {
        return ClusterSettings.builder().nodes(3).shareVersion(shareVersion);
    }

    Map<String, Object> clientProperties() {
        Map<String, Object> config = new HashMap<>(security);
        config.put("bootstrap.servers", cluster.bootstrapServers());
        return config;
    }

    TransactionalProducer<String, String> producer(Duration callTimeout) {
        ProducerSettings settings = ProducerSettings.builder()
                .properties(clientProperties())
                .transactionalId(ID)
                .callTimeout(callTimeout)
                .property("request.timeout.ms", 25_000)
                .properties(producerProperties)
                .listener(new TransactionListener() {
                    @Override
                    public void onShareAcknowledgements(String transactionalId, int records) {
                        acknowledgedRecords.add(records);
                    }

                    @Override
                    public void onRetry(String transactionalId, Operation operation, Throwable cause) {
                        retries.add(cause);
                        whenRetried.run();
                    }
                })
                .build();
        TransactionalProducer<String, String> created =
                TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
        retry(created::init).orElseThrow();
        fetchMetadata(created, IN.topic());
        fetchMetadata(created, OUT.topic());
        return created;
    }

    /** Sets an action that runs on the calling thread before each retry. */
    void whenRetried(Runnable action) {
        whenRetried = action;
    }

    /** {@return a new member of the group, which reads all partitions of {@code in} from the beginning} */
    GroupMember member(String group) {
        configure(
                group,
                Map.of(
                        "share.auto.offset.reset",
                        "earliest",
                        "share.isolation.level",
                        "read_uncommitted",
                        "share.session.timeout.ms",
                        "600000",
                        "share.record.lock.duration.ms",
                        "30000"));
        Map<String, Object> properties = new HashMap<>(clientProperties());
        properties.put("group.id", group);
        TransactionalShareConsumer<String, String> consumer = retry(() -> TransactionalShareConsumer.createStrict(
                        properties, new StringDeserializer(), new StringDeserializer()))
                .orElseThrow();
        consumer.subscribe(List.of("in"));
        return new GroupMember(consumer);
    }

    private void configure(String group, Map<String, String> settings) {
        List<AlterConfigOp> operations = settings.entrySet().stream()
                .map(each ->
                        new AlterConfigOp(new ConfigEntry(each.getKey(), each.getValue()), AlterConfigOp.OpType.SET))
                .toList();
        get(admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), operations))
                .all());
    }

    /** Commits records with the values {@code in-0/0}, {@code in-0/1} and so on. A transaction marker follows them. */
    void produce(TopicPartition partition, int count) {
        Transaction<String, String> transaction = begin();
        for (int i = 0; i < count; i++) {
            send(transaction, partition, partition + "/" + i);
        }
        transaction.commit().orElseThrow();
        awaitMarkers(admin, ID);
    }

    Transaction<String, String> begin() {
        awaitMarkers(admin, ID);
        return producer.beginTransaction().orElseThrow();
    }

    /** Begins a transaction and sends a copy of each record to {@code out}. */
    Transaction<String, String> beginWithOutputsOf(GroupMember.Batch batch) {
        Transaction<String, String> transaction = begin();
        batch.records().forEach(record -> send(transaction, OUT, record.value()));
        return transaction;
    }

    static void send(Transaction<String, String> transaction, TopicPartition to, String value) {
        // The commit fails if the record was not sent.
        var _ = transaction.send(new ProducerRecord<>(to.topic(), to.partition(), null, value));
    }

    /** {@return the committed values of {@code out}} */
    List<String> outputs() {
        awaitMarkers(admin, ID);
        return cluster.records(OUT.topic()).stream().map(TopicRecord::value).toList();
    }

    /** {@return the states of the records of a partition} Waits until no record is in a transaction. */
    List<ShareRecord.State> statesAfterTransaction(String group, TopicPartition partition) {
        return Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .until(() -> states(group, partition), states -> !states.contains(ShareRecord.State.TX_PENDING));
    }

    List<ShareRecord.State> states(String group, TopicPartition partition) {
        return cluster.shareRecords(group, partition).stream()
                .map(ShareRecord::state)
                .toList();
    }

    /**
     * Advances the clock and waits until the acquisition locks of a partition have expired. Holds all ShareFetch
     * requests to the leader, because they would acquire the records again.
     *
     * @return the rule that holds the requests. Release it before you close the member, because its {@code close()}
     *     waits for the answers.
     */
    FaultRule expireLocks(GroupMember member, TopicPartition partition, Duration step) {
        FaultRule held = cluster.faults()
                .on(ApiKey.SHARE_FETCH)
                .node(partition.partition())
                .everyTime()
                .hold();
        while (held.hits() == 0) {
            assertThat(member.poll(Duration.ofMillis(100))).isEmpty();
        }
        clock.advance(step);
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .until(() -> !states(GROUP, partition).contains(ShareRecord.State.ACQUIRED));
        return held;
    }

    Fault fault() {
        return cluster.faults().on(ApiKey.TXN_SHARE_ACKNOWLEDGE);
    }

    List<LoggedRequest> requests() {
        return cluster.requests().on(ApiKey.TXN_SHARE_ACKNOWLEDGE).list();
    }

    List<Throwable> retries() {
        return retries;
    }

    List<Integer> acknowledgedRecords() {
        return acknowledgedRecords;
    }

    /** Checks that the transaction can only be aborted, and that the producer can then commit another transaction. */
    void assertAbortKeepsProducerUsable(Transaction<String, String> transaction) {
        assertThat(transaction.commit().isSuccess()).as("commit").isFalse();
        assertThat(transaction.abort().isSuccess()).as("abort").isTrue();
        Transaction<String, String> next = begin();
        send(next, OUT, "next");
        next.commit().orElseThrow();
        assertThat(outputs()).containsExactly("next");
    }

    static <T> T get(KafkaFuture<T> future) {
        return ClusterProbe.get(future);
    }

    @Override
    public void close() {
        producer.close();
        admin.close();
        cluster.close();
    }
}
