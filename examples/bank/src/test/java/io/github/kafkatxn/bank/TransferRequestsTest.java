package io.github.kafkatxn.bank;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.postgres.Postgres;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The recipe of pool.md, with two instances that share only the database. Each test has its own request ids. */
@Tag("exhaustive")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TransferRequestsTest {
    private static final Transfer TRANSFER = new Transfer(1, 2, 100);

    private Postgres postgres;
    private ReferenceCluster kafka;
    private HikariDataSource dataSource;
    private TransferRequests first;
    private TransferRequests second;

    @BeforeAll
    void start() throws SQLException {
        postgres = Postgres.start();
        kafka = ReferenceCluster.start();
        kafka.createTopics(Bank.TRANSFERS.name());
        dataSource = Bank.connect(postgres.url());
        Database.of(dataSource).createTables();
        try (var connection = dataSource.getConnection();
                var statement = connection.createStatement()) {
            statement.execute(TransferRequests.TABLE);
        }
        first = new TransferRequests(dataSource, Bank.outbox(kafka.bootstrapServers(), dataSource));
        second = new TransferRequests(dataSource, Bank.outbox(kafka.bootstrapServers(), dataSource));
    }

    @AfterAll
    void stop() {
        first.outbox().close();
        second.outbox().close();
        dataSource.close();
        kafka.close();
        postgres.close();
    }

    @Test
    void requestsThatReachTwoInstancesAtOnceAreSentOnce() throws Exception {
        List<String> ids = IntStream.range(0, 50).mapToObj(i -> "race-" + i).toList();
        List<Callable<Integer>> calls = new ArrayList<>();
        for (String id : ids) {
            calls.add(() -> first.transfer(id, TRANSFER));
            calls.add(() -> second.transfer(id, TRANSFER));
        }

        ExecutorService clients = Executors.newFixedThreadPool(4);
        try {
            for (Future<Integer> status : clients.invokeAll(calls)) {
                assertThat(status.get()).isEqualTo(202);
            }
        } finally {
            clients.shutdown();
        }

        assertThat(sent("race-"))
                .containsExactlyInAnyOrderElementsOf(
                        ids.stream().map(id -> id + " 1,2,100").toList());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRequestWhoseCommitHasNoResponseIsSentOnceAfterItsRepetition(boolean committed) throws Exception {
        String id = "doubt-" + committed;
        var broken = new TransferRequests(breakingAtCommit(committed), first.outbox());

        assertThatThrownBy(() -> broken.transfer(id, TRANSFER)).isInstanceOf(SQLException.class);
        assertThat(sent(id)).hasSize(committed ? 1 : 0);

        assertThat(second.transfer(id, TRANSFER)).isEqualTo(202);
        assertThat(sent(id)).containsExactly(id + " 1,2,100");
    }

    @Test
    void aDifferentRequestWithTheSameIdIsRefused() throws Exception {
        assertThat(first.transfer("reused", TRANSFER)).isEqualTo(202);
        assertThat(second.transfer("reused", new Transfer(1, 2, 999))).isEqualTo(409);

        assertThat(sent("reused")).containsExactly("reused 1,2,100");
    }

    @Test
    void aRequestThatTheDatabaseRefusesIsNotTakenForARepetition() {
        assertThatThrownBy(() -> first.transfer("x".repeat(201), TRANSFER)).hasMessageContaining("too long");
    }

    /** {@return the key and the value of each record whose key begins so, once the outbox is empty} */
    private List<String> sent(String prefix) {
        await().atMost(Duration.ofSeconds(60)).until(() -> {
            try (var connection = dataSource.getConnection();
                    var statement = connection.createStatement();
                    var rows = statement.executeQuery("SELECT 1 FROM kafka_txn_outbox")) {
                return !rows.next();
            }
        });
        List<String> records = new ArrayList<>();
        CommittedRecords.read(
                kafka.bootstrapServers(),
                Bank.TRANSFERS.name(),
                record -> records.add(new String(record.key(), UTF_8) + " " + new String(record.value(), UTF_8)));
        return records.stream().filter(record -> record.startsWith(prefix)).toList();
    }

    /** {@return a source of one connection, which breaks just before or just after the database has committed} */
    private DataSource breakingAtCommit(boolean committed) throws SQLException {
        Connection real = dataSource.getConnection();
        Connection breaking = proxy(Connection.class, (proxy, method, arguments) -> {
            if (method.getName().equals("commit")) {
                try (real) {
                    if (committed) {
                        real.commit();
                    }
                }
                throw new SQLException("The connection was reset", "08006");
            }
            try {
                return method.invoke(real, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        });
        return proxy(DataSource.class, (proxy, method, arguments) -> breaking);
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
