package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.processor.Processor;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The archive of the {@link Sample}, and the reaction of a processor and a relay to its damaged rows.
 * {@link DatabaseContract} opens the intact tables on each database.
 */
@SuppressWarnings("NullAway")
class ReleasedDataTest {
    private UpgradedShop shop;

    @BeforeEach
    void restore(@TempDir Path folder) throws Exception {
        JdbcDataSource source = new JdbcDataSource();
        source.setURL("jdbc:h2:mem:released;DB_CLOSE_DELAY=-1");
        shop = new UpgradedShop(source, folder);
    }

    @AfterEach
    void close() {
        shop.close();
    }

    @Test
    void theArchiveHasItsRecordsOffsetsAndSettings() throws Exception {
        assertThat(shop.values("orders")).containsExactly("committed", "one", "none", "many", "bad");
        assertThat(shop.values("payments")).as("without aborted records").containsExactly("committed");
        assertThat(shop.values("events")).containsExactly("deleted", "sent 1", "sent 2");
        assertThat(shop.kafka.records("shop-outbox"))
                .last()
                .extracting(TopicRecord::key, TopicRecord::value)
                .containsExactly(relay("transactional_id"), relay("batch_id"));
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", shop.kafka.bootstrapServers()))) {
            var offsets = admin.listConsumerGroupOffsets("shop")
                    .partitionsToOffsetAndMetadata()
                    .get();
            assertThat(offsets.values()).singleElement().matches(committed -> committed.offset() == 1);
            var topic = new ConfigResource(ConfigResource.Type.TOPIC, "shop-outbox");
            var group = new ConfigResource(ConfigResource.Type.GROUP, "workers");
            var configs = admin.describeConfigs(List.of(topic, group)).all().get();
            assertThat(configs.get(topic).get("cleanup.policy").value()).isEqualTo("compact");
            assertThat(configs.get(group).get("share.isolation.level").value()).isEqualTo("read_committed");
        }
    }

    /** The outputs of the first input record end after exactly 54 bytes. */
    @ParameterizedTest
    @ValueSource(ints = {0, 30, 54})
    void truncatedOutputsStopTheProcessorUntilTheyAreRestored(int length) throws Exception {
        byte[] intact = (byte[]) Sample.rows("outputs").get(0).get("content");
        String update = "UPDATE #outputs SET content = ? WHERE next_offset = ?";
        shop.update(update, Arrays.copyOf(intact, length), 4);
        try (Processor processor = shop.startProcessor()) {
            assertThat(Shop.stopMessage(processor)).contains("group shop for orders-0", "at byte", "damaged");
        }

        shop.update(update, intact, 4);
        shop.assertProcessorContinues();
    }

    @Test
    void anOperatorCanSkipDamagedOutputsAsTheMessageSays() throws Exception {
        shop.update("UPDATE #outputs SET content = ? WHERE next_offset = ?", new byte[3], 4);
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", shop.kafka.bootstrapServers()))) {
            admin.alterConsumerGroupOffsets("shop", Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(4)))
                    .all()
                    .get();
        }
        try (Processor processor = shop.startProcessor()) {
            Shop.await(() ->
                    processor.stopReason().isPresent() || shop.values("dead").contains("bad"));
            assertThat(processor.stopReason()).isEmpty();
        }
        assertThat(shop.applied).isEmpty();
    }

    @Test
    void aDamagedOutboxRowWaitsUntilItIsRestored() throws Exception {
        String update = "UPDATE #outbox SET content = ? WHERE id = ?";
        shop.update(update, new byte[3], 5);
        assertThat(relayFailure()).contains("row with id 5 of", "outbox", "partition at byte 1");

        shop.update(update, Sample.rows("outbox").get(3).get("content"), 5);
        shop.assertOutboxContinues();
    }

    @ParameterizedTest
    @ValueSource(strings = {"batch_id = '165134c7'", "batch_rows = '2+3'", "batch_rows = NULL", "batch_offset = -1"})
    void aDamagedBatchNeitherRepeatsNorDeletesRows(String change) throws Exception {
        shop.update("UPDATE #relay SET " + change);

        assertThat(relayFailure()).contains("relay: the column " + change.split(" ", 2)[0]);
        assertThat(shop.query("SELECT id FROM #outbox")).hasSize(5);
    }

    @Test
    void aDamagedPositionRecordDoesNotRepeatItsBatch() throws Exception {
        shop.kafka.produce(
                "shop-outbox", relay("transactional_id"), relay("batch_id").substring(1));
        shop.update("UPDATE #relay SET batch_offset = 4");
        assertThat(relayFailure()).contains("position record at offset 4 of shop-outbox-0", "2,3");

        shop.update("DELETE FROM #outbox WHERE id IN (2,3)");
        shop.update("UPDATE #relay SET batch_id = NULL");
        shop.assertOutboxContinues();
    }

    @Test
    void otherRecordsInThePositionTopicDoNotStopTheRelay() throws Exception {
        shop.kafka.produce("shop-outbox", relay("transactional_id"), "damaged, but replaced by the next record");
        shop.kafka.produce("shop-outbox", relay("transactional_id"), relay("batch_id"));
        shop.kafka.produce("shop-outbox", "shop-outbox/retired", null);
        shop.update("DELETE FROM #outbox WHERE id IN (2,3)");
        shop.update(
                "UPDATE #relay SET batch_id = ?, batch_rows = '4'",
                UUID.randomUUID().toString());

        shop.assertOutboxContinues();
    }

    private String relayFailure() {
        try (Outbox outbox = shop.startOutbox()) {
            Shop.await(() -> outbox.failure().isPresent()
                    || shop.query("SELECT 1 FROM #outbox").isEmpty());
            assertThat(shop.values("events")).doesNotHaveDuplicates();
            return outbox.failure().orElseThrow().getMessage();
        }
    }

    private static String relay(String column) {
        return (String) Sample.rows("relay").get(0).get(column);
    }
}
