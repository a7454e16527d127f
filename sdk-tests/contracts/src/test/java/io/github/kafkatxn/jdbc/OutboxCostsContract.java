package io.github.kafkatxn.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import java.io.InputStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How much the database reads while the relay searches for its next batch, by the counters of the server. */
abstract class OutboxCostsContract {
    private static final AtomicInteger TABLES = new AtomicInteger();

    @AutoClose
    private final HikariDataSource pool = new HikariDataSource();

    private final Database database = Database.of(pool).withTablePrefix("costs" + TABLES.incrementAndGet() + "_");
    private final OutboxScan scan = new OutboxScan();
    private long now;
    long rowsRead;

    OutboxCostsContract(String url) {
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(2);
    }

    @BeforeEach
    void createTables() throws SQLException {
        database.createTables();
    }

    @Test
    void onlyLargeRowsMakeTheNextBatchesSmaller() throws Exception {
        insert("small", 1, 1);
        take(100, Map.of());
        insert("small", 100, 1);
        assertThat(take(100, Map.of())).hasSize(100);

        insert("large", 4, 1 << 20);
        insert("small", 100, 1);
        for (int expected : List.of(4, 8, 16, 32)) {
            assertThat(take(100, Map.of())).hasSize(expected);
        }
    }

    @Test
    void withTheIndexAPollDoesNotReadTheHeldRows() throws Exception {
        Map<String, Long> held = Map.of("held", 1L);
        insert("held", 10_000, 1);
        assertThat(take(1_000, held)).isEmpty();
        assertThat(rowsRead).isGreaterThanOrEqualTo(10_000);

        createIndex();
        now += Duration.ofMinutes(1).toNanos();
        for (int round = 0; round < 2; round++) {
            insert("before", 1, 1);
            insert("held", 10_000, 1);
            insert("other", 1, 1);
            rowsRead = 0;

            assertThat(take(1_000, held)).hasSize(2);
            assertThat(rowsRead).isLessThan(200);
        }
    }

    @Test
    void theIndexChangesNoBatch() throws Exception {
        long seed = new Random().nextLong();
        System.out.println("seed " + seed);
        Random random = new Random(seed);
        createIndex();
        for (int i = 0; i < 40; i++) {
            insert("topic" + random.nextInt(12), 1 + random.nextInt(random.nextBoolean() ? 3 : 70), 1);
        }
        long from = random.nextInt(1_000);
        String query =
                "SELECT id FROM #outbox WHERE topic_name <> 'topic3' AND (topic_name <> 'topic7' OR id < ?) ORDER BY id LIMIT ?";
        List<Long> expected;
        do {
            int limit = 1 + random.nextInt(120);
            expected = database.inTransaction(sql -> sql.query(query, row -> row.getLong(1), from, limit));
            assertThat(take(limit, Map.of("topic3", 1L, "topic7", from))).isEqualTo(expected);
        } while (!expected.isEmpty());
    }

    @Test
    void theIndexFindsALowIdThatCommitsLast() throws Exception {
        Map<String, Long> held = Map.of("held", 1L);
        createIndex();
        insert("held", 1, 1);
        try (Connection slow = pool.getConnection()) {
            slow.setAutoCommit(false);
            new Sql(slow, database.tablePrefix)
                    .update("INSERT INTO #outbox (topic_name, content) VALUES ('other', '')");
            insert("other", 1, 1);
            assertThat(take(10, held)).containsExactly(3L);
            slow.commit();
        }

        assertThat(take(10, held)).containsExactly(2L);
    }

    private void createIndex() throws Exception {
        try (InputStream file = Database.class.getResourceAsStream("outbox-index.sql")) {
            String statement = new String(file.readAllBytes(), UTF_8).replace("kafka_txn_", "#");
            database.inTransaction(sql -> sql.update(statement));
        }
    }

    void insert(String topic, int rows, int bytes) throws SQLException {
        database.inTransaction(sql -> sql.update(
                "INSERT INTO #outbox (topic_name, content) SELECT ?, REPEAT('x', ?)"
                        + (sql.isPostgres()
                                ? "::bytea FROM generate_series(1, " + rows + ")"
                                : " FROM seq_1_to_" + rows),
                topic,
                bytes));
    }

    /** Finds the next batch, and deletes it. */
    List<Long> take(int limit, Map<String, Long> held) throws SQLException {
        return database.inTransaction(sql -> {
            long before = counter(sql);
            List<Long> ids = scan.oldest(sql, limit, held, now);
            rowsRead += counter(sql) - before;
            for (long id : ids) {
                sql.update("DELETE FROM #outbox WHERE id = ?", id);
            }
            return ids;
        });
    }

    private static long counter(Sql sql) throws SQLException {
        String query = sql.isPostgres()
                ? "SELECT 1, SUM(pg_stat_get_xact_tuples_returned(oid)) FROM pg_class WHERE relname LIKE '#outbox%'"
                : "SHOW SESSION STATUS LIKE 'Rows_read'";
        return sql.query(query, row -> row.getLong(2)).get(0);
    }
}
