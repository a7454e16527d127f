package io.github.kafkatxn.bank;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/** One cluster of the bank, with the tools of an operator. Each topic has one partition. */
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

    /** Each transfer moves one cent to the account 2. Its number is its id. */
    void transfer(int from, int to) throws Exception {
        write(IntStream.range(from, to).mapToObj(id -> new ProducerRecord<>("transfers", "" + id, "1,2,1")));
    }

    /**
     * Copies the committed transfers and receipts, as MirrorMaker does. They get other offsets, because no marker is
     * copied.
     */
    void mirrorTo(Site target) throws Exception {
        for (String topic : List.of("transfers", "receipts")) {
            target.write(kafka.records(topic).stream()
                    .map(record -> new ProducerRecord<>(topic, 0, record.timestamp(), record.key(), record.value())));
        }
    }

    private void write(Stream<ProducerRecord<String, String>> records) throws Exception {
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

    Map<String, Long> offsets() throws Exception {
        Map<String, Long> offsets = new LinkedHashMap<>();
        admin.listConsumerGroupOffsets("bank")
                .partitionsToOffsetAndMetadata()
                .get()
                .forEach((partition, offset) -> offsets.put(partition.topic(), offset.offset()));
        return offsets;
    }

    void setOffset(String topic, long offset) throws Exception {
        admin.alterConsumerGroupOffsets("bank", Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset)))
                .all()
                .get();
    }

    @Override
    public void close() {
        admin.close();
        kafka.close();
    }
}
