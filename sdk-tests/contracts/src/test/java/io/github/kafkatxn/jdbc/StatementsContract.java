package io.github.kafkatxn.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.internal.stored.RecordCodec;
import io.github.kafkatxn.internal.stored.StoredOutputs;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each statement of the library reads and changes only its own rows. Groups, topics and partitions share the positions
 * and the outputs. Topics and relays share an outbox, and outboxes share a database.
 */
@SuppressWarnings("NullAway.Init")
abstract class StatementsContract {
    private static final long LOCK = 7;
    private static final PartitionRows OWN = new PartitionRows("billing", "id-2", 1, "orders");

    /** For each column of the key, one comes before {@link #OWN} and one after it. "id-1" is a deleted topic. */
    private static final List<PartitionRows> NEIGHBOURS = List.of(
            new PartitionRows("audit", "id-2", 1, "orders"),
            new PartitionRows("shipping", "id-2", 1, "orders"),
            new PartitionRows("billing", "id-1", 1, "orders"),
            new PartitionRows("billing", "id-3", 1, "refunds"),
            new PartitionRows("billing", "id-2", 0, "orders"),
            new PartitionRows("billing", "id-2", 2, "orders"));

    Shop shop;

    @AfterEach
    void closeShop() {
        shop.close();
    }

    @Test
    void aPartitionReadsOnlyItsOwnRows() throws SQLException {
        storeNeighbours();
        assertThat(run(sql -> OWN.lock(sql, LOCK)).isPresent()).isFalse();
        try (CapturedLog log = new CapturedLog()) {
            store(OWN, 10, 20);
            assertThat(log.lines("before the topic was deleted"))
                    .singleElement()
                    .asString()
                    .contains("[id-1]");
        }

        run(sql -> {
            assertThat(OWN.hasReached(sql, 20)).isTrue();
            assertThat(OWN.hasReached(sql, 21)).isFalse();
            assertThat(OWN.outputsAfter(sql, 0)).contains(outputs(OWN, 10));
            assertThat(OWN.outputsAfter(sql, 10)).contains(outputs(OWN, 20));
            assertThat(OWN.outputsAfter(sql, 20)).isEmpty();
            assertThat(OWN.lock(sql, LOCK)).hasValue(20);
            return true;
        });
        JdbcTransform<String, String> transform = JdbcTransform.of(shop.database, shop::pay);
        assertThat(transform.groupsWithPositions("orders")).containsOnly("audit", "billing", "shipping");
        assertThat(transform.groupsWithPositions("refunds")).containsOnly("billing");
        assertThat(transform.positions()).containsOnlyKeys("audit", "billing", "shipping");
    }

    @Test
    void aPartitionChangesOnlyItsOwnRows() throws SQLException {
        storeNeighbours();
        assertChange(OWN::insert, "position -1, lock 0");
        assertChange(sql -> OWN.lock(sql, LOCK), "position -1, lock 7");

        // With different lock ids, the lock id alone would select the row.
        shop.execute("UPDATE #positions SET lock_id = " + LOCK);
        assertChange(sql -> OWN.store(sql, LOCK, 10, outputs(OWN, 10)), "position 10, lock 0", "outputs 10");
        // Only the neighbours still have this lock.
        assertChange(sql -> OWN.store(sql, LOCK, 20, outputs(OWN, 20)), "position 10, lock 0", "outputs 10");

        assertChange(sql -> OWN.deleteOutputs(sql, 9), "position 10, lock 0", "outputs 10");
        assertChange(sql -> OWN.deleteOutputs(sql, 10), "position 10, lock 0");
        assertChange(OWN::delete);
    }

    @Test
    void theCommandsForAnOperatorChangeOnlyOnePartition() throws SQLException {
        storeNeighbours();
        store(OWN, 10);
        shop.execute("UPDATE #positions SET lock_id = " + LOCK);
        String advice = catchThrowableOfType(ConfigException.class, () -> run(sql -> OWN.lock(sql, LOCK)))
                .toString();

        assertChange(sql -> sql.update(advice.split("`", -1)[1]), "position 10, lock 0", "outputs 10");
        assertChange(
                sql -> {
                    for (String statement : PartitionRows.resetCommand(sql.tablePrefix(), List.of(OWN), true)
                            .split(";", 0)) {
                        sql.update(statement);
                    }
                    return true;
                },
                "position -2, lock 0");
    }

