package io.github.kafkatxn.bench;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.apache.ApacheKafkaSettings;
import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;

/** The broker of a benchmark, with its topics. */
final class Broker implements AutoCloseable {
    /** The first byte of a record that {@link #rejectingSerde} cannot deserialize. */
    private static final byte BAD = 'B';

    private final String bootstrapServers;
    private final String distantServers;
    private final Map<String, Object> connection;
    private final Runnable stop;
    private final Admin admin;
    private final AtomicInteger names = new AtomicInteger();
    private final Map<String, List<TopicPartition>> partitions = new ConcurrentHashMap<>();

    private Broker(Map<String, Object> connection, Map<String, Object> distantConnection, Runnable stop) {
        this.bootstrapServers = String.valueOf(connection.get("bootstrap.servers"));
        this.distantServers = String.valueOf(distantConnection.get("bootstrap.servers"));
        this.connection = connection;
        this.stop = stop;
        this.admin = Admin.create(connection);
    }

    /** {@return the settings of Apache Kafka that all benchmarks start from} */
    static ApacheKafkaSettings.Builder settings() {
        return ApacheKafka.builder().heapMiB(1024).brokerProperty("log.segment.delete.delay.ms", "1000");
    }

    /** Starts Apache Kafka in another process. */
    static Broker ofApacheKafka() {
        return of(settings().start());
    }

    /** Takes over a running cluster, and closes it at the end. */
    static Broker of(ApacheKafka kafka) {
        return new Broker(kafka.adminConfig(), kafka.adminConfig(), kafka::close);
    }

    /** Starts Apache Kafka with a relay that adds this round trip for the copies of a distant {@link Shape}. */
    static Broker withRoundTrip(ApacheKafkaSettings.Builder settings, Duration roundTrip) {
        ApacheKafka kafka = settings.relayed().start();
        kafka.relay().roundTrip(roundTrip);
        return new Broker(kafka.adminConfig(), kafka.relayedConfig(), kafka::close);
    }

    /** Starts the reference cluster in this process. It supports share acknowledgements in transactions. */
    static Broker ofReferenceCluster() {
        ReferenceCluster cluster = ReferenceCluster.start(
                ClusterSettings.builder().nodes(1).shareVersion(3).build());
        Map<String, Object> connection = Map.of("bootstrap.servers", cluster.bootstrapServers());
        return new Broker(connection, connection, cluster::close);
    }

    String bootstrapServers() {
        return bootstrapServers;
    }

    /**
     * {@return the address for a copy of this shape} The clients that write its input or measure it are never distant.
     */
    String bootstrapServers(Shape shape) {
        return shape.distant() ? distantServers : bootstrapServers;
    }

