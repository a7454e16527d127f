package io.github.kafkatxn.contract.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ReferenceCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.awaitility.core.ConditionFactory;

/** Reads the state of a cluster with Kafka's own clients and all permissions. Each wait has a time limit. */
public final class ClusterProbe implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final Map<String, Object> config;
    private final Admin admin;
    private final short replicas;

    public ClusterProbe(KafkaTarget target) {
        this.config = helperConfig(target.adminConfig());
        this.admin = Admin.create(config);
        this.replicas = target.replicas();
    }

    /**
     * {@return the configuration for a client that only prepares or checks a test, as a new map} It repeats a request
     * sooner than by default, and spends no CPU time on JMX and telemetry.
     */
    public static Map<String, Object> helperConfig(Map<String, Object> connection) {
        Map<String, Object> config = new HashMap<>(connection);
        config.put("retry.backoff.ms", 20);
        config.put("metric.reporters", "");
        config.put("enable.metrics.push", false);
        return config;
    }

    public Admin admin() {
        return admin;
    }

    /** Creates a topic with {@link KafkaTarget#replicas}, waits until it is available, and returns its name. */
    public String createTopic(String topic, int partitions) {
        return createTopic(topic, partitions, Map.of());
    }

    public String createTopic(String topic, int partitions, Map<String, String> configs) {
        return createTopic(new NewTopic(topic, partitions, replicas).configs(configs));
    }

    public String createTopic(String topic, int partitions, int replicas) {
        return createTopic(new NewTopic(topic, partitions, (short) replicas));
    }

    private String createTopic(NewTopic topic) {
        eventually("topic " + topic.name()).until(() -> create(topic));
        awaitLeaders(topic.name(), topic.numPartitions());
        return topic.name();
    }

    /** Waits until each partition has a leader that answers. The controller confirms new partitions before that. */
    public void awaitLeaders(String topic, int partitions) {
        eventually("the leaders of " + topic)
                .ignoreExceptionsMatching(e -> e.getCause() instanceof UnknownTopicOrPartitionException)
                .until(() -> admin.listOffsets(latest(partitions(topic, partitions)))
                                .all()
                                .get()
                                .size()
                        == partitions);
    }

    /** {@return false if no broker is available yet, for example immediately after a pause} */
    private boolean create(NewTopic topic) throws InterruptedException, ExecutionException {
        try {
            admin.createTopics(List.of(topic)).all().get();
            return true;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof InvalidReplicationFactorException) {
                return false;
            }
            throw e;
        }
    }

    /** Deletes a topic and waits until the brokers no longer list it. */
    public void deleteTopic(String topic) {
        get(admin.deleteTopics(List.of(topic)).all());
        eventually("deletion of " + topic)
                .until(() -> !get(admin.listTopics().names()).contains(topic));
    }

    /** Waits until no open transaction has records in a topic. */
    public void awaitNoOpenTransaction(String topic) {
        eventually("the end of the open transactions on " + topic).until(() -> !hasOpenTransaction(topic));
    }

    /** {@return whether the last stable offset of a topic is before its high watermark} */
    public boolean hasOpenTransaction(String topic) {
        List<TopicPartition> partitions = partitions(topic);
        return !ends(partitions, IsolationLevel.READ_COMMITTED)
                .equals(ends(partitions, IsolationLevel.READ_UNCOMMITTED));
    }

    /** {@return the sum of the high watermarks, which include aborted records and transaction markers} */
    public long logEnd(String topic) {
        return ends(partitions(topic), IsolationLevel.READ_UNCOMMITTED).values().stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    /** {@return the values of {@link #committedRecords}} */
    public List<String> committedValues(String topic) {
        return committedRecords(topic).stream().map(ConsumerRecord::value).toList();
    }

    /**
     * Waits until no transaction is open, and reads a topic with isolation level read_committed.
     *
     * @return all records, ordered by partition and offset
     */
    @SuppressWarnings("MixedMutabilityReturnType") // Callers only read the result.
    public List<ConsumerRecord<String, String>> committedRecords(String topic) {
        if (logEnd(topic) == 0) {
            return List.of();
        }
        awaitNoOpenTransaction(topic);
        Map<String, Object> reader = new HashMap<>(config);
        reader.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
        reader.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 20);
        reader.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
        List<TopicPartition> partitions = partitions(topic);
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(reader, new StringDeserializer(), new StringDeserializer())) {
            for (TopicPartition partition : partitions) {
                consumer.assign(List.of(partition));
                consumer.seekToBeginning(List.of(partition));
                long end = consumer.endOffsets(List.of(partition))
                        .values()
                        .iterator()
                        .next();
                long start = System.nanoTime();
                while (consumer.position(partition) < end) {
                    assertThat(System.nanoTime() - start)
                            .as("time to read %s", partition)
                            .isLessThan(LIMIT.toNanos());
                    consumer.poll(Duration.ofMillis(100)).forEach(records::add);
                }
            }
        }
        return records;
    }

    /** {@return the offset after the transactions that have ended} Does not wait for an open transaction. */
    public OptionalLong committedOffset(String group, TopicPartition partition) {
        Map<TopicPartition, OffsetAndMetadata> offsets = stableOffsets(group, partition);
        if (!offsets.containsKey(partition)) {
            offsets = committedOffsets(admin, group);
        }
        OffsetAndMetadata offset = offsets.get(partition);
        return offset == null ? OptionalLong.empty() : OptionalLong.of(offset.offset());
    }

    /** {@return the offsets of a group after the transactions that have ended} */
    public static Map<TopicPartition, OffsetAndMetadata> committedOffsets(Admin admin, String group) {
        awaitMarkers(admin);
        return get(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
    }

    /** {@return an empty map if a transaction contains an offset of the partition} */
    private Map<TopicPartition, OffsetAndMetadata> stableOffsets(String group, TopicPartition partition) {
        var request = Map.of(group, new ListConsumerGroupOffsetsSpec().topicPartitions(List.of(partition)));
        var stable = new ListConsumerGroupOffsetsOptions().requireStable(true);
        return get(admin.listConsumerGroupOffsets(request, stable).partitionsToOffsetAndMetadata(group));
    }

    /** Waits until no transaction contains an offset of the partition, and returns the committed offset or 0. */
    public long stableOffset(String group, TopicPartition partition) {
        OffsetAndMetadata offset = eventually("a stable offset of " + partition)
                .until(() -> stableOffsets(group, partition), offsets -> offsets.containsKey(partition))
                .get(partition);
        return offset == null ? 0 : offset.offset();
    }

    /**
     * Waits until the coordinator has written the markers of an ended transaction. Until then, it answers the next
     * transaction with CONCURRENT_TRANSACTIONS.
     */
    public static void awaitMarkers(Admin admin, String transactionalId) {
        eventually("the markers of " + transactionalId)
                .until(
                        () -> get(admin.describeTransactions(List.of(transactionalId))
                                        .description(transactionalId))
                                .state(),
                        state -> state != TransactionState.PREPARE_COMMIT && state != TransactionState.PREPARE_ABORT);
    }

    /** Waits for the markers of all transactions that have ended. A commit returns before its effects are visible. */
    public static void awaitMarkers(Admin admin) {
        endedTransactions(admin).forEach(transactionalId -> awaitMarkers(admin, transactionalId));
    }

    private static Set<String> endedTransactions(Admin admin) {
        var ended = new ListTransactionsOptions()
                .filterStates(Set.of(TransactionState.PREPARE_COMMIT, TransactionState.PREPARE_ABORT));
        return get(admin.listTransactions(ended).all()).stream()
                .map(TransactionListing::transactionalId)
                .collect(Collectors.toSet());
    }

    /** Waits until a group has committed this offset. The coordinator does that after the end of the transaction. */
    public void awaitCommittedOffset(String group, TopicPartition partition, long offset) {
        eventually("the committed offset " + offset)
                .untilAsserted(
                        () -> assertThat(committedOffset(group, partition)).hasValue(offset));
    }

    /** {@return the number of members of a group, 0 if the group does not exist} */
    public int members(String group) {
        try {
            return describe(group).members().size();
        } catch (AssertionError e) {
            if (e.getCause() instanceof ExecutionException failure
                    && failure.getCause() instanceof GroupIdNotFoundException) {
                return 0;
            }
            throw e;
        }
    }

    public ConsumerGroupDescription describe(String group) {
        return Optional.ofNullable(
                        get(admin.describeConsumerGroups(List.of(group)).all()).get(group))
                .orElseThrow();
    }

    /** {@return the difference between the last stable offsets of a topic and the committed offsets of a group} */
    public long lag(String group, String topic) {
        Map<TopicPartition, OffsetAndMetadata> offsets = committedOffsets(admin, group);
        long lag = 0;
        for (Map.Entry<TopicPartition, Long> end :
                ends(partitions(topic), IsolationLevel.READ_COMMITTED).entrySet()) {
            OffsetAndMetadata offset = offsets.get(end.getKey());
            lag += end.getValue() - (offset == null ? 0 : offset.offset());
        }
        return lag;
    }

    /** Sets dynamic configs of a topic or a group, and waits until a broker reports them. */
    public void configure(ConfigResource.Type type, String name, Map<String, String> configs) {
        List<AlterConfigOp> changes = configs.entrySet().stream()
                .map(config -> new AlterConfigOp(
                        new ConfigEntry(config.getKey(), config.getValue()), AlterConfigOp.OpType.SET))
                .toList();
        ConfigResource resource = new ConfigResource(type, name);
        get(admin.incrementalAlterConfigs(Map.of(resource, changes)).all());
        eventually("the configs of " + name).untilAsserted(() -> {
            var reported = Objects.requireNonNull(
                    get(admin.describeConfigs(List.of(resource)).all()).get(resource));
            configs.forEach(
                    (key, value) -> assertThat(reported.get(key).value()).isEqualTo(value));
        });
    }

    /**
     * Commits offset 0 for a group without members. Otherwise a new processor first commits its start offsets, usually
     * without records, and that transaction uses up a fault on TxnOffsetCommit or EndTxn.
     */
    public static void commitStart(Admin admin, String group, String topic, int partitions) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (int partition = 0; partition < partitions; partition++) {
            offsets.put(new TopicPartition(topic, partition), new OffsetAndMetadata(0));
        }
        // The coordinator may learn of a new topic later than its leaders.
        eventually("the start offsets of " + group)
                .untilAsserted(() ->
                        get(admin.alterConsumerGroupOffsets(group, offsets).all()));
    }

    /** As {@link #commitStart(Admin, String, String, int)}, for a test without an admin client. */
    public static void commitStart(ReferenceCluster cluster, String group, String topic, int partitions) {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
            commitStart(admin, group, topic, partitions);
        }
    }

    /** Waits at most 60 seconds for the result of an admin request. */
    public static <T> T get(KafkaFuture<T> future) {
        try {
            return future.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while waiting for a broker", e);
        } catch (ExecutionException | TimeoutException e) {
            throw new AssertionError("the admin request failed", e);
        }
    }

    /** Begins to wait for a condition, at most 60 seconds. If it fails, the message contains the description. */
    public static ConditionFactory eventually(String description) {
        return await(description)
                .pollDelay(Duration.ZERO)
                // Most conditions send requests, so a long wait checks less often.
                .pollInterval((count, previous) -> Duration.ofMillis(Math.min(100, 10 + 5L * count)))
                .atMost(LIMIT);
    }

    @Override
    public void close() {
        admin.close(Duration.ofSeconds(5));
    }

    private Map<TopicPartition, Long> ends(List<TopicPartition> partitions, IsolationLevel isolation) {
        Map<TopicPartition, Long> ends = new HashMap<>();
        get(admin.listOffsets(latest(partitions), new ListOffsetsOptions(isolation))
                        .all())
                .forEach((partition, info) -> ends.put(partition, info.offset()));
        return ends;
    }

    private static Map<TopicPartition, OffsetSpec> latest(List<TopicPartition> partitions) {
        Map<TopicPartition, OffsetSpec> specs = new HashMap<>();
        partitions.forEach(partition -> specs.put(partition, OffsetSpec.latest()));
        return specs;
    }

    private List<TopicPartition> partitions(String topic) {
        int count = get(admin.describeTopics(List.of(topic)).allTopicNames())
                .values()
                .iterator()
                .next()
                .partitions()
                .size();
        return partitions(topic, count);
    }

    private static List<TopicPartition> partitions(String topic, int count) {
        List<TopicPartition> partitions = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            partitions.add(new TopicPartition(topic, i));
        }
        return partitions;
    }
}