    /** By default, MySQL and MariaDB take a backslash in a literal for an escape, and the other databases do not. */
    @ParameterizedTest
    @ValueSource(strings = {"CORP\\Export", "\\it's\\\\\\'\\"})
    void theCommandsForAnOperatorFindAGroupWithABackslash(String group) throws SQLException {
        PartitionRows own = new PartitionRows(group, "id-1", 1, "orders");
        store(own, 10);
        store(new PartitionRows("CORPExport", "id-1", 1, "orders"), 5);

        accept(new TopicRows(group, "id-2", "orders"));
        shop.execute(stop(sql -> own.lock(sql, LOCK)).split("`", -1)[1]);
        assertThat(rows()).contains(group + " id-1 1: position 10, lock 0");
        for (String statement : PartitionRows.resetCommand(shop.database.tablePrefix, List.of(own), true)
                .split(";", 0)) {
            shop.execute(statement);
        }

        assertThat(rows())
                .containsExactlyInAnyOrder(
                        group + " id-1 1: position -2, lock 0",
                        group + " id-2 -1: position -2, lock 0",
                        "CORPExport id-1 1: position 5, lock 0",
                        "CORPExport id-1 1: outputs 5");
    }

    @Test
    void aTopicHasFormerIdsUntilItsOwnGroupUsesOrAcceptsTheCurrentOne() throws SQLException {
        storeNeighbours();
        store(new PartitionRows("audit", "id-4", 1, "orders"), 5);
        store(new PartitionRows("shipping", "id-5", 1, "orders"), 5);
        store(new PartitionRows("billing", "id-4", 1, "orders"));
        store(new PartitionRows("billing", "id-6", 1, "orders"));
        accept(new TopicRows("shipping's", "id-4", "orders"));
        TopicRows moved = new TopicRows("billing", "id-4", "orders");

        assertThat(run(moved::formerIds)).isEqualTo(Map.of("id-1", 3L, "id-2", 6L));
        assertThat(run(new TopicRows("billing", "id-2", "orders")::formerIds)).isEmpty();

        List<String> expected = rows();
        expected.replaceAll(row -> row.matches("billing id-[126] .*") ? row.replace("lock 0", "lock -1") : row);
        expected.add("billing id-4 -1: position -2, lock 0");
        accept(moved);
        assertThat(rows()).containsExactlyInAnyOrderElementsOf(expected);
        assertThat(run(moved::formerIds)).isEmpty();
    }

    /**
     * The sample has the rows of {@code kafka_txn_positions} after the group {@code bank} has moved from the topic id
     * {@code old} to {@code new}: the marked position, the row of the accepted move, and a new position.
     */
    @Test
    void aTopicThatTheGroupHasLeftStopsItAlsoInAPartitionWithoutARow() throws Exception {
        insertPositions("moved-topic-1");

        assertThat(stop(sql -> new PartitionRows("bank", "old", 0, "transfers").lock(sql, LOCK)))
                .contains("has moved away", "bootstrap.servers");
        assertThat(stop(new PartitionRows("bank", "old", 1, "transfers")::insert))
                .contains("has moved away");
        store(new PartitionRows("bank", "new", 1, "transfers"), 5);
        assertThat(run(new TopicRows("bank", "new", "transfers")::formerIds)).isEmpty();
    }

    /**
     * The sample has the rows of {@code kafka_txn_positions} after the group {@code bank-2} has taken the position of
     * {@code bank}: the marked row, and the position.
     */
    @Test
    void aTopicThatWasHandedOverStopsTheFormerGroupAlsoInAPartitionWithoutARow() throws Exception {
        insertPositions("renamed-group-1");

        assertThat(stop(sql -> new PartitionRows("bank", "id", 0, "transfers").lock(sql, LOCK)))
                .contains("has taken over");
        String refusal = stop(new PartitionRows("bank", "id", 1, "transfers")::insert);
        store(new PartitionRows("bank-2", "id", 1, "transfers"), 5);
        store(new PartitionRows("bank", "id-in-other-region", 0, "transfers"), 5);

        shop.execute(refusal.split("`", -1)[1]);
        store(new PartitionRows("bank", "id", 0, "transfers"), 5);
    }

