package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.postgres.Postgres;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The relay on PostgreSQL skips the ids of deleted rows, and no other ids. */
@Tag("exhaustive")
@WithThreeNodes
class OutboxScanTest {
    private static final int DEAD_ROWS = 20_000;
    private static final String INSERT = "INSERT INTO #outbox (topic_name, content) VALUES ('%s', '')";

    @AutoClose
    private static final Postgres POSTGRES = Postgres.start();

    private final OutboxScan scan = new OutboxScan();
    private Map<String, Long> held = Map.of();
    private long now;

    @AutoClose
    private Shop shop;

    @BeforeAll
    static void allowPreparedTransactions() throws SQLException {
        try (Connection connection = DriverManager.getConnection(POSTGRES.url())) {
            new Sql(connection, "").update("ALTER SYSTEM SET max_prepared_transactions = 1");
        }
        POSTGRES.crash();
        POSTGRES.restart();
    }

    @BeforeEach
    void openShop(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), POSTGRES.url());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anIdleRelayDoesNotReadTheRowsThatAnOldSnapshotKeeps(boolean mayReadSequence) throws Exception {
        shop.execute("CREATE ROLE #user");
        shop.execute("GRANT SELECT, INSERT, UPDATE, DELETE ON #outbox, #relay TO #user");
        try (Connection backup = begin();
                HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(POSTGRES.url());
            pool.setConnectionInitSql(mayReadSequence ? null : "SET ROLE " + shop.name + "_user");
            shop.execute(backup, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1");
            addDeadRows();
            try (Outbox outbox = shop.outbox(shop.database(pool))) {
                if (!mayReadSequence) {
                    shop.send(outbox, List.of("a"));
                }

                Shop.await(() -> rowsPerIndexScan() < DEAD_ROWS / 10);
            }
        }
    }

    /** The trigger pauses the insert after it has taken its id, and before its transaction has an id. */
    @Test
    void aRowWhoseInsertIsStillRunningComesFirst() throws Exception {
        shop.execute("CREATE FUNCTION #pause() RETURNS TRIGGER LANGUAGE plpgsql AS"
                + " $$ BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NEW; END $$");
        shop.execute("CREATE TRIGGER pause BEFORE INSERT ON #outbox FOR EACH ROW"
                + " WHEN (NEW.topic_name = 'slow') EXECUTE FUNCTION #pause()");
        addDeadRows();
        try (Connection pause = begin();
                Connection slow = shop.pool.getConnection()) {
            shop.execute(pause, "SELECT pg_advisory_xact_lock(1)");
            FutureTask<Void> insert = new FutureTask<>(() -> {
                shop.execute(slow, INSERT.formatted("slow"));
                return null;
            });
            new Thread(insert).start();
            Shop.await(() ->
                    !shop.query("SELECT 1 FROM pg_locks WHERE NOT granted").isEmpty());
            addDeadRows();
            idle();
            pause.commit();
            insert.get();
        }
        insert("later");

        assertThat(oldest()).containsExactly(DEAD_ROWS + 1L, 2 * DEAD_ROWS + 2L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLowIdThatCommitsLateComesFirst(boolean prepared) throws Exception {
        try (Connection slow = begin()) {
            shop.execute(slow, INSERT.formatted("slow"));
            addDeadRows();
            idle();
            if (prepared) {
                shop.execute(slow, "PREPARE TRANSACTION 'slow'");
                idle();
                slow.setAutoCommit(true);
            }
            shop.execute(slow, prepared ? "COMMIT PREPARED 'slow'" : "COMMIT");
        }
        insert("later");
        advance();

        assertThat(oldest()).containsExactly(1L, DEAD_ROWS + 2L);
    }

    /** Without auto-commit, the pool leaves the transaction of its own query open. */
    @Test
    void anOldSnapshotOfAPooledConnectionHidesNoRow() throws Exception {
        Outbox outbox = shop.outbox(shop.database);
        outbox.close();
        try (HikariDataSource pool = new HikariDataSource();
                Connection slow = begin()) {
            pool.setJdbcUrl(POSTGRES.url());
            pool.setAutoCommit(false);
            pool.setTransactionIsolation("TRANSACTION_REPEATABLE_READ");
            pool.setConnectionInitSql("SELECT 1");
            pool.setMaximumPoolSize(2);
            OutboxTables tables = new OutboxTables(new OutboxSchema(shop.database(pool)), shop.name);
            tables.takeOver(tables.relayRow());
            Shop.await(() -> pool.getHikariPoolMXBean().getIdleConnections() == 2);
            outbox.send(slow, shop.payments, "key", "slow");
            addDeadRows();
            slow.commit();
            tables.heartbeat();
            // A request takes the connection that the relay has used so far.
            Connection request = pool.getConnection();
            tables.beginBatch(10, held, 0);
            request.close();
            shop.send(outbox, List.of("later"));

            assertThat(tables.beginBatch(10, held, 0).orElseThrow().records().keySet())
                    .containsExactly(1L, DEAD_ROWS + 2L);
        }
    }

    @Test
    void idsSettleAlthoughSomeRequestIsAlwaysOpen() throws Exception {
        try (Connection first = begin();
                Connection second = begin()) {
            shop.execute(first, INSERT.formatted("first"));
            advance();
            shop.execute(second, INSERT.formatted("second"));
            first.commit();
            advance();

            assertThat(scan.settled.bound()).isEqualTo(2);
        }
    }

    @Test
    void noIdSettlesIfSessionsCacheIds() throws Exception {
        shop.execute("ALTER TABLE #outbox ALTER id SET CACHE 10");
        addDeadRows();
        idle();

        assertThat(scan.settled.bound()).isEqualTo(SettledIds.NONE);
    }

    @Test
    void theRowOfAHeldTopicComesFirstAfterItsRelease() throws Exception {
        insert("held");
        held = Map.of("held", 1L);
        addDeadRows();
        insert("held");
        idle();

        held = Map.of();

        assertThat(oldest()).containsExactly(1L, DEAD_ROWS + 2L);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2 * DEAD_ROWS})
    void theSequenceMayRestart(int newRows) throws Exception {
        addDeadRows();
        idle();

        shop.execute("TRUNCATE #outbox RESTART IDENTITY");
        addRows("new", newRows);
        advance();

        assertThat(oldest()).startsWith(1L);
    }

    @Test
    void aSavedRowMayReturnWithItsId() throws Exception {
        addDeadRows();
        idle();

        shop.execute("INSERT INTO #outbox OVERRIDING SYSTEM VALUE VALUES (7, 'saved', '')");
        now += Duration.ofMinutes(2).toNanos();

        assertThat(oldest()).containsExactly(7L);
    }

    private void idle() throws SQLException {
        for (int i = 0; i < 3; i++) {
            advance();
            assertThat(oldest()).isEmpty();
        }
    }

    private void advance() throws SQLException {
        shop.database.inTransaction(sql -> {
            scan.settled.advance(sql);
            return true;
        });
    }

    private List<Long> oldest() throws SQLException {
        return shop.database.inTransaction(sql -> scan.oldest(sql, 10, held, now));
    }

    private Connection begin() throws SQLException {
        Connection connection = shop.pool.getConnection();
        connection.setAutoCommit(false);
        return connection;
    }

    private void insert(String topic) throws SQLException {
        addRows(topic, 1);
    }

    private void addRows(String topic, int count) throws SQLException {
        shop.execute("INSERT INTO #outbox (topic_name, content) SELECT '%s', '' FROM generate_series(1, %d)"
                .formatted(topic, count));
    }

    private void addDeadRows() throws SQLException {
        addRows("dead", DEAD_ROWS);
        shop.execute("DELETE FROM #outbox WHERE topic_name = 'dead'");
    }

    private long rowsPerIndexScan() throws SQLException {
        long rows = statistic("idx_tup_read");
        long scans = statistic("idx_scan");
        Shop.await(() -> statistic("idx_scan") > scans + 10);
        long newScans = statistic("idx_scan") - scans;
        return (statistic("idx_tup_read") - rows) / newScans;
    }

    private long statistic(String column) throws SQLException {
        return Long.parseLong(shop.query("SELECT " + column + " FROM pg_stat_user_indexes WHERE relname = '#outbox'")
                .get(0));
    }
}
