package io.github.kafkatxn.bench;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** The broker of a benchmark, with its topics. */
final class Broker implements AutoCloseable {
    /** The first byte of a record that {@link ProcessorCopy} cannot deserialize. */
    static final byte BAD = 'B';

    private static final int PARTITIONS = 4;
    private static final int KEYS = 997;

    private final String bootstrapServers;
    private final Runnable stop;
    private final Admin admin;
    private final AtomicInteger names = new AtomicInteger();

    private Broker(String bootstrapServers, Runnable stop) {
        this.bootstrapServers = bootstrapServers;
        this.stop = stop;
        this.admin = Admin.create(Map.of("bootstrap.servers", bootstrapServers));
    }

    /** Starts Apache Kafka in another process. */
    static Broker ofApacheKafka() {
        ApacheKafka kafka = ApacheKafka.builder()
                .heapMiB(1024)
                .brokerProperty("log.segment.delete.delay.ms", "1000")
                .start();
        return new Broker(kafka.bootstrapServers(), kafka::close);
    }

    /** Starts the reference cluster in this process. It supports share acknowledgements in transactions. */
    static Broker ofReferenceCluster() {
        ReferenceCluster cluster = ReferenceCluster.start(
                ClusterSettings.builder().nodes(1).shareVersion(3).build());
        return new Broker(cluster.bootstrapServers(), cluster::close);
    }

    String bootstrapServers() {
        return bootstrapServers;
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

    String newName(String prefix) {
        return prefix + "-" + names.incrementAndGet();
    }

    String newTopic(String prefix) throws Exception {
        String topic = newName(prefix);
        admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) 1)))
                .all()
                .get();
        return topic;
    }

    /** {@return the sum of the committed offsets of a consumer group} */
    long committedOffsets(String group) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> offsets = admin.listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get();
        return offsets.values().stream().mapToLong(OffsetAndMetadata::offset).sum();
    }

    /** {@return the sum of the end offsets of a topic} Transaction markers also have offsets. */
    long endOffsets(String topic) throws Exception {
        Map<TopicPartition, OffsetSpec> latest =
                partitions(topic).stream().collect(Collectors.toMap(p -> p, p -> OffsetSpec.latest()));
        ListOffsetsOptions committed = new ListOffsetsOptions(IsolationLevel.READ_COMMITTED);
        return admin.listOffsets(latest, committed).all().get().values().stream()
                .mapToLong(ListOffsetsResultInfo::offset)
                .sum();
    }

    void deleteTopic(String topic) throws Exception {
        admin.deleteTopics(List.of(topic)).all().get();
    }

    /** {@return the partitions of a topic that {@link #newTopic} has created} */
    static List<TopicPartition> partitions(String topic) {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList();
    }

    /**
     * Creates a topic with records of 100 bytes in all partitions.
     *
     * @param records the number of records
     * @param badPercent the percentage of records that {@link ProcessorCopy#withDeadLetters} cannot deserialize
     */
    @SuppressWarnings("FutureReturnValueIgnored") // The end offsets show whether the records were sent.
    String newInput(int records, int badPercent) throws Exception {
        String topic = newTopic("input");
        byte[] good = "x".repeat(100).getBytes(StandardCharsets.UTF_8);
        byte[] bad = good.clone();
        bad[0] = BAD;
        // One request at a time, because the leader of a new partition can reject the first batch and accept the
        // second.
        Map<String, Object> properties =
                Map.of("linger.ms", 20, "batch.size", 65_536, "max.in.flight.requests.per.connection", 1);
        try (var producer = Clients.producer(bootstrapServers, properties)) {
            for (int i = 0; i < records; i++) {
                producer.send(new ProducerRecord<>(topic, key(i), i % 100 < badPercent ? bad : good));
            }
        }
        if (endOffsets(topic) != records) {
            throw new IllegalStateException("Could not write " + records + " records to " + topic);
        }
        return topic;
    }

    /** {@return one of 997 keys} */
    static byte[] key(long number) {
        return ("key-" + number % KEYS).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void close() {
        admin.close(Duration.ofSeconds(5));
        stop.run();
    }
}