    @Test
    void aHandoverChangesNothingIfAFormerGroupHasAppliedAnotherRecord() throws SQLException {
        TopicIdPartition first = new TopicIdPartition(Uuid.randomUuid(), 0, "orders");
        TopicIdPartition second = new TopicIdPartition(first.topicId(), 1, "orders");
        store(new PartitionRows("old", first), 5);
        store(new PartitionRows("old", second), 5, 6);
        List<String> before = rows();
        Map<TopicIdPartition, Long> seen = Map.of(first, 5L, second, 5L);

        assertThat(JdbcTransform.of(shop.database, shop::pay)
                        .handOver(Map.of("old", seen), Set.of("orders"), "new", seen))
                .isFalse();

        assertThat(rows()).containsExactlyInAnyOrderElementsOf(before);
    }

    private void insertPositions(String folder) throws Exception {
        try (var sample = getClass().getResourceAsStream("/samples/" + folder + "/positions.tsv")) {
            for (String row : new String(sample.readAllBytes(), UTF_8).lines().toList()) {
                shop.execute("INSERT INTO #positions VALUES ('%s', '%s', %s, '%s', %s, %s)"
                        .formatted((Object[]) row.split("\t")));
            }
        }
    }

    @Test
    void twoRegionsWithOneGroupIdStopOnlyOnceWhenOneOfThemMoves() throws SQLException {
        PartitionRows east = new PartitionRows("bank's", "east", 0, "transfers");
        PartitionRows west = new PartitionRows("bank's", "west", 0, "transfers");
        store(east, 5);
        store(west, 5);
        accept(new TopicRows("bank's", "west-2", "transfers"));

        shop.execute(stop(sql -> east.lock(sql, LOCK)).split("`", -1)[1]);

        store(new PartitionRows("bank's", "east", 1, "transfers"), 5);
        store(new PartitionRows("bank's", "west-2", 0, "transfers"), 5);
        assertThat(run(sql -> east.lock(sql, LOCK)).getAsLong()).isEqualTo(5);
        assertThat(stop(sql -> west.lock(sql, LOCK))).contains("has moved away");
    }

    @Test
    void aMoveKeepsTheTraceOfAForbiddenCommit() throws SQLException {
        store(OWN, 10);
        shop.execute("UPDATE #positions SET lock_id = " + LOCK);

        accept(new TopicRows(OWN.group(), "id-4", OWN.topic()));

        assertThat(stop(sql -> OWN.lock(sql, LOCK))).contains("committed the database transaction itself");
    }

