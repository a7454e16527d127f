package io.github.kafkatxn.contract.retry;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * This version continues with the retry records, dead letters, state topic and offset metadata that the commit 64c48f67
 * has written. {@code samples/WriteFailedRecords.java} describes them.
 */
class ReleasedFailedRecordsTest {
    private static final String ARCHIVE = "kafka-txn-cluster.data";
    private static final Topic<String, String> PAYMENTS = topic("payments");

    private ReferenceCluster kafka;

    @BeforeEach
    void restore(@TempDir Path folder) throws IOException {
        try (InputStream archive = getClass().getResourceAsStream("/samples/64c48f67/" + ARCHIVE)) {
            Files.copy(Objects.requireNonNull(archive), folder.resolve(ARCHIVE));
        }
        kafka = ReferenceCluster.start(
                ClusterSettings.builder().nodes(1).data(folder).build());
    }

    @AfterEach
    void close() {
        kafka.close();
    }

    @Test
    void aRetryAndAReplayReachTheTransformAsTheirOriginals() {
        try (Processor processor = shop().build()) {
            processor.start();
            kafka.awaitLagZero("shop", "orders", "retry");
        }

        assertThat(values("payments")).containsExactly("paid", described("waits", 1), described("replayed", 2));
        assertThat(values("dead")).containsExactly("replayed", "discarded", "rejected");
    }

    @Test
    void onlyTheLetterThatWasNeitherReplayedNorDiscardedIsListedAndReplayed() {
        try (Processor processor = shop().build()) {
            DeadLetters letters = processor.deadLetters().build();

            DeadLetters.Page page = letters.list(LetterFilter.all(), null, 10);
            assertThat(page.problems().count()).isZero();
            assertThat(page.letters()).singleElement().satisfies(letter -> {
                assertThat(List.of(letter.inputTopic(), letter.inputPartition(), letter.inputOffset()))
                        .isEqualTo(List.of("orders", 0, 4L));
                assertThat(letter.attempts()).isOne();
                assertThat(letter.exception()).isEqualTo(RejectedRecordException.class.getName());
                assertThat(letter.message()).isEqualTo("a bad order");
            });

            assertThat(letters.replay(LetterFilter.all()).count()).isOne();
            assertThat(letters.count(LetterFilter.all()).total()).isZero();
            processor.start();
            kafka.awaitLagZero("shop", "orders", "retry");
        }

        assertThat(values("payments")).hasSize(4).endsWith(described("rejected", 4));
    }

    @Test
    void aFirstStartContinuesAtTheEndOfItsPartitionsAndAtTheBeginningOfALaterOne() throws Exception {
        assertThat(metadata("latest")).singleElement().asString().endsWith("kafkatxn.first-start.v1=2");
        Map<String, Object> client = Map.of("bootstrap.servers", kafka.bootstrapServers());
        try (Admin admin = Admin.create(client)) {
            ClusterProbe.get(admin.createPartitions(Map.of("clicks", NewPartitions.increaseTo(3)))
                    .all());
        }
        try (var producer = new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>("clicks", 0, "k", "after the offset"))
                    .get();
            producer.send(new ProducerRecord<>("clicks", 2, "k", "in a later partition"))
                    .get();
        }

        try (Processor processor = copying("latest", "clicks")
                .consumerProperty("auto.offset.reset", "latest")
                .build()) {
            processor.start();
            eventually("an offset for each partition")
                    .until(() -> metadata("latest").size() == 3);
            kafka.awaitLagZero("latest", "clicks");
        }

        assertThat(values("payments")).containsExactlyInAnyOrder("paid", "after the offset", "in a later partition");
    }

    @Test
    void aGroupContinuesAtAnOffsetWithTheMarkOfACommit() {
        assertThat(metadata("marked")).singleElement().asString().startsWith("kafkatxn.commit.v1=");
        kafka.produce("views", "k", "new");

        try (Processor processor = copying("marked", "views").build()) {
            processor.start();
            kafka.awaitLagZero("marked", "views");
        }

        assertThat(values("payments")).containsExactly("paid", "new");
    }

    /** The delay of the step limits the wait, whatever the header of the sample says. */
    private ProcessorBuilder<ExactlyOnceProcessor> shop() {
        return ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "shop")
                .on(topic("orders"), (order, outputs) -> {
                    StringBuilder seen = new StringBuilder("%s=%s at %s-%d@%d, time %d"
                            .formatted(
                                    order.key(),
                                    order.value(),
                                    order.topic(),
                                    order.partition(),
                                    order.offset(),
                                    order.timestamp()));
                    order.headers()
                            .forEach(header ->
                                    seen.append(", " + header.key() + "=" + new String(header.value(), UTF_8)));
                    outputs.send(PAYMENTS, order.key(), seen.toString());
                })
                .retryTopic("retry", Duration.ofMillis(1))
                .deadLetterTopic("dead");
    }

    private static String described(String value, long offset) {
        return "key of " + value + "=" + value + " at orders-0@" + offset + ", time 1700000000000, tenant=\u00e4";
    }

    private ProcessorBuilder<ExactlyOnceProcessor> copying(String group, String input) {
        return ExactlyOnceProcessor.builder(kafka.bootstrapServers(), group)
                .on(topic(input), (record, outputs) -> outputs.send(PAYMENTS, record.key(), record.value()));
    }

    private List<String> metadata(String group) {
        return kafka.state().offsets(group).values().stream()
                .map(offset -> offset.metadata())
                .toList();
    }

    private List<String> values(String topic) {
        return kafka.records(topic).stream().map(TopicRecord::value).toList();
    }

    private static Topic<String, String> topic(String name) {
        return Topic.of(name, Serdes::String, Serdes::String);
    }
}
