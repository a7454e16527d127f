package io.github.kafkatxn.jdbc;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;

/**
 * The statements that tell under which ids a group has used a topic. Each position counts, except for the -1 of a new
 * row: the library inserts that row before it applies a record.
 */
record TopicRows(String group, String topicId, String topic) {
    /**
     * Stands for no position, like each negative offset in all versions of the library, but shows that the topic id is
     * in use. The commands for an operator write it.
     */
    static final long ACCEPTED = -2;

    /**
     * The lock id of each row of a topic id from which the group has moved. The lock ids of transactions are positive.
     *
     * <p>A deployment that is rolled back to the old cluster must stop, or it applies the backlog a second time. But
     * two regions can share a database and a group id, and must not stop each other again and again. So only the
     * acceptance of a move sets marks, and the command of the stop only clears those of its own cluster.
     */
    static final long LEFT = -1;

    private static final String USED = " FROM #positions WHERE group_id = ? AND next_offset <> -1";

    /** {@return the other ids of the topic, with their number of rows of outputs; empty if this id is in use} */
    @SuppressWarnings("MixedMutabilityReturnType") // Callers only read the result.
    Map<String, Long> formerIds(Sql sql) throws SQLException {
        // An id that was handed over is no move. The command that accepts a move would clear its marks.
        if (!sql.query("SELECT 1" + USED + " AND topic_id = ? LIMIT 1", _ -> true, group, topicId)
                        .isEmpty()
                || PositionHandover.isMarked(sql, group, "topic_id", topicId)) {
            return Map.of();
        }
        String others = "SELECT DISTINCT topic_id" + USED + " AND topic_name = ? AND topic_id <> ?";
        String count = "SELECT COUNT(*) FROM #outputs WHERE group_id = ? AND topic_id = ?";
        Map<String, Long> outputs = new TreeMap<>();
        for (String id : sql.query(others, row -> row.getString(1), group, topic, topicId)) {
            outputs.put(id, sql.query(count, row -> row.getLong(1), group, id).getFirst());
        }
        return outputs;
    }

    /**
     * The marks come first, so the processor cannot continue without them. They keep the lock id of a forbidden commit.
     * The new row has the partition -1, so it cannot collide with a row that an instance inserts.
     */
    String acceptCommand(String tablePrefix) {
        return "UPDATE " + tablePrefix + "positions SET lock_id = CASE WHEN topic_id = '" + topicId + "' THEN 0 ELSE "
                + LEFT + " END WHERE group_id = " + Sql.literal(group) + " AND topic_name = '" + topic
                + "' AND lock_id <= 0; INSERT INTO " + tablePrefix
                + "positions (group_id, topic_id, partition_id, topic_name, next_offset, lock_id) VALUES ("
                + Sql.literal(group) + ", '" + topicId + "', -1, '" + topic + "', " + ACCEPTED + ", 0);";
    }

    /** A partition without a row has no mark of its own. */
    void requireNotLeft(Sql sql) throws SQLException {
        String marked = "SELECT 1 FROM #positions WHERE group_id = ? AND topic_id = ? AND lock_id = ? LIMIT 1";
        if (!sql.query(marked, _ -> true, group, topicId, LEFT).isEmpty()) {
            throw left(sql.tablePrefix());
        }
    }

    /** The processor replaces this message with one for all topics of its cluster. */
    ConfigException left(String tablePrefix) {
        return new ConfigException("The group " + group + " has moved away from this topic " + topic + " (id " + topicId
                + "). Check bootstrap.servers, and read move.md before you run `"
                + returnCommand(tablePrefix, group, topicId) + "`");
    }

    /** {@return each topic id from which the group has moved, with the command that clears its mark} */
    static Map<String, String> leftIds(Sql sql, String group) throws SQLException {
        String marked = "SELECT DISTINCT topic_id FROM #positions WHERE group_id = ? AND lock_id = ?";
        Map<String, String> commands = new TreeMap<>();
        for (String id : sql.query(marked, row -> row.getString(1), group, LEFT)) {
            commands.put(id, returnCommand(sql.tablePrefix(), group, id));
        }
        return commands;
    }

    /** {@return the positions of all groups} */
    static Map<String, Map<TopicIdPartition, Long>> positions(Sql sql) throws SQLException {
        record Row(String group, TopicIdPartition partition, long offset) {}
        String query = "SELECT group_id, topic_id, partition_id, topic_name, next_offset FROM #positions"
                + " WHERE next_offset <> -1";
        Map<String, Map<TopicIdPartition, Long>> positions = new HashMap<>();
        for (Row row : sql.query(
                query,
                found -> new Row(
                        found.getString(1),
                        new TopicIdPartition(parse(found.getString(2)), found.getInt(3), found.getString(4)),
                        found.getLong(5)))) {
            positions.computeIfAbsent(row.group, _ -> new HashMap<>()).put(row.partition, row.offset);
        }
        return positions;
    }

    /** An operator may have mistyped an id. Such a row belongs to no topic, and must not block other groups. */
    private static Uuid parse(String topicId) {
        try {
            return Uuid.fromString(topicId);
        } catch (IllegalArgumentException _) {
            return Uuid.ZERO_UUID;
        }
    }

    private static String returnCommand(String tablePrefix, String group, String topicId) {
        return "UPDATE " + tablePrefix + "positions SET lock_id = 0 WHERE group_id = " + Sql.literal(group)
                + " AND topic_id = '" + topicId + "' AND lock_id = " + LEFT + ";";
    }
}
