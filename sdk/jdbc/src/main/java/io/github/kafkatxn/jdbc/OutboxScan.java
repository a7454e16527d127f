package io.github.kafkatxn.jdbc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the oldest rows of an outbox, from one takeover to the next.
 *
 * <p>The database keeps deleted rows while an older snapshot exists, for example during a backup. A search from the
 * lowest id would read all of them. So the search skips the ids that are {@linkplain SettledIds settled} and had no row
 * afterwards.
 *
 * <p>A person can still use those ids, by resetting the sequence or by inserting a saved row. {@link #OVERLAP} and
 * {@link #FULL_SCAN_INTERVAL} exist only for that case.
 */
final class OutboxScan {
    /** A sequence that was reset passes these ids below the floor, before a new row can overtake a skipped one. */
    private static final int OVERLAP = 1_000;

    private static final Duration FULL_SCAN_INTERVAL = Duration.ofMinutes(1);
    private static final int MAX_BATCH_BYTES = 4 << 20;

    final SettledIds settled = new SettledIds();
    private final TopicIndex index = new TopicIndex();

    /**
     * The most rows that a search measures. MySQL reads a whole row to find its size, so this number falls after a
     * search that has found more bytes than a batch takes.
     */
    private int window = Integer.MAX_VALUE;

    /** No row below this id exists or will exist, except those of {@link #lastHeld}. */
    private long floor = SettledIds.NONE;

    private Map<String, Long> lastHeld = Map.of();
    private long lastFullScan;

    private record Row(long id, long bytes) {}

    /**
     * {@return the ids of the next batch} Reads only the sizes, because drivers load a whole result into memory.
     *
     * @param held for some topics, the id from which their rows must wait
     * @param now the value of {@link System#nanoTime()}
     */
    List<Long> oldest(Sql sql, int limit, Map<String, Long> held, long now) throws SQLException {
        floor = Math.min(floor, settled.bound());
        lastHeld.forEach((topic, id) -> floor = id.equals(held.get(topic)) ? floor : Math.min(floor, id));
        lastHeld = held;
        boolean full = floor <= OVERLAP || now - lastFullScan > FULL_SCAN_INTERVAL.toNanos();
        if (full) {
            lastFullScan = now;
        }
        int count = Math.min(limit, window);
        List<Row> rows = !held.isEmpty() && index.exists(sql, now)
                ? measure(sql, index.oldest(sql, count, held))
                : read(sql, full ? Long.MIN_VALUE : floor - OVERLAP, count, held);
        long first = rows.isEmpty() ? Long.MAX_VALUE : rows.getFirst().id();
        if (first < floor) {
            settled.reset();
            return oldest(sql, limit, held, now);
        }
        floor = Math.min(first, settled.bound());

        List<Long> ids = new ArrayList<>();
        long bytes = 0;
        for (Row row : rows) {
            if (bytes < MAX_BATCH_BYTES) {
                ids.add(row.id());
            }
            bytes += row.bytes();
        }
        window = ids.size() < rows.size() ? 2 * ids.size() : Math.max(window, 2 * ids.size());
        return ids;
    }

    /** Keeps the id of a row that was deleted meanwhile, because an empty result would raise the floor. */
    private static List<Row> measure(Sql sql, List<Long> ids) throws SQLException {
        if (ids.isEmpty()) {
            return List.of();
        }
        Map<Long, Long> sizes = new HashMap<>();
        sql.query(
                        "SELECT id, OCTET_LENGTH(content) FROM #outbox WHERE id IN (" + Sql.list(ids) + ")",
                        row -> new Row(row.getLong(1), row.getLong(2)))
                .forEach(row -> sizes.put(row.id(), row.bytes()));
        return ids.stream().map(id -> new Row(id, sizes.getOrDefault(id, 0L))).toList();
    }

    private static List<Row> read(Sql sql, long from, int limit, Map<String, Long> held) throws SQLException {
        List<Object> parameters = new ArrayList<>(List.of(from));
        held.forEach((topic, id) -> parameters.addAll(List.of(topic, id)));
        parameters.add(limit);
        return sql.query(
                "SELECT id, OCTET_LENGTH(content) FROM #outbox WHERE id >= ?"
                        + " AND (topic_name <> ? OR id < ?)".repeat(held.size()) + " ORDER BY id LIMIT ?",
                row -> new Row(row.getLong(1), row.getLong(2)),
                parameters.toArray());
    }
}