    @Test
    void theOutputsOfATopicIdAreReadableOnlyAfterTheGroupHasLeftIt() throws Exception {
        storeNeighbours();
        PartitionRows old = new PartitionRows("billing", "id-0", 1, "orders");
        store(old);
        for (long offset : new long[] {9, 10}) {
            var output = new ProducerRecord<byte[], byte[]>("payments", new byte[] {(byte) offset});
            byte[] content = StoredOutputs.encode(List.of(new StoredOutputs(offset, false, List.of(output))));
            run(sql -> old.lock(sql, LOCK).isPresent() && old.store(sql, LOCK, offset + 1, content));
        }
        assertThatThrownBy(() -> shop.database.outputsBeforeMove("billing", "id-0"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'id-0'");
        accept(new TopicRows("billing", "id-4", "orders"));
        List<String> before = rows();

        assertThat(shop.database.outputsBeforeMove("billing", "id-0"))
                .extracting(output -> output.topic() + output.value()[0])
                .containsExactly("payments9", "payments10");

        assertThat(rows()).containsExactlyInAnyOrderElementsOf(before);
        assertThatThrownBy(() -> shop.database.outputsBeforeMove("billing", "id-4"))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> shop.database.outputsBeforeMove("billing", "id-1"))
                .hasMessageContaining("damaged");
    }

    private void accept(TopicRows topic) throws SQLException {
        for (String statement : topic.acceptCommand(shop.database.tablePrefix).split(";", 0)) {
            shop.execute(statement);
        }
    }

    private String stop(Sql.SqlFunction<Sql, ?> statements) {
        return catchThrowableOfType(ConfigException.class, () -> run(statements))
                .getMessage();
    }

    @Test
    void aRelayChangesOnlyTheRowsOfItsBatchAndOnlyWhileItIsActive() throws SQLException {
        Database neighbour = shop.database.withTablePrefix(shop.name + "_other_");
        neighbour.createTables();
        fillOutbox(neighbour, "free", "free", "free");
        OutboxTables other = takeOver(neighbour);
        assertThat(other.beginBatch(1, Map.of(), 0)).isPresent();
        OutboxTables.RelayRow otherRow = other.relayRow();
        fillOutbox(shop.database, "held", "held", "free", "held", "free", "free");
        OutboxTables replaced = takeOver(shop.database);
        OutboxTables.RelayRow outdated = replaced.relayRow();
        OutboxTables active = takeOver(shop.database);
        assertThat(replaced.takeOver(outdated)).isFalse();

        OutboxTables.Claim claim = active.beginBatch(3, Map.of("held", 2L), 0).orElseThrow();
        assertThat(claim.records()).containsOnlyKeys(1L, 3L, 5L);

        OutboxTables.RelayRow claimed = active.relayRow();
        assertThatThrownBy(replaced::heartbeat).isInstanceOf(OutboxTables.ReplacedException.class);
        assertThatThrownBy(() -> replaced.endBatch(claim.batch(), true))
                .isInstanceOf(OutboxTables.ReplacedException.class);
        replaced.release();
        assertThat(active.relayRow()).isEqualTo(claimed);

        // The relay then checks that no row of its batch is left.
        shop.execute("DELETE FROM #outbox WHERE id = 3");
        active.heartbeat();
        active.endBatch(claim.batch(), true);
        active.release();

        assertThat(shop.query("SELECT id FROM #outbox")).containsOnly("2", "4", "6");
        assertThat(active.oldestId()).contains(2L);
        assertThat(shop.query("SELECT id FROM #other_outbox")).containsOnly("1", "2", "3");
        assertThat(other.relayRow()).isEqualTo(otherRow);
    }

    /** Their offsets are below, between and above those of {@link #OWN}. */
    private void storeNeighbours() throws SQLException {
        for (PartitionRows neighbour : NEIGHBOURS) {
            store(neighbour, 5, 15, 25);
        }
    }

    private void store(PartitionRows partition, long... positions) throws SQLException {
        run(sql -> {
            partition.insert(sql);
            for (long position : positions) {
                assertThat(partition.lock(sql, LOCK)).isPresent();
                assertThat(partition.store(sql, LOCK, position, outputs(partition, position)))
                        .isTrue();
            }
            return true;
        });
    }

    private static byte[] outputs(PartitionRows partition, long position) {
        return (partition + " " + position).getBytes(UTF_8);
    }

    /** Checks that {@link #OWN} has these rows after the statements, and that all other rows are as before. */
    private void assertChange(Sql.SqlFunction<Sql, ?> statements, String... ownRows) throws SQLException {
        String key = OWN.group() + " " + OWN.topicId() + " " + OWN.partition() + ": ";
        List<String> expected = Stream.concat(
                        rows().stream().filter(row -> !row.startsWith(key)),
                        Stream.of(ownRows).map(key::concat))
                .toList();
        run(statements);
        assertThat(rows()).containsExactlyInAnyOrderElementsOf(expected);
    }

    private List<String> rows() throws SQLException {
        String select = "SELECT CONCAT(group_id, ' ', topic_id, ' ', partition_id, ': ', ";
        List<String> rows =
                new ArrayList<>(shop.query(select + "'position ', next_offset, ', lock ', lock_id) FROM #positions"));
        rows.addAll(shop.query(select + "'outputs ', next_offset) FROM #outputs"));
        return rows;
    }

    private <T> T run(Sql.SqlFunction<Sql, T> statements) throws SQLException {
        return shop.database.inTransaction(statements);
    }

    /** The ids of the rows begin with 1. */
    private static void fillOutbox(Database database, String... topics) throws SQLException {
        for (String topic : topics) {
            byte[] content = RecordCodec.encode(new ProducerRecord<>(topic, new byte[1]));
            database.inTransaction(
                    sql -> sql.update("INSERT INTO #outbox (topic_name, content) VALUES (?, ?)", topic, content));
        }
    }

    private static OutboxTables takeOver(Database database) throws SQLException {
        OutboxSchema schema = new OutboxSchema(database);
        schema.locate();
        OutboxTables relay = new OutboxTables(schema, "outbox");
        assertThat(relay.takeOver(relay.relayRow())).isTrue();
        return relay;
    }
}
