package io.github.kafkatxn.jdbc;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the oldest rows of an outbox with the optional index of {@code outbox-index.sql}, and jumps over the backlog of
 * each held topic. Each search starts at the first row of each topic, because a low id can commit last.
 */
final class TopicIndex {
    /** One query covers many topics with few rows, and reads little of a held topic. */
    private static final int PAGE = 50;

    /** An operator may create the index while rows are held. */
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

    private @Nullable Long checkedAt;
    private boolean exists;

    private record Entry(String topic, long id) {
        boolean isHeld(Map<String, Long> held) {
            Long from = held.get(topic);
            return from != null && id >= from;
        }
    }

    /** {@return whether the table had the index, under any name, shortly before this {@link System#nanoTime()}} */
    boolean exists(Sql sql, long now) throws SQLException {
        if (checkedAt == null || now - checkedAt > CHECK_INTERVAL.toNanos()) {
            exists = sql.isPostgres() ? existsInPostgres(sql) : sql.isMySql() && existsInMySql(sql);
            checkedAt = now;
        }
        return exists;
    }

    private static boolean existsInPostgres(Sql sql) throws SQLException {
        String query = "SELECT 1 FROM pg_index WHERE indrelid = ?::regclass AND indisvalid"
                + " AND pg_get_indexdef(indexrelid) LIKE '% USING btree (topic_name, id)'";
        return !sql.query(query, _ -> true, sql.tablePrefix() + "outbox").isEmpty();
    }

    private static boolean existsInMySql(Sql sql) throws SQLException {
        List<Map.Entry<String, String>> columns = sql.query(
                "SHOW INDEX FROM #outbox WHERE Sub_part IS NULL",
                row -> Map.entry(row.getString("Key_name"), String.valueOf(row.getString("Column_name"))));
        return columns.stream()
                .collect(groupingBy(Map.Entry::getKey, mapping(Map.Entry::getValue, toList())))
                .containsValue(List.of("topic_name", "id"));
    }

    /**
     * {@return the lowest ids that are not held, in order} All ids of a topic come from one query. Otherwise a commit
     * between two queries could add the later row of a transaction without its earlier one.
     *
     * @param held for some topics, the id from which their rows must wait
     */
    List<Long> oldest(Sql sql, int limit, Map<String, Long> held) throws SQLException {
        TreeSet<Long> ids = new TreeSet<>();
        String after = "";
        while (after != null) {
            List<Entry> page = new ArrayList<>(read(sql, ">", after, PAGE));
            Entry last = page.size() < PAGE ? null : page.get(PAGE - 1);
            if (last != null && !last.isHeld(held)) {
                page.removeIf(entry -> entry.topic().equals(last.topic()));
                // With "=", the database may prefer the primary key, and pass over the held rows.
                read(sql, ">=", last.topic(), limit).stream()
                        .filter(entry -> entry.topic().equals(last.topic()))
                        .forEach(page::add);
            }
            page.stream().filter(entry -> !entry.isHeld(held)).forEach(entry -> ids.add(entry.id()));
            while (ids.size() > limit) {
                ids.pollLast();
            }
            after = last == null ? null : last.topic();
        }
        return List.copyOf(ids);
    }

    private static List<Entry> read(Sql sql, String comparison, String topic, int limit) throws SQLException {
        return sql.query(
                "SELECT topic_name, id FROM #outbox WHERE topic_name " + comparison
                        + " ? ORDER BY topic_name, id LIMIT ?",
                row -> new Entry(row.getString(1), row.getLong(2)),
                topic,
                limit);
    }
}
