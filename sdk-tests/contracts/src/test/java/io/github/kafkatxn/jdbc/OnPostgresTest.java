package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.postgres.Postgres;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The contract on PostgreSQL and Apache Kafka, and restarts of both. */
@SuppressWarnings("NullAway.Init")
class OnPostgresTest extends DatabaseContract {
    private static Postgres postgres;
    private static ApacheKafka kafka;

    @BeforeAll
    static void startServers() {
        postgres = Postgres.start();
        kafka = ApacheKafka.builder().quickStart().longBrokerSessionTimeout().start();
    }

    @AfterAll
    static void stopServers() {
        postgres.close();
        kafka.close();
    }

    @BeforeEach
    void openShop() throws Exception {
        shop = new Shop(kafka.bootstrapServers(), postgres.url());
    }

    @Test
    void aConstraintThatFailsAtTheCommitBlamesOnlyItsRecord() throws Exception {
        shop.execute("ALTER TABLE #applied ADD UNIQUE (id) DEFERRABLE INITIALLY DEFERRED");
        shop.order("a", "b", "a", "c");
        shop.start(shop::pay);
        shop.assertPaid("a", "b", "c");
        assertThat(shop.valuesUntil(shop.deadLetters, "a")).containsExactly("a");
    }

    @Test
    void aValueOfTheWrongTypeBlamesOnlyItsRecord() throws Exception {
        shop.order("a", "text", "b");
        shop.start((connection, order, outputs) -> {
            shop.pay(connection, order, outputs);
            shop.execute(connection, order.value().equals("text") ? "SELECT 1 = 'x'::text" : "SELECT 1 = 1");
        });
        shop.assertPaid("a", "b");
    }

    @Test
    void withATransactionPerRecordEachRecordHasItsOwnTemporaryTable() throws Exception {
        shop.order("a", "b", "c");
        JdbcTransform<String, String> transform = JdbcTransform.of(shop.database, (connection, order, outputs) -> {
            shop.execute(connection, "CREATE TEMP TABLE IF NOT EXISTS pending (id TEXT) ON COMMIT DROP");
            shop.execute(connection, "INSERT INTO pending VALUES ('" + order.value() + "')");
            shop.execute(connection, "INSERT INTO #applied SELECT id FROM pending");
            outputs.send(shop.payments, order.key(), order.value());
        });
        shop.start(shop.processor(transform.withTransactionPerRecord()));
        shop.assertPaid("a", "b", "c");
    }

    @Test
    void anIgnoredErrorBlamesOnlyItsRecord() throws Exception {
        shop.order("a", "ignores", "b");
        shop.start((connection, order, outputs) -> {
            shop.pay(connection, order, outputs);
            if (order.value().equals("ignores")) {
                assertThatThrownBy(() -> shop.execute(connection, "SELECT 1 / 0"))
                        .isInstanceOf(SQLException.class);
            }
        });
        shop.assertPaid("a", "b");
    }

    @Test
    void theDatabaseAndTheBrokerRestartWhileRecordsAreApplied() throws Exception {
        List<String> orders = Shop.numbered("order", 900);
        shop.order(0, orders);
        Semaphore permits = new Semaphore(300);
        shop.start(shop.processor(shop.database, (connection, order, outputs) -> {
                    permits.acquire();
                    shop.pay(connection, order, outputs);
                })
                .maxAttempts(1));
        Shop.await(permits::hasQueuedThreads);
        postgres.crash();
        permits.release(300);
        postgres.restart();
        // With a single broker, a restart could lose the markers of a commit; see ApacheKafka.kill.
        Shop.await(() -> permits.availablePermits() == 0 && permits.hasQueuedThreads());
        shop.pool.getHikariPoolMXBean().softEvictConnections();
        shop.valuesUntil(shop.payments, "order" + (shop.applied().size() - 1));
        shop.admin
                .listConsumerGroupOffsets(shop.name, new ListConsumerGroupOffsetsOptions().requireStable(true))
                .all()
                .get();
        kafka.stop(1);
        permits.release(100_000);
        kafka.restart(1);
        shop.assertPaid(orders.toArray(String[]::new));
    }
}
