package io.github.kafkatxn.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster continues with the data of an earlier one. */
@Timeout(120)
class ClusterArchiveTest {
    private static final TopicPartition OUT = new TopicPartition("out", 0);

    @TempDir
    private Path folder;

    @Test
    void onlyOneClusterUsesAFolder() throws Exception {
        try (ReferenceCluster first = start(1)) {
            first.createTopics("orders");

            assertThatThrownBy(() -> start(1).close()).hasMessageContaining("another cluster uses the data folder");
            assertThat(startInAnotherJvm()).contains("another cluster uses the data folder");
        }
    }

    @Test
    void theNextClusterHasTheSameRecordsOffsetsAndTransactions() throws Exception {
        try (ReferenceCluster kafka = start(3)) {
            kafka.createTopics("in:2", "out");
            kafka.produce("in", "a", "1");
            try (var producer = producer(kafka)) {
                producer.initTransactions();
                commit(producer, "committed");
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("out", "aborted")).get();
                producer.abortTransaction();
            }
            awaitMarker(kafka);
            consume(kafka, 1);
        }
        try (ReferenceCluster kafka = start(1)) {
            assertThat(kafka.records("in")).extracting(TopicRecord::value).containsExactly("1");
            assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactly("committed");
            assertThat(kafka.state().lastStableOffset(OUT))
                    .isEqualTo(kafka.state().endOffset(OUT));
            kafka.produce("in", "a", "2");
            assertThat(consume(kafka, 1)).containsExactly("2");
            try (var producer = producer(kafka)) {
                producer.initTransactions();
                commit(producer, "later");
            }
            awaitMarker(kafka);
        }
        try (ReferenceCluster kafka = start(2)) {
            assertThat(kafka.records("out")).extracting(TopicRecord::value).containsExactly("committed", "later");
        }
    }

    @Test
    void aClusterKeepsItsIdAsLongAsItsData() throws Exception {
        String first = idOfTheNextCluster();

        assertThat(idOfTheNextCluster()).isEqualTo(first);
        Files.delete(folder.resolve("kafka-txn-cluster.data"));
        assertThat(idOfTheNextCluster()).isNotEqualTo(first);
    }

    private String idOfTheNextCluster() throws Exception {
        try (ReferenceCluster kafka = start(1);
                Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            return admin.describeCluster().clusterId().get();
        }
    }

    @Test
    void aDamagedFileIsReportedAndKept() throws IOException {
        start(1).close();
        Path file = folder.resolve("kafka-txn-cluster.data");
        Files.writeString(file, "damaged");

        assertThatThrownBy(() -> start(1))
                .isInstanceOf(UncheckedIOException.class)
                .hasMessageContainingAll("cannot read " + file, "Delete it to start without data");
        assertThat(file).hasContent("damaged");
    }

    private ReferenceCluster start(int nodes) {
        return ReferenceCluster.start(
                ClusterSettings.builder().nodes(nodes).data(folder).build());
    }

    private static KafkaProducer<String, String> producer(ReferenceCluster kafka) {
        return new KafkaProducer<>(
                Map.of("bootstrap.servers", kafka.bootstrapServers(), "transactional.id", "t"),
                new StringSerializer(),
                new StringSerializer());
    }

    private static void commit(KafkaProducer<String, String> producer, String value) throws Exception {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("out", value)).get();
        producer.commitTransaction();
    }

    /** The coordinator responds to EndTxn before it sends the marker. */
    private static void awaitMarker(ReferenceCluster kafka) {
        await().atMost(Duration.ofSeconds(60))
                .until(() -> kafka.state()
                        .transaction("t")
                        .orElseThrow()
                        .state()
                        .name()
                        .startsWith("COMPLETE"));
    }

    /** Reads new records as a member of a group, and commits their offsets. */
    private static List<String> consume(ReferenceCluster kafka, int records) {
        Map<String, Object> properties =
                Map.of("bootstrap.servers", kafka.bootstrapServers(), "group.id", "g", "auto.offset.reset", "earliest");
        List<String> values = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("in"));
            while (values.size() < records) {
                consumer.poll(Duration.ofSeconds(1)).forEach(record -> values.add(record.value()));
            }
            consumer.commitSync();
        }
        return values;
    }

    /** {@return the output of the JVM} */
    private String startInAnotherJvm() throws IOException, InterruptedException {
        Process jvm = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx128m",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-cp",
                        System.getProperty("java.class.path"),
                        OtherCluster.class.getName(),
                        folder.toString())
                .redirectErrorStream(true)
                .start();
        try (var output = jvm.getInputStream()) {
            return new String(output.readAllBytes(), StandardCharsets.UTF_8);
        } finally {
            jvm.destroyForcibly().waitFor();
        }
    }

    /** Starts and closes a cluster. The argument is its data folder. */
    static final class OtherCluster {
        private OtherCluster() {}

        public static void main(String[] args) {
            ReferenceCluster.start(
                            ClusterSettings.builder().data(Path.of(args[0])).build())
                    .close();
        }
    }
}
