package io.github.kafkatxn.jdbc;

import java.sql.SQLException;
import java.util.Map;
import java.util.TreeMap;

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

    private static final String USED = " FROM #positions WHERE group_id = ? AND next_offset <> -1";

    /** {@return the other ids of the topic, with their number of rows of outputs; empty if this id is in use} */
    Map<String, Long> formerIds(Sql sql) throws SQLException {
        if (!sql.query("SELECT 1" + USED + " AND topic_id = ? LIMIT 1", row -> true, group, topicId)
                .isEmpty()) {
            return Map.of();
        }
        String others = "SELECT DISTINCT topic_id" + USED + " AND topic_name = ? AND topic_id <> ?";
        String count = "SELECT COUNT(*) FROM #outputs WHERE group_id = ? AND topic_id = ?";
        Map<String, Long> outputs = new TreeMap<>();
        for (String id : sql.query(others, row -> row.getString(1), group, topic, topicId)) {
            outputs.put(id, sql.query(count, row -> row.getLong(1), group, id).get(0));
        }
        return outputs;
    }

    /** The row has the partition -1, so it cannot collide with a row that an instance inserts. */
    String acceptCommand(String tablePrefix) {
        return "INSERT INTO " + tablePrefix
                + "positions (group_id, topic_id, partition_id, topic_name, next_offset, lock_id)" + " VALUES ('"
                + group.replace("'", "''") + "', '" + topicId + "', -1, '" + topic + "', " + ACCEPTED + ", 0);";
    }
}
