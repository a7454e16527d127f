package io.github.kafkatxn.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class StatusCommandTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @AutoClose
    private final Letters cluster = new Letters();

    @Test
    void theLagBeginsAtTheFirstCommittedRecordOrAtAnOpenTransaction() {
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                cluster.kafka.bootstrapServers(),
                "transactional.id",
                "shop",
                "transaction.timeout.ms",
                600_000);
        try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            Letters.get(producer.send(new ProducerRecord<>("orders", 0, "aborted", "")));
            producer.abortTransaction();
            producer.beginTransaction();
            long threeHoursAgo =
                    System.currentTimeMillis() - Duration.ofMinutes(185).toMillis();
            Letters.get(producer.send(new ProducerRecord<>("orders", 0, threeHoursAgo, "alice", "")));
            Letters.get(producer.send(new ProducerRecord<>("orders", 1, "done", "")));
            Letters.get(producer.send(new ProducerRecord<>("replays", 0, "done", "")));
            producer.commitTransaction();
            producer.beginTransaction();
            Letters.get(producer.send(new ProducerRecord<>("orders", 1, "open", "")));
            cluster.commit("orders", 1, 1);
            cluster.commit("replays", 0, 1);
            await().atMost(LIMIT).until(() -> cluster.kafka.state().endOffset(new TopicPartition("replays", 0)) == 2);

            assertThat(Run.of("status" + cluster.group)
                            .ok()
                            .replaceAll(" +", " ")
                            .lines())
                    .satisfiesExactly(
                            line -> assertThat(line).isEqualTo("Group payments: Empty, 0 members"),
                            line -> assertThat(line).startsWith("PARTITION OFFSET END LAG"),
                            line -> assertThat(line).matches("orders-0 - 4 2 alice 3h0.m -"),
                            line -> assertThat(line)
                                    .startsWith("orders-1 1 3 1 - - open transaction of shop at offset 2,"),
                            line -> assertThat(line).isEqualTo("replays-0 1 2 0 - - -"));
            assertThat(Run.of("status --json" + cluster.group).ok())
                    .contains("\"offset\":null,\"end\":4,\"lag\":2,\"firstRecord\":{\"offset\":2,\"key\":\"alice\"")
                    .contains("\"transactionalId\":\"shop\"");
        }
    }

    @Test
    void aHintNamesDeletedRecordsAndAnOffsetAfterTheEndButNotAFinishedPartition() {
        Map<TopicPartition, RecordsToDelete> cuts = new HashMap<>();
        for (String topic : List.of("orders", "retries")) {
            cluster.write(Stream.generate(() -> new ProducerRecord<byte[], byte[]>(topic, 0, null, null))
                    .limit(5));
            cuts.put(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(5));
        }
        cluster.commit("orders", 0, 2);
        cluster.commit("orders", 1, 9);
        cluster.commit("retries", 0, 5);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.kafka.bootstrapServers()))) {
            Letters.get(admin.deleteRecords(cuts).all());
        }

        Run run = Run.of("status" + cluster.group);

        assertThat(run.code()).isZero();
        assertThat(run.err())
                .contains("deleted 3 offsets of orders-0", "The offset 9 of orders-1 is after the end 0")
                .doesNotContain("retries-0");
    }

    @Test
    void theRecordsOfARetryTopicAppearInTheOrderOfTheirDueTimes() {
        long later = System.currentTimeMillis() + Duration.ofMinutes(150).toMillis();
        cluster.write(Stream.of(retry("done", 0), retry("last", later + 1), retry("later", later), retry("due", 1)));
        cluster.commit("retries", 0, 1);

        String table = Run.of("status --retry-topic retries --limit 2" + cluster.group)
                .ok()
                .replaceAll(" +", " ");

        assertThat(table)
                .containsSubsequence(
                        "Waiting in retries: 3 records, 1 due",
                        "retries-0 3 due orders-1@7 -",
                        "retries-0 2 later orders-1@7 2h")
                .doesNotContain("done", "retries-0 1 last");
        assertThat(Run.of("status --retry-topic retries --json" + cluster.group).ok())
                .contains("\"waiting\":3,\"due\":1");
        assertThat(Run.of("status --retry-topic replays" + cluster.group).err()).contains("hint: ", "replays");
        Run.of("status --retry-topic retry" + cluster.group).fails(Exit.FAILED, "topic retry", "does not exist");
        Run.of("status" + cluster.group + "s").fails(Exit.FAILED, "paymentss has neither members nor offsets");
    }

    @Test
    void aGroupWithAPatternHasAStatusRightAfterTheDeletionOfATopic() {
        cluster.kafka.createTopics("tenant-a:1", "tenant-b:1");
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                cluster.kafka.bootstrapServers(),
                "group.id",
                "payments",
                "enable.auto.commit",
                false);
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
                Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.kafka.bootstrapServers()))) {
            consumer.subscribe(Pattern.compile("tenant-.+"));
            await().atMost(LIMIT)
                    .pollInSameThread()
                    .until(() -> consumer.poll(Duration.ofMillis(50)).isEmpty()
                            && consumer.assignment().size() == 2);

            Letters.get(admin.deleteTopics(List.of("tenant-b")).all());

            await().atMost(LIMIT)
                    .untilAsserted(
                            () -> assertThat(Run.of("status" + cluster.group).ok())
                                    .contains("tenant-a-0")
                                    .doesNotContain("tenant-b"));
        }
    }

    @Test
    void theLagOfAShareGroupLeavesOutAcknowledgedRecords() {
        cluster.kafka.configureShareGroup("payments");
        cluster.kafka.produce("retries", "alice", "1");
        Map<String, Object> properties =
                Map.of("bootstrap.servers", cluster.kafka.bootstrapServers(), "group.id", "payments");
        try (var consumer = new KafkaShareConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of("retries"));
            await().atMost(LIMIT)
                    .pollInSameThread()
                    .until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty());

            consumer.commitSync();
            cluster.kafka.produce("retries", "bob", "2");

            assertThat(Run.of("status" + cluster.group).ok())
                    .contains("1 member")
                    .containsPattern("retries-0 +[01] +2 +1 +- ");
            Run.of("status --retry-topic retries" + cluster.group).fails(Exit.FAILED, "share group");
        }
    }

    private static ProducerRecord<byte[], byte[]> retry(String key, long due) {
        return Letters.withHeaders(
                new ProducerRecord<>("retries", key.getBytes(UTF_8), new byte[0]), "retry", "due=" + due);
    }
}
