package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.jdbc.PartitionRows.Position;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;

/**
 * The statements that give the positions of former groups to a renamed group. The stored outputs stay behind, because
 * Kafka has committed them.
 */
final class PositionHandover {
    /**
     * The lock id of a row whose position a renamed group has taken. Its offset is the -1 of a row without a position.
     *
     * <p>Without this mark, a former group that still has a position in another topic, or an instance of it that is
     * still running, would insert a new row, and apply the records of the renamed group again. Each version of the
     * library stops at a lock id other than 0.
     */
    static final long HANDED_OVER = -3;

    private record Row(PartitionRows rows, long offset) {}

    /** Instances that start together lock the rows in one order. */
    private static final Comparator<Row> ORDER = Comparator.comparing(
            Row::rows,
            Comparator.comparing(PartitionRows::group)
                    .thenComparing(PartitionRows::topicId)
                    .thenComparingInt(PartitionRows::partition));

    private PositionHandover() {}

    /** See {@link JdbcTransform#handOver}. */
    static boolean run(
            Sql sql,
            Map<String, Map<TopicIdPartition, Long>> former,
            Set<String> inputs,
            String group,
            Map<TopicIdPartition, Long> given)
            throws SQLException {
        List<Row> taken = rowsOf(former);
        for (Row row : taken) {
            Optional<Position> found = row.rows.select(sql).filter(position -> position.offset() == row.offset);
            if (found.isEmpty()) {
                return false;
            }
            row.rows.requireUsable(sql, found.get());
        }
        for (Row row : taken) {
            // A former group that continues with other inputs may still use its retry topics.
            row.rows.set(sql, new Position(PartitionRows.NONE, inputs.contains(row.rows.topic()) ? HANDED_OVER : 0));
        }
        for (Row row : rowsOf(Map.of(group, given))) {
            Optional<Position> own = row.rows.select(sql);
            if (own.isEmpty()) {
                row.rows.insert(sql, row.offset);
            } else if (isVacant(own.get())) {
                row.rows.set(sql, new Position(row.offset, 0));
            }
        }
        return true;
    }

    private static List<Row> rowsOf(Map<String, Map<TopicIdPartition, Long>> groups) {
        List<Row> rows = new ArrayList<>();
        groups.forEach((group, positions) -> positions.forEach(
                (partition, offset) -> rows.add(new Row(new PartitionRows(group, partition), offset))));
        rows.sort(ORDER);
        return rows;
    }

    /** A group that returns to its old id finds its own marks. */
    private static boolean isVacant(Position position) {
        return position.offset() == PartitionRows.NONE && (position.lockId() == 0 || position.lockId() == HANDED_OVER);
    }

    /** @param column {@code topic_name} or {@code topic_id} */
    static boolean isMarked(Sql sql, String group, String column, String value) throws SQLException {
        String marked = "SELECT 1 FROM #positions WHERE group_id = ? AND " + column + " = ? AND lock_id = ? LIMIT 1";
        return !sql.query(marked, _ -> true, group, value, HANDED_OVER).isEmpty();
    }

    static Set<Uuid> markedIds(Sql sql, String group) throws SQLException {
        String marked = "SELECT DISTINCT topic_id FROM #positions WHERE group_id = ? AND lock_id = ?";
        return Set.copyOf(sql.query(marked, row -> Uuid.fromString(row.getString(1)), group, HANDED_OVER));
    }

    static ConfigException refusal(String tablePrefix, String group, String topic) {
        return new ConfigException("A renamed group has taken over the topic " + topic + " from the group " + group
                + ", which would apply the records of that group again. Use the new group id. To return to the old id,"
                + " give it the offsets of the new group, and name the new id in formerGroups (Spring Boot:"
                + " former-groups). Only if both groups must apply each record, run `DELETE FROM " + tablePrefix
                + "positions WHERE group_id = " + Sql.literal(group) + " AND topic_name = '" + topic
                + "' AND lock_id = " + HANDED_OVER + ";`");
    }
}
