package io.github.kafkatxn.bank;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.deadletter.DeadLetters;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** One cluster of the bank, with the tools of an operator. Each topic starts with one partition. */
final class Site implements AutoCloseable {
    private static final List<String> TOPICS = List.of("transfers", "receipts", "transfers-dead", "retries");

    final ReferenceCluster kafka =
            ReferenceCluster.start(ClusterSettings.builder().nodes(1).build());
    final String servers = kafka.bootstrapServers();
    final Admin admin = Admin.create(Map.of("bootstrap.servers", servers));

    Site() {
        createTopics();
    }

    private void createTopics() {
        TOPICS.forEach(topic -> kafka.createTopics(topic + ":1"));
    }

    void recreateTopics() throws Exception {
        admin.deleteTopics(TOPICS).all().get();
        createTopics();
    }

    void growTransfers(int partitions) throws Exception {
        admin.createPartitions(Map.of("transfers", NewPartitions.increaseTo(partitions)))
                .all()
                .get();
    }

    /** Each transfer moves one cent to the account 2. Its number is its id. */
    void transfer(int from, int to) throws Exception {
        transfer(from, to, id -> 0);
    }

    void transfer(int from, int to, IntUnaryOperator partition) throws Exception {
        write(IntStream.range(from, to)
                .mapToObj(id -> new ProducerRecord<>("transfers", partition.applyAsInt(id), "" + id, "1,2,1")));
    }

    /**
     * Copies the committed transfers and receipts, as MirrorMaker does. They get other offsets, because no marker is
     * copied.
     */
    void mirrorTo(Site target) throws Exception {
        mirrorTo(target, "transfers");
        mirrorTo(target, "receipts");
    }

    void mirrorTo(Site target, String topic) throws Exception {
        target.write(kafka.records(topic).stream().map(record -> {
            var copy = new ProducerRecord<>(topic, 0, record.timestamp(), record.key(), record.value());
            record.headers().forEach((name, value) -> copy.headers().add(name, value.getBytes(UTF_8)));
            return copy;
        }));
    }

    void write(Stream<ProducerRecord<String, String>> records) throws Exception {
        Map<String, Object> properties = Map.of("bootstrap.servers", servers);
        try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            for (var sent : records.map(producer::send).toList()) {
                sent.get();
            }
        }
    }

    List<String> receipts() {
        return kafka.records("receipts").stream().map(TopicRecord::key).toList();
    }

    long end(String topic) {
        return kafka.state().endOffset(new TopicPartition(topic, 0));
    }

    String topicId(String topic) throws Exception {
        return admin.describeTopics(Set.of(topic))
                .allTopicNames()
                .get()
                .get(topic)
                .topicId()
                .toString();
    }

    /** {@return the offset that kafka-consumer-groups.sh chooses} That is the end if no record is late enough. */
    long find(TopicPartition partition, OffsetSpec spec) throws Exception {
        long offset = admin.listOffsets(Map.of(partition, spec))
                .partitionResult(partition)
                .get()
                .offset();
        return offset < 0 ? kafka.state().endOffset(partition) : offset;
    }

    Map<TopicPartition, Long> partitionOffsets() throws Exception {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        admin.listConsumerGroupOffsets("bank")
                .partitionsToOffsetAndMetadata()
                .get()
                .forEach((partition, offset) -> offsets.put(partition, offset.offset()));
        return offsets;
    }

    long offset(String topic) throws Exception {
        return partitionOffsets().getOrDefault(new TopicPartition(topic, 0), 0L);
    }

    void setOffset(String topic, long offset) throws Exception {
        setOffset(new TopicPartition(topic, 0), offset);
    }

    void setOffset(TopicPartition partition, long offset) throws Exception {
        admin.alterConsumerGroupOffsets("bank", Map.of(partition, new OffsetAndMetadata(offset)))
                .all()
                .get();
    }

    DeadLetters.Builder letters() {
        return DeadLetters.builder(servers, "bank", "transfers-dead").consumerProperty("fetch.max.wait.ms", 20);
    }

    @Override
    public void close() {
        admin.close();
        kafka.close();
    }
}
