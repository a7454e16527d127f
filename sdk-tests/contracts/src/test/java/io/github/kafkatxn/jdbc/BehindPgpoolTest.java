package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.postgres.Pgpool;
import io.github.kafkatxn.postgres.Postgres;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;

/** Pgpool-II sends every query that it may balance to a standby, which applies no change during the test. */
@Tag("exhaustive")
@WithThreeNodes
@EnabledIf(value = "isInstalled", disabledReason = "needs pgpool (Debian: pgpool2)")
class BehindPgpoolTest {
    private static Postgres primary;

    private final Deque<AutoCloseable> toClose = new ArrayDeque<>();
    private Shop shop;

    static boolean isInstalled() {
        return Pgpool.program().isPresent();
    }

    @BeforeAll
    static void startPrimary() {
        primary = Postgres.start();
    }

    @AfterAll
    static void stopPrimary() {
        primary.close();
    }

    @BeforeEach
    void openShop(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), primary.url());
    }

    @AfterEach
    void close() throws Exception {
        shop.close();
        for (AutoCloseable part : toClose) {
            part.close();
        }
    }

    @Test
    void theRelaySendsEachRowOnce() throws Exception {
        leaveRows("a", "b");
        Outbox outbox = shop.outbox(behindProxy());

        shop.send(outbox, List.of("c"));

        Shop.await(() -> shop.valuesUntil(shop.payments, "b").size() > 3);
        assertThat(shop.valuesUntil(shop.payments, "b")).containsExactly("first", "a", "b", "c");
        assertThat(outbox.failure()).isEmpty();
    }

    @Test
    void theRelayRefusesRowsFromAStandbyIfTheProxyIgnoresItsWrite() throws Exception {
        leaveRows("a");
        Outbox outbox = shop.outbox(behindProxy("disable_load_balance_on_write = 'off'"));

        Shop.await(() -> outbox.failure().isPresent()
                || shop.valuesUntil(shop.payments, "first").size() > 2);

        assertThat(outbox.failure().toString()).contains("A standby has answered");
        assertThat(shop.valuesUntil(shop.payments, "first")).containsExactly("first");
    }

    @Test
    void aTransformReadsItsPositionsFromThePrimary() throws Exception {
        Database proxied = behindProxy();
        JdbcTransform<String, String> transform = JdbcTransform.of(proxied, shop::pay);
        shop.order("a", "b");

        shop.start(shop.processor(transform));

        shop.assertPaid("a", "b");
        String topicId = shop.query("SELECT topic_id FROM #positions").get(0);
        PartitionRows rows = new PartitionRows(shop.name, topicId, 0, shop.orders.name());
        boolean committed = proxied.inTransaction(sql -> rows.hasReached(sql, 2));
        assertThat(committed).as("the check after a commit with callbacks").isTrue();
        assertThat(transform.groupsWithPositions(shop.orders.name())).containsExactly(shop.name);
    }

    private void leaveRows(String... values) throws Exception {
        Outbox outbox = shop.outbox(shop.database);
        shop.send(outbox, List.of("first"));
        shop.awaitEmpty("outbox");
        outbox.close();
        shop.send(outbox, List.of(values));
    }

    private Database behindProxy(String... settings) throws Exception {
        Postgres standby = primary.startLaggingStandby();
        toClose.push(standby);
        shop.pool.getHikariPoolMXBean().softEvictConnections();
        Pgpool proxy = new Pgpool(primary, standby, settings);
        toClose.push(proxy);
        HikariDataSource pool = new HikariDataSource();
        toClose.push(pool);
        pool.setJdbcUrl(proxy.url());
        pool.setMaximumPoolSize(4);
        Database database = shop.database(pool);
        List<Boolean> onStandby = database.inTransaction(
                sql -> sql.query("SELECT current_setting('transaction_read_only')::boolean", row -> row.getBoolean(1)));
        assertThat(onStandby).as("the standby answers a plain query").containsExactly(true);
        return database;
    }
}
