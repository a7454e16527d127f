package io.github.kafkatxn.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Kafka's own clients consume records, transform them and produce the results in transactions. */
@Timeout(120)
@Tag("exhaustive")
class JavaClientsTest {
    private static final int RECORDS = 100;

    @ParameterizedTest(name = "{0} nodes, transaction version {1}, {2} protocol")
    @CsvSource({
        "1,2,consumer",
        "1,2,classic",
        "1,1,consumer",
        "1,1,classic",
        "1,0,classic",
        "3,2,consumer",
        "3,1,classic"
    })
    void clientCopiesRecordsInTransactions(int nodes, int transactionVersion, String protocol) throws Exception {
        ClusterSettings settings = ClusterSettings.builder()
                .nodes(nodes)
                .transactionVersion(transactionVersion)
                .build();
        try (ReferenceCluster cluster = ReferenceCluster.start(settings)) {
            assertComplete(CopyApplication.run(cluster.bootstrapServers(), protocol, RECORDS));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"consumer", "classic"})
    void oldestSupportedClientCopiesRecordsInTransactions(String protocol) throws Exception {
        ClusterSettings settings = ClusterSettings.builder().nodes(3).build();
        try (ReferenceCluster cluster = ReferenceCluster.start(settings);
                ClientLoader old = ClientLoader.ofOldestVersion()) {
            assertThat(version(old)).isNotEqualTo(version(CopyApplication.class.getClassLoader()));
            assertComplete(
                    (Map<?, ?>) old.call(CopyApplication.class, "run", cluster.bootstrapServers(), protocol, RECORDS));
        }
    }

    /** Both clients ask for the metadata of a topic id, with an empty name instead of null. */
    @Test
    void clientsFindATopicByItsId() throws Exception {
        try (ReferenceCluster cluster =
                        ReferenceCluster.start(ClusterSettings.builder().build());
                Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
            Uuid id = admin.createTopics(List.of(new NewTopic("in", 1, (short) 1)))
                    .topicId("in")
                    .get();
            cluster.produce("in", null, "a");
            Map<String, Object> consuming = Map.of(
                    "bootstrap.servers",
                    cluster.bootstrapServers(),
                    "group.id",
                    "g",
                    "group.protocol",
                    "consumer",
                    "auto.offset.reset",
                    "earliest");

            assertThat(admin.describeTopics(TopicCollection.ofTopicIds(List.of(id)))
                            .allTopicIds()
                            .get()
                            .values())
                    .extracting(TopicDescription::name)
                    .containsExactly("in");
            try (var consumer = new KafkaConsumer<>(consuming, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(new SubscriptionPattern("i.*"));
                assertThat(consumer.poll(Duration.ofSeconds(60))).hasSize(1);
            }
        }
    }

    /**
     * With transaction version 1, the producer sends AddOffsetsToTxn before any client has looked up the coordinator of
     * the group.
     */
    @Test
    @SuppressWarnings("removal") // A group without a consumer.
    void producerCanCommitOffsetsOfANewGroup() throws Exception {
        ClusterSettings settings =
                ClusterSettings.builder().transactionVersion(1).build();
        try (ReferenceCluster cluster = ReferenceCluster.start(settings);
                Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrapServers()))) {
            admin.createTopics(List.of(new NewTopic("in", 1, (short) 1))).all().get();
            Map<TopicPartition, OffsetAndMetadata> offsets =
                    Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(5));
            Map<String, Object> producing =
                    Map.of("bootstrap.servers", cluster.bootstrapServers(), "transactional.id", "id");
            try (var producer = new KafkaProducer<>(producing, new StringSerializer(), new StringSerializer())) {
                producer.initTransactions();
                producer.beginTransaction();
                producer.sendOffsetsToTransaction(offsets, new ConsumerGroupMetadata("group"));
                producer.commitTransaction();
            }
            Awaitility.await()
                    .atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(admin.listConsumerGroupOffsets("group")
                                    .partitionsToOffsetAndMetadata()
                                    .get())
                            .isEqualTo(offsets));
        }
    }

    private static void assertComplete(Map<?, ?> result) {
        assertThat(result.get("copies"))
                .asInstanceOf(InstanceOfAssertFactories.list(String.class))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, RECORDS).mapToObj(i -> "value-" + i).toList());
        assertThat(result.get("left")).isEqualTo(0L);
    }

    private static String version(ClassLoader client) throws IOException {
        Properties properties = new Properties();
        try (InputStream resource = client.getResourceAsStream("kafka/kafka-version.properties")) {
            properties.load(resource);
        }
        return properties.getProperty("version");
    }
}
