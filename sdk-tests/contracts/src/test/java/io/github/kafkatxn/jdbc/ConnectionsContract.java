package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.processor.Processor;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** After a failover, a pool has connections that are silent or read-only. */
abstract class ConnectionsContract {
    private final String url;

    @AutoClose
    private Shop shop;

    ConnectionsContract(String url) {
        this.url = url;
    }

    @BeforeEach
    void openShop(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), url);
    }

    @Test
    void theRelayReportsASilentDatabaseAndContinues() throws Exception {
        AtomicReference<Outbox> running = new AtomicReference<>();
        AtomicBoolean silenced = new AtomicBoolean();
        AtomicBoolean reported = new AtomicBoolean();
        try (SilentAddress address = new SilentAddress(url);
                Outbox outbox = shop.outbox(shop.database(ObservedDataSource.of(address.pool(), step -> {
                    if (running.get() != null && step.equals("before commit")) {
                        if (!silenced.getAndSet(true)) {
                            address.silence();
                        } else if (running.get().failure().toString().contains("has not responded")) {
                            reported.set(true);
                        }
                    }
                })))) {
            shop.send(outbox, List.of("a"));
            shop.awaitEmpty("outbox");
            running.set(outbox);
            shop.send(outbox, List.of("b"));

            Shop.await(() -> reported.get() && outbox.failure().isEmpty());
            shop.send(outbox, List.of("c"));
            assertThat(shop.valuesUntil(shop.payments, "c")).containsExactly("a", "b", "c");
        }
    }

    /** With one attempt, a timeout that counted against the record would make it a dead letter. */
    @ParameterizedTest
    @ValueSource(strings = {"before executeUpdate", "before commit"})
    void aRecordIsAppliedOnceIfTheDatabaseGoesSilent(String silentStep) throws Exception {
        AtomicBoolean applied = new AtomicBoolean();
        AtomicBoolean silenced = new AtomicBoolean();
        shop.order("a");
        try (SilentAddress address = new SilentAddress(url)) {
            Database database = shop.database(ObservedDataSource.of(address.pool(), step -> {
                if (applied.get() && step.equals(silentStep) && !silenced.getAndSet(true)) {
                    address.silence();
                }
            }));
            Processor processor = shop.start(shop.processor(database, (connection, order, outputs) -> {
                        shop.pay(connection, order, outputs);
                        applied.set(true);
                    })
                    .maxAttempts(1));

            shop.assertPaid("a");
            assertThat(silenced).isTrue();
            processor.close();
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 30000", "60000, 30000", "20000, 20000"})
    void theApplicationKeepsItsNetworkTimeout(int own, int ofLibrary) throws Exception {
        try (Connection connection = DriverManager.getConnection(url)) {
            connection.setNetworkTimeout(Runnable::run, own);
            List<Integer> inLibrary = new ArrayList<>();
            DataSource pool = ObservedDataSource.of(
                    poolWithoutReset(connection), step -> inLibrary.add(connection.getNetworkTimeout()));
            JdbcTransform<String, String> transform = JdbcTransform.of(
                    shop.database(pool),
                    (given, order, outputs) ->
                            assertThat(given.getNetworkTimeout()).isEqualTo(own));

            for (boolean commits : List.of(false, true)) {
                try (var transaction =
                        transform.begin(shop.name, new TopicIdPartition(Uuid.ONE_UUID, shop.firstPartition))) {
                    transaction.transform(new ConsumerRecord<>("orders", 0, 0, "a", "a"), null);
                    if (commits) {
                        transaction.commit(1, new byte[0]);
                    }
                }
                assertThat(connection.getNetworkTimeout()).isEqualTo(own);
            }
            assertThat(inLibrary).containsOnly(ofLibrary);
        }
    }

    @Test
    void theProcessorReplacesReadOnlyConnections() throws Exception {
        shop.order("a");
        try (HikariDataSource pool = poolOfReadOnlySessions()) {
            Processor processor =
                    shop.start(shop.processor(shop.database(pool), shop::pay).maxAttempts(1));

            shop.assertPaid("a");
            processor.close();
        }
    }

    @Test
    void theRelayReplacesReadOnlyConnections() throws Exception {
        try (HikariDataSource pool = poolOfReadOnlySessions();
                Outbox outbox = shop.outbox(shop.database(pool))) {
            shop.send(outbox, List.of("a"));

            assertThat(shop.valuesUntil(shop.payments, "a")).containsExactly("a");
        }
    }

    @Test
    void aConnectionOfARequestOrOneThatWasSetReadOnlyStaysOpen() throws Exception {
        try (Outbox outbox = shop.outbox(shop.database);
                Connection connection = DriverManager.getConnection(url)) {
            makeReadOnly(connection);
            connection.setAutoCommit(false);
            assertThatThrownBy(() -> outbox.send(connection, shop.payments, "a", "a"))
                    .hasMessageFindingMatch("(?i)read.only");
            connection.rollback();

            connection.setReadOnly(true);
            Database database = shop.database(poolWithoutReset(connection));
            assertThatThrownBy(() -> database.inTransaction(sql -> sql.update("DELETE FROM #applied")))
                    .hasMessageFindingMatch("(?i)read.only");

            assertThat(connection.isClosed()).isFalse();
        }
    }

    /** {@return a full pool whose connections cannot write, while new ones can} */
    private HikariDataSource poolOfReadOnlySessions() throws SQLException {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(2);
        try (Connection first = pool.getConnection();
                Connection second = pool.getConnection()) {
            demote(first);
            demote(second);
        }
        return pool;
    }

    /** Lets this session refuse writes, as a former primary does. */
    void demote(Connection connection) throws SQLException {
        makeReadOnly(connection);
    }

    private void makeReadOnly(Connection connection) throws SQLException {
        shop.execute(
                connection,
                new Sql(connection, "").isPostgres()
                        ? "SET default_transaction_read_only = on"
                        : "SET SESSION TRANSACTION READ ONLY");
    }

    /** Unlike HikariCP, some pools hand out a connection as its last user has left it. */
    private static DataSource poolWithoutReset(Connection connection) {
        ClassLoader loader = ConnectionsContract.class.getClassLoader();
        Object kept = Proxy.newProxyInstance(
                loader,
                new Class<?>[] {Connection.class},
                (proxy, method, arguments) ->
                        method.getName().equals("close") ? null : method.invoke(connection, arguments));
        return (DataSource)
                Proxy.newProxyInstance(loader, new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> kept);
    }
}
