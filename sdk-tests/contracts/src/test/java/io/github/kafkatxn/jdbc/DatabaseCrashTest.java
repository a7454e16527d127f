package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.util.DriverDataSource;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.postgres.Postgres;
import io.github.kafkatxn.processor.Processor;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * PostgreSQL with {@code synchronous_commit=off} crashes after each transaction of the library in turn. Each
 * transaction gets a new connection, which hides the crash as a pool can. A crash inside a transaction only undoes it.
 */
@Tag("exhaustive")
@WithThreeNodes
class DatabaseCrashTest {
    @AutoClose
    private static final Postgres POSTGRES = Postgres.start();

    private final DataSource connections = new DriverDataSource(POSTGRES.url(), null, new Properties(), null, null);
    private final Set<List<List<String>>> crashedAt = new HashSet<>();

    @AutoClose
    private Shop shop;

    @BeforeEach
    void openShop(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), POSTGRES.url());
        shop.execute("ALTER TABLE #applied ADD number SERIAL");
        try (Connection connection = connections.getConnection()) {
            // The operating system survives, so the crash loses exactly what the server has not written.
            for (String setting : List.of("synchronous_commit = off", "wal_writer_delay = '10s'", "fsync = off")) {
                shop.execute(connection, "ALTER SYSTEM SET " + setting);
            }
            shop.execute(connection, "CHECKPOINT");
        }
        crash();
    }

    /** A crash may undo a request. Kafka must then not have its record, and must have the one that reuses its id. */
    @Test
    void theOutboxSendsExactlyTheRequestsThatSurvive() throws Exception {
        Outbox writer = shop.outbox(shop.database);
        writer.close();
        for (int step = 1; step <= 12; step++) {
            String round = "-" + step;
            AtomicInteger commitsLeft = new AtomicInteger(step);
            CountDownLatch restarted = new CountDownLatch(1);
            Outbox relay = shop.outbox(shop.database(ObservedDataSource.of(connections, reached -> {
                int left = reached.equals("after commit") ? commitsLeft.decrementAndGet() : -1;
                if (left > 0) {
                    request(writer, "before" + left + round);
                } else if (left == 0) {
                    crash();
                    request(writer, "after" + round);
                    restarted.countDown();
                }
            })));
            Shop.await(() -> restarted.getCount() == 0);
            shop.awaitEmpty("outbox");
            relay.close();
        }
        assertThat(shop.valuesUntil(shop.payments, "after-12"))
                .containsExactlyElementsOf(shop.query("SELECT id FROM #applied ORDER BY number"));
    }

    @Test
    void aTransformAppliesEachRecordOnce() throws Exception {
        List<String> orders = Shop.numbered("order", 3);
        Processor processor = shop.start(shop.processor(
                        shop.database(ObservedDataSource.of(connections, step -> {
                            if (step.equals("after commit")) {
                                crashUnlessRepeated();
                            }
                        })),
                        shop::pay)
                .maxAttempts(1));
        for (String order : orders) {
            shop.order(order);
            shop.valuesUntil(shop.payments, order);
        }
        processor.close();

        synchronized (this) {
            shop.assertPaid(orders.toArray(String[]::new));
        }
    }

    /** Crashes once in each state of the tables, so that the processor can repeat a step that the crash undoes. */
    private synchronized void crashUnlessRepeated() throws SQLException {
        if (crashedAt.add(List.of(
                shop.query("SELECT next_offset FROM #positions"), shop.query("SELECT next_offset FROM #outputs")))) {
            crash();
        }
    }

    private void request(Outbox outbox, String value) throws SQLException {
        shop.database.inTransaction(sql -> {
            outbox.send(sql.connection(), shop.payments, value, value);
            return sql.update("INSERT INTO #applied VALUES (?)", value);
        });
    }

    private void crash() {
        POSTGRES.crash();
        POSTGRES.restart();
        shop.pool.getHikariPoolMXBean().softEvictConnections();
    }
}
