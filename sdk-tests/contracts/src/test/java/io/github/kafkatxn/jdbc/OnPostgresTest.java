package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.util.DriverDataSource;
import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.ClusterProbe;
import io.github.kafkatxn.postgres.Postgres;
import io.github.kafkatxn.processor.Processor;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The contract on PostgreSQL and Apache Kafka, and restarts of both. */
@SuppressWarnings("NullAway.Init")
@Tag("exhaustive")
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
    void aStreamThatCannotBeDecodedIsNoOutage() throws Exception {
        shop.order("invalid!", "good");
        shop.start((connection, order, outputs) -> {
            try (PreparedStatement statement = connection.prepareStatement("SELECT ?")) {
                byte[] encoded = order.value().getBytes(StandardCharsets.UTF_8);
                statement.setBinaryStream(1, Base64.getDecoder().wrap(new ByteArrayInputStream(encoded)));
            }
            shop.pay(connection, order, outputs);
        });

        shop.assertPaid("good");
    }

    @Test
    void aTransformMayMakeItsConnectionWritable() throws Exception {
        shop.order("a");
        shop.start((connection, order, outputs) -> {
            connection.setReadOnly(false);
            shop.pay(connection, order, outputs);
        });
        shop.assertPaid("a");
    }

    @Test
    void aStatementThatNeedsANewTransactionStopsTheProcessor() throws Exception {
        shop.order("a");
        Processor processor = shop.start((connection, order, outputs) -> {
            try (Statement statement = connection.createStatement()) {
                statement.execute("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE");
            }
        });
        assertThat(Shop.stopMessage(processor)).contains("Remove the statement", "before any query");
    }

    @Test
    void aConstraintThatFailsAtTheCommitBlamesOnlyItsRecord() throws Exception {
        shop.execute("ALTER TABLE #applied ADD UNIQUE (id) DEFERRABLE INITIALLY DEFERRED");
        shop.order("a", "b", "a", "c");
        shop.start(shop::pay);
        shop.assertPaid("a", "b", "c");
        assertThat(shop.valuesUntil(shop.deadLetters, "a")).containsExactly("a");
    }

    @ParameterizedTest(name = "{index}") // A report in XML cannot contain the NUL character.
    @ValueSource(strings = {"SELECT 'NaN'::numeric::int", "SELECT 'a\0b'"})
    void anErrorThatMakesThePoolCloseTheConnectionBlamesOnlyItsRecord(String invalid) throws Exception {
        shop.order("a", "odd", "b");
        shop.start((connection, order, outputs) -> {
            shop.pay(connection, order, outputs);
            shop.execute(connection, order.value().equals("odd") ? invalid : "SELECT 1");
        });
        shop.assertPaid("a", "b");
        assertThat(shop.valuesUntil(shop.deadLetters, "odd")).containsExactly("odd");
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

    @ParameterizedTest
    @ValueSource(strings = {"SELECT 1 / 0", "SELECT to_tsquery('shoes &')"})
    void anIgnoredErrorBlamesOnlyItsRecord(String failing) throws Exception {
        shop.order("a", "ignores", "b");
        shop.start((connection, order, outputs) -> {
            shop.pay(connection, order, outputs);
            if (order.value().equals("ignores")) {
                assertThatThrownBy(() -> shop.execute(connection, failing)).isInstanceOf(SQLException.class);
            }
        });
        shop.assertPaid("a", "b");
    }

    /** The triggers see the setting of each transaction whose commit precedes a commit in Kafka. */
    @Test
    void commitsAreDurableEvenIfThePoolDoesNotWaitForTheDisk() throws Exception {
        shop.execute("CREATE TABLE #seen (setting TEXT)");
        shop.execute("CREATE FUNCTION #see() RETURNS TRIGGER LANGUAGE plpgsql AS $$ BEGIN INSERT INTO #seen VALUES"
                + " (TG_ARGV[0] || ' ' || current_setting('synchronous_commit')); RETURN NEW; END $$");
        shop.execute("CREATE TRIGGER see AFTER INSERT ON #outputs FOR EACH ROW EXECUTE FUNCTION #see('transform')");
        shop.execute("CREATE TRIGGER see AFTER UPDATE OF batch_id ON #relay FOR EACH ROW"
                + " WHEN (NEW.batch_id IS NOT NULL) EXECUTE FUNCTION #see('outbox')");
        Database asynchronous = shop.database(connectingWith("synchronous_commit=off"));

        shop.order("a");
        shop.start(shop.processor(asynchronous, shop::pay));
        shop.assertPaid("a");
        shop.send(shop.outbox(asynchronous), List.of("b"));
        shop.valuesUntil(shop.payments, "b");

        assertThat(shop.query("SELECT setting FROM #seen")).containsOnly("transform on", "outbox on");
    }

    @Test
    void theRelayDoesNotRepeatARowThatItsDeleteLeavesInTheTable() throws Exception {
        shop.execute("CREATE RULE keep AS ON DELETE TO #outbox DO INSTEAD NOTHING");
        Outbox outbox = shop.outbox(shop.database);
        shop.send(outbox, List.of("a", "b"));

        Shop.await(() -> outbox.failure().isPresent()
                || shop.valuesUntil(shop.payments, "a").size() > 2);
        assertThat(outbox.failure().toString()).contains("rows 1 of", "DELETE does not remove them");

        shop.execute("DROP RULE keep ON #outbox");
        assertThat(shop.valuesUntil(shop.payments, "b")).containsExactly("a", "b");
    }

    @Test
    void createTablesNeedsNoPermissionIfTheTablesExist() throws Exception {
        shop.execute("CREATE ROLE #user");
        shop.execute("GRANT SELECT ON ALL TABLES IN SCHEMA public TO #user");

        assertThatCode(shop.database(connectingWith("role=" + shop.name + "_user"))::createTables)
                .doesNotThrowAnyException();
    }

    @Test
    void aSecondUserOfTheOutboxLearnsWhichGrantItLacks() throws Exception {
        shop.execute("CREATE ROLE #user");
        shop.execute("GRANT INSERT ON #outbox TO #user");
        Outbox outbox = shop.outbox(shop.database);
        String role = shop.name + "_user";
        try (Connection request = DriverManager.getConnection(postgres.url() + "&options=-c%20role=" + role)) {
            request.setAutoCommit(false);
            assertThatThrownBy(() -> outbox.send(request, shop.payments, "a", "a"))
                    .hasMessageContaining("SELECT on " + shop.name + "_relay")
                    .hasMessageNotContaining("createTables");
            request.rollback();

            shop.execute("GRANT SELECT ON #relay TO #user");
            outbox.send(request, shop.payments, "b", "b");
            request.commit();
        }

        assertThat(shop.valuesUntil(shop.payments, "b")).containsExactly("b");
    }

    /** The driver ignores the interrupt for longer than the processor accepts from other transforms. */
    @Test
    void aStatementThatWaitsLongerThanTheTransformTimeoutDoesNotStopTheProcessor() throws Exception {
        AtomicBoolean first = new AtomicBoolean(true);
        shop.order("a");

        shop.start(shop.processor(shop.database, (connection, order, outputs) -> {
                    shop.execute(connection, first.getAndSet(false) ? "SELECT pg_sleep(14)" : "SELECT 1");
                    shop.pay(connection, order, outputs);
                })
                .transformTimeout(Duration.ofSeconds(3)));

        shop.assertPaid("a");
    }

    @Test
    void theStopAfterAChangeOfTheSearchPathNamesIt() throws Exception {
        shop.order("a");

        Processor processor =
                shop.start((connection, order, outputs) -> shop.execute(connection, "SET LOCAL search_path = tenant"));

        assertThat(Shop.stopMessage(processor)).contains("search_path or the schema");
    }

    @Test
    void theOutageNamesTheSearchPathIfItsSchemaHasTheSameTables() throws Exception {
        shop.execute("CREATE SCHEMA #tenant");
        shop.execute("CREATE TABLE #tenant.#positions (LIKE #positions)");
        shop.execute("CREATE TABLE #tenant.#outputs (LIKE #outputs)");
        shop.order("a");
        try (CapturedLog log = new CapturedLog()) {
            shop.start((connection, order, outputs) -> shop.execute(connection, "SET LOCAL search_path = #tenant"));

            Shop.await(() -> !log.lines("Could not store the outputs").isEmpty());
            assertThat(log.lines("Could not store the outputs")).anyMatch(line -> line.contains("search_path"));
        }
    }

    private static DataSource connectingWith(String setting) {
        Properties properties = new Properties();
        properties.setProperty("options", "-c " + setting);
        return new DriverDataSource(postgres.url(), null, properties, null, null);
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
        ClusterProbe.awaitMarkers(shop.admin);
        kafka.stop(1);
        permits.release(100_000);
        kafka.restart(1);
        shop.assertPaid(orders.toArray(String[]::new));
    }

    @Test
    void aLockTimeoutAfterTheTransformTimeoutCountsAsAFailedAttempt() throws Exception {
        try (Connection other = shop.pool.getConnection()) {
            other.setAutoCommit(false);
            shop.execute(other, "LOCK TABLE #applied");
            shop.order("a");
            shop.start(shop.processor(shop.database, (connection, order, outputs) -> {
                        shop.execute(connection, "SET LOCAL lock_timeout = '2s'");
                        shop.pay(connection, order, outputs);
                    })
                    .transformTimeout(Duration.ofSeconds(1))
                    .maxAttempts(1));
            assertThat(shop.valuesUntil(shop.deadLetters, "a")).containsExactly("a");
        }
    }
}
