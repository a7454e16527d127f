package io.github.kafkatxn.standalone;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.io.File;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** The tests of a user. {@link PackagedJarIT} runs them with several versions of kafka-clients and JUnit. */
@WithKafka
class OtherClient {

    @Test
    void aTransactionIsCommittedAlthoughAResponseIsLost(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("payments");
        try (var producer = producer(kafka, "transactional.id", "id")) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("payments", "aborted")).get();
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("payments", "committed")).get();
            kafka.faults().on(ApiKey.END_TXN).closeAfterHandling();
            producer.commitTransaction();
        }
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                kafka.bootstrapServers(),
                "group.id",
                "audit",
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest",
                "retry.backoff.ms",
                5,
                "fetch.max.wait.ms",
                10);
        List<String> consumed = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition("payments", 0)));
            while (consumed.isEmpty()) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> consumed.add(record.value()));
            }
            consumer.commitSync();
        }
        kafka.awaitLagZero("audit");

        assertEquals(List.of("committed"), consumed);
        assertEquals(0, kafka.leader(new TopicPartition("payments", 0)));
    }

    @Test
    void theClusterDecodesEveryCompression(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("payments");
        List<String> types = List.of("gzip", "snappy", "lz4", "zstd");
        for (String type : types) {
            try (var producer = producer(kafka, "compression.type", type)) {
                producer.send(new ProducerRecord<>("payments", type)).get();
            }
        }

        assertEquals(
                types,
                kafka.records("payments").stream().map(TopicRecord::value).toList());
    }

    @Test
    void theSerdesOfTheClientWriteAndReadRecords(ReferenceCluster kafka) {
        kafka.createTopics("amounts");
        var longs = Serdes.Long();
        kafka.produce("amounts", null, longs.serializer().serialize("amounts", 150L), Map.of());
        var amounts = kafka.records("amounts", longs.deserializer()::deserialize, longs.deserializer()::deserialize);

        assertEquals(150L, amounts.get(0).value());
    }

    @Test
    void theClientReportsItsOwnVersion(ReferenceCluster kafka) {
        String jar = KafkaProducer.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .getPath();
        try (var producer = producer(kafka, "client.id", "version")) {
            Object version = producer.metrics().values().stream()
                    .filter(metric -> metric.metricName().name().equals("version"))
                    .findAny()
                    .orElseThrow()
                    .metricValue();

            assertEquals(new File(jar).getName(), "kafka-clients-" + version + ".jar");
        }
    }

    private static KafkaProducer<String, String> producer(ReferenceCluster kafka, String property, String value) {
        return new KafkaProducer<>(
                Map.of(
                        "bootstrap.servers",
                        kafka.bootstrapServers(),
                        "retry.backoff.ms",
                        5,
                        "reconnect.backoff.ms",
                        5,
                        property,
                        value),
                new StringSerializer(),
                new StringSerializer());
    }
}