    /** Sets a quota for all clients of a user together. */
    void limit(String user, String quota, double value) throws Exception {
        ClientQuotaEntity entity = new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, user));
        var limit = new ClientQuotaAlteration.Op(quota, value);
        admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity, List.of(limit))))
                .all()
                .get();
    }

    /** {@return the processor time of all brokers that run in other processes} */
    static Duration cpuTime() {
        return ProcessHandle.current()
                .descendants()
                .map(process -> process.info().totalCpuDuration().orElse(Duration.ZERO))
                .reduce(Duration.ZERO, Duration::plus);
    }

    /** Creates a share group that reads committed records from the beginning. */
    String newShareGroup() throws Exception {
        String group = newName("share-group");
        ConfigResource resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        List<AlterConfigOp> operations = List.of(
                new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET),
                new AlterConfigOp(
                        new ConfigEntry("share.isolation.level", "read_committed"), AlterConfigOp.OpType.SET));
        admin.incrementalAlterConfigs(Map.of(resource, operations)).all().get();
        return group;
    }

    /** Waits until a consumer group is stable, and this many members have partitions. */
    void awaitMembersWithPartitions(String group, int members) throws Exception {
        long deadline = System.nanoTime() + Duration.ofMinutes(2).toNanos();
        while (membersWithPartitions(group) < members) {
            if (System.nanoTime() > deadline) {
                throw new IllegalStateException("Fewer than " + members + " members of " + group + " have partitions");
            }
            Thread.sleep(100);
        }
    }

    private long membersWithPartitions(String group) throws Exception {
        try {
            return admin.describeConsumerGroups(List.of(group)).all().get().values().stream()
                    .filter(description -> description.groupState() == GroupState.STABLE)
                    .flatMap(description -> description.members().stream())
                    .filter(member -> !member.assignment().topicPartitions().isEmpty())
                    .count();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof GroupIdNotFoundException) {
                return 0;
            }
            throw e;
        }
    }

    String newName(String prefix) {
        return prefix + "-" + names.incrementAndGet();
    }

    String newTopic(String prefix) throws Exception {
        return newTopic(prefix, Shape.SIMPLE.outputPartitions());
    }

    /** Creates a topic with a replica on each broker, and waits until the leaders of all its partitions answer. */
    String newTopic(String prefix, int count) throws Exception {
        return create(new NewTopic(newName(prefix), count, (short) brokerIds().size()), count);
    }

    /** The same with one compacted partition. */
    String newCompactedTopic(String prefix) throws Exception {
        NewTopic topic = new NewTopic(newName(prefix), 1, (short) brokerIds().size());
        return create(topic.configs(Map.of("cleanup.policy", "compact")), 1);
    }

    /** The same with one leader for all partitions. */
    String newTopicWithOneLeader(String prefix, int count) throws Exception {
        List<Integer> replicas = brokerIds();
        Map<Integer, List<Integer>> assignment =
                IntStream.range(0, count).boxed().collect(Collectors.toMap(p -> p, p -> replicas));
        return create(new NewTopic(newName(prefix), assignment), count);
    }

    private List<Integer> brokerIds() throws Exception {
        return admin.describeCluster().nodes().get().stream().map(Node::id).toList();
    }

    private String create(NewTopic described, int count) throws Exception {
        String topic = described.name();
        admin.createTopics(List.of(described)).all().get();
        partitions.put(
                topic,
                IntStream.range(0, count)
                        .mapToObj(p -> new TopicPartition(topic, p))
                        .toList());
        // Unlike the admin client, a consumer retries while a broker does not know the topic yet.
        try (var consumer = Clients.consumer(bootstrapServers, topic, connection)) {
            consumer.endOffsets(partitions(topic));
        }
        return topic;
    }

    /** {@return the sum of the committed offsets of a consumer group} */
    long committedOffsets(String group) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> offsets = admin.listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get();
        return offsets.values().stream().mapToLong(OffsetAndMetadata::offset).sum();
    }

    /** {@return the sum of the start offsets of a share group} */
    long startOffsets(String group) throws Exception {
        return admin
                .listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
                .partitionsToOffsetInfo(group)
                .get()
                .values()
                .stream()
                .mapToLong(info -> info == null ? 0 : Math.max(0, info.startOffset()))
                .sum();
    }

    /** {@return the sum of the end offsets of a topic} Transaction markers also have offsets. */
    long endOffsets(String topic) throws Exception {
        return endOffsets(topic, IsolationLevel.READ_COMMITTED);
    }

    private long endOffsets(String topic, IsolationLevel level) throws Exception {
        Map<TopicPartition, OffsetSpec> latest =
                partitions(topic).stream().collect(Collectors.toMap(p -> p, p -> OffsetSpec.latest()));
        return admin.listOffsets(latest, new ListOffsetsOptions(level)).all().get().values().stream()
                .mapToLong(ListOffsetsResultInfo::offset)
                .sum();
    }

    /** {@return the number of records that a {@code read_committed} consumer finds} Waits for open transactions. */
    long countCommitted(String topic) throws Exception {
        Map<String, Object> properties = new HashMap<>(connection);
        properties.putAll(Map.of("group.protocol", "classic", "max.poll.records", 20_000, "receive.buffer.bytes", -1));
        long end = endOffsets(topic, IsolationLevel.READ_UNCOMMITTED);
        long deadline = System.nanoTime() + Duration.ofMinutes(2).toNanos();
        long count = 0;
        try (var consumer = Clients.consumer(bootstrapServers, topic, properties)) {
            consumer.assign(partitions(topic));
            while (partitions(topic).stream().mapToLong(consumer::position).sum() < end) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IllegalStateException("Could not read " + topic + " to its end");
                }
                count += consumer.poll(Duration.ofMillis(100)).count();
            }
        }
        return count;
    }

    void deleteTopic(String topic) throws Exception {
        admin.deleteTopics(List.of(topic)).all().get();
    }

    /** {@return the partitions of a topic that {@link #newTopic} has created} */
    List<TopicPartition> partitions(String topic) {
        return Objects.requireNonNull(partitions.get(topic), topic);
    }

    /**
     * Creates a topic with records of 100 bytes in all partitions.
     *
     * @param records the number of records
     * @param badPercent the percentage of records that {@link #rejectingSerde} cannot deserialize
     */
    String newInput(int records, int badPercent) throws Exception {
        return newInput(Shape.SIMPLE, records, badPercent);
    }

    /** The same for another shape. */
    @SuppressWarnings("FutureReturnValueIgnored") // The end offsets show whether the records were sent.
    String newInput(Shape shape, int records, int badPercent) throws Exception {
        String topic = newTopic("input", shape.inputPartitions());
        byte[] good = shape.value();
        byte[] bad = good.clone();
        bad[0] = BAD;
        // One request at a time, because the leader of a new partition can reject the first batch and accept the
        // second.
        Map<String, Object> properties = new HashMap<>(connection);
        properties.putAll(Map.of("linger.ms", 20, "batch.size", 65_536, "max.in.flight.requests.per.connection", 1));
        try (var producer = Clients.producer(bootstrapServers, properties)) {
            for (int i = 0; i < records; i++) {
                producer.send(new ProducerRecord<>(topic, shape.key(i), i % 100 < badPercent ? bad : good));
            }
        }
        if (endOffsets(topic) != records) {
            throw new IllegalStateException("Could not write " + records + " records to " + topic);
        }
        return topic;
    }

    /** Creates a topic with one partition, and writes it in transactions of this size. Each tenth one is aborted. */
    @SuppressWarnings("FutureReturnValueIgnored") // commitTransaction() throws if a record was not sent.
    String newTransactionalInput(int transactions, int recordsOfEach) throws Exception {
        String topic = newTopic("input", 1);
        Map<String, Object> properties = new HashMap<>(connection);
        properties.putAll(Map.of("transactional.id", topic, "linger.ms", 20, "retry.backoff.ms", 1));
        try (var producer = Clients.producer(bootstrapServers, properties)) {
            producer.initTransactions();
            for (int transaction = 0; transaction < transactions; transaction++) {
                producer.beginTransaction();
                for (int i = 0; i < recordsOfEach; i++) {
                    producer.send(new ProducerRecord<>(topic, Shape.SIMPLE.key(i), Shape.SIMPLE.value()));
                }
                producer.flush();
                if (transaction % 10 == 5) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
        }
        return topic;
    }

    static Serde<byte[]> rejectingSerde() {
        return Serdes.serdeFrom(new ByteArraySerializer(), (topic, value) -> {
            if (value[0] == BAD) {
                throw new SerializationException("not a record of this topic");
            }
            return value;
        });
    }

    @Override
    public void close() {
        admin.close(Duration.ofSeconds(5));
        stop.run();
    }
}
