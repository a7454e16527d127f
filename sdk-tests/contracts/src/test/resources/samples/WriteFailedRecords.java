import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.kafkatxn.cluster.*;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.deadletter.*;
import io.github.kafkatxn.processor.*;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.*;
import org.awaitility.Awaitility;

/**
 * Writes a sample of failed records and offset metadata, such as {@code 64c48f67}, with the jars on the class path. Run
 * {@code java -cp CLASS_PATH WriteFailedRecords.java FOLDER}, with a new folder. The class path needs the released
 * {@code kafka-txn-sdk} and {@code kafka-txn-test} with their dependencies, and Awaitility.
 *
 * <p>The sample is the archive of a cluster with three groups, which {@code ReleasedFailedRecordsTest} reads:
 *
 * <ul>
 *   <li>{@code shop} has an open retry and a replay in {@code retry}. It has three dead letters in {@code dead}, of
 *       which {@code dead-state} marks one as replayed and one as discarded.
 *   <li>{@code latest} has an offset with {@code kafkatxn.first-start.v1=2} for one of the two partitions of
 *       {@code clicks}.
 *   <li>{@code marked} has an offset with {@code kafkatxn.commit.v1} for {@code views}.
 * </ul>
 */
public class WriteFailedRecords {
    static final long TIME = 1_700_000_000_000L;

    public static void main(String[] args) throws Exception {
        Path folder = Path.of(args[0]);
        Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
        try (var kafka = ReferenceCluster.start(ClusterSettings.builder().nodes(1).data(folder).build())) {
            kafka.createTopics("orders:1", "payments:1", "retry:1", "dead:1", "clicks:2", "views:1");
            leaveFailedRecords(kafka);
            leaveFirstStart(kafka);
            leaveCommitMark(kafka);
        }
        Files.delete(folder.resolve("kafka-txn-cluster.data.lock"));
    }

    static void leaveFailedRecords(ReferenceCluster kafka) throws Exception {
        Map<String, Object> client = Map.of("bootstrap.servers", kafka.bootstrapServers());
        try (var producer = new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
            for (String value : List.of("paid", "waits", "replayed", "discarded", "rejected")) {
                var order = new ProducerRecord<>("orders", 0, TIME, "key of " + value, value);
                order.headers().add("tenant", "\u00e4".getBytes(UTF_8));
                producer.send(order);
            }
        }
        var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "shop")
                .on(topic("orders"), (order, outputs) -> {
                    switch (order.value()) {
                        case "paid" -> outputs.send(topic("payments"), order.key(), order.value());
                        case "waits" -> throw new IllegalStateException("not yet");
                        default -> throw new RejectedRecordException("a bad order");
                    }
                })
                .retryTopic("retry", Duration.ofHours(1))
                .deadLetterTopic("dead")
                .build();
        try (processor) {
            processor.start();
            Awaitility.await().until(() -> kafka.records("dead").size() == 3 && kafka.records("retry").size() == 1);
        }
        DeadLetters letters = processor.deadLetters().build();
        letters.replay(withValue("replayed"));
        letters.discard(withValue("discarded"));
    }

    /** The group has the state that it has if the owner of partition 1 has not committed yet. */
    static void leaveFirstStart(ReferenceCluster kafka) throws Exception {
        Map<String, Object> client = Map.of("bootstrap.servers", kafka.bootstrapServers());
        try (var producer = new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("clicks", 0, TIME, "k", "before the first start"));
            producer.send(new ProducerRecord<>("clicks", 1, TIME, "k", "before the first start"));
        }
        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "latest")
                .on(topic("clicks"), (click, outputs) -> {})
                .consumerProperty("auto.offset.reset", "latest")
                .build()) {
            processor.start();
            Awaitility.await().until(() -> kafka.state().offsets("latest").size() == 2);
        }
        try (var admin = Admin.create(client)) {
            admin.deleteConsumerGroupOffsets("latest", Set.of(new TopicPartition("clicks", 1))).all().get();
        }
        requireMetadata(kafka, "latest", "kafkatxn.first-start.v1=2");
    }

    /** The commit of the start offset fails, so the first commit of the group has a record, and needs the mark. */
    static void leaveCommitMark(ReferenceCluster kafka) {
        kafka.faults().on(ApiKey.TXN_OFFSET_COMMIT).everyTime()
                .where(TxnOffsetCommitRequestData.class, commit -> commit.topics().get(0).partitions().get(0).committedOffset() == 0)
                .answerWith(Errors.TRANSACTION_ABORTABLE);
        kafka.produce("views", "k", "counted");
        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "marked")
                .on(topic("views"), (view, outputs) -> {})
                .build()) {
            processor.start();
            kafka.awaitLagZero("marked", "views");
        }
        requireMetadata(kafka, "marked", "kafkatxn.commit.v1=");
    }

    static void requireMetadata(ReferenceCluster kafka, String group, String text) {
        var offsets = kafka.state().offsets(group);
        if (!offsets.values().stream().allMatch(offset -> offset.metadata().contains(text))) {
            throw new IllegalStateException("The timing has left other offsets. Run again: " + offsets);
        }
    }

    static LetterFilter withValue(String value) {
        return LetterFilter.all().matching(letter -> value.equals(new String(letter.record().value(), UTF_8)));
    }

    static Topic<String, String> topic(String name) {
        return Topic.of(name, Serdes::String, Serdes::String);
    }
}
