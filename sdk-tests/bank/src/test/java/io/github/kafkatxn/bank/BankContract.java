package io.github.kafkatxn.bank;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** With {@link BookedIds}, a transfer is booked once, however often it was sent. Transfers go to the account 2. */
@WithKafka
@Tag("exhaustive")
abstract class BankContract {
    static final Duration TIMEOUT = Duration.ofSeconds(90);

    private final List<ExactlyOnceProcessor> processors = new ArrayList<>();
    ReferenceCluster kafka;
    HikariDataSource pool;
    JdbcTemplate jdbc;

    /** {@return a pool that has not started yet} */
    abstract HikariDataSource connect();

    /** {@return a query that counts the sessions whose INSERT into booked_ids has not returned} */
    abstract String runningInserts();

    String tableOfIds() {
        return BookedIds.TABLE;
    }

    /** {@return the transform that adds the id, and books the transfer if it is new} */
    JdbcTransform.Handler<String, Transfer> transform() {
        return Bank::bookOnce;
    }

    @BeforeEach
    void openBank(ReferenceCluster cluster) {
        kafka = cluster;
        kafka.createTopics("transfers:1", "receipts:1", "transfers-dead:1", "replays:1");
        pool = connect();
        pool.setMinimumIdle(0);
        jdbc = new JdbcTemplate(pool);
    }

    /** Starts the pool, and creates empty tables. */
    void createTables(String isolation) throws SQLException {
        pool.setTransactionIsolation("TRANSACTION_" + isolation);
        jdbc.execute("DROP TABLE IF EXISTS accounts, booked_ids, kafka_txn_positions, kafka_txn_outputs");
        jdbc.execute("CREATE TABLE accounts (id INTEGER PRIMARY KEY, cents BIGINT NOT NULL)");
        jdbc.execute("INSERT INTO accounts VALUES (1, 0), (2, 0)");
        jdbc.execute(tableOfIds());
        Database.of(pool).createTables();
    }

    @AfterEach
    void closeBank() {
        processors.forEach(ExactlyOnceProcessor::close);
        pool.close();
    }

    @Test
    void copiesInOneBatchAreSkippedAndSimilarIdsAreBooked() throws Exception {
        createTables("READ_COMMITTED");
        String[] ids = {"a", "A", "ä", "a "};
        for (String id : ids) {
            kafka.produce("transfers", id, "1,2,100");
            kafka.produce("transfers", id, "1,2,100");
        }

        start("bank", transform());

        assertBooked(400, ids);
        assertThat(kafka.records("transfers-dead")).isEmpty();
    }

    @Test
    void aTransferWithAWrongIdBecomesADeadLetter() throws Exception {
        createTables("READ_COMMITTED");
        kafka.produce("transfers", "a", "1,2,100");
        kafka.produce("transfers", "a", "1,2,7");
        kafka.produce("transfers", null, "1,2,8");
        kafka.produce("transfers", "long".repeat(51), "1,2,9");
        kafka.produce("transfers", "b", "1,2,100");

        start("bank", transform());

        assertBooked(200, "a", "b");
        assertThat(kafka.records("transfers-dead"))
                .extracting(TopicRecord::value)
                .containsExactly("1,2,7", "1,2,8", "1,2,9");
    }

    @Test
    void aReplayedLetterIsBookedUnlessItsCopyWasBooked() throws Exception {
        createTables("READ_COMMITTED");
        kafka.produce("transfers", "copied", "3,2,100");
        kafka.produce("transfers", "single", "3,2,10");
        ExactlyOnceProcessor processor = start("bank", transform());
        assertBooked(0);
        jdbc.execute("INSERT INTO accounts VALUES (3, 0)");
        kafka.produce("transfers", "copied", "3,2,100");
        assertBooked(100, "copied");

        assertThat(processor.deadLetters().build().replay(LetterFilter.all()).count())
                .isEqualTo(2);

        await().atMost(TIMEOUT).until(() -> receipts().contains("single"));
        assertBooked(110, "copied", "single");
        assertThat(kafka.records("transfers-dead")).hasSize(2);
    }

    /** Each instance has its own group, so that both receive the transfer. */
    @ParameterizedTest
    @CsvSource({"READ_COMMITTED,true", "READ_COMMITTED,false", "REPEATABLE_READ,true"})
    void aCopyWaitsForTheTransactionOfAnotherInstance(String isolation, boolean otherCommits) throws Exception {
        createTables(isolation);
        kafka.produce("transfers", "a", "1,2,100");
        CountDownLatch booked = new CountDownLatch(1);
        CountDownLatch copyWaits = new CountDownLatch(1);
        start("other", (connection, transfer, outputs) -> {
            transform().handle(connection, transfer, outputs);
            booked.countDown();
            // The statements keep the transaction below the limit for idle ones.
            while (!copyWaits.await(1, TimeUnit.SECONDS)) {
                try (var statement = connection.createStatement()) {
                    statement.execute("SELECT 1");
                }
            }
            if (!otherCommits) {
                throw new IllegalStateException("a failure after the booking");
            }
        });
        await().atMost(TIMEOUT).until(() -> booked.getCount() == 0);

        start("bank", transform());
        await().atMost(TIMEOUT).until(() -> jdbc.queryForObject(runningInserts(), Long.class) > 0);
        copyWaits.countDown();

        kafka.awaitLagZero("other", TIMEOUT, "transfers");
        assertBooked(100, "a");
        assertThat(kafka.records("transfers-dead")).hasSize(otherCommits ? 0 : 1);
    }

    /** With one attempt, each needless failure shows as a dead letter. */
    ExactlyOnceProcessor start(String group, JdbcTransform.Handler<String, Transfer> handler) {
        ExactlyOnceProcessor processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), group)
                .otherGroups(other -> true)
                .on(Bank.TRANSFERS, JdbcTransform.of(pool, handler))
                .consumerProperty("fetch.max.wait.ms", 50)
                .deadLetterTopic("transfers-dead")
                .replayTopic("replays")
                .maxAttempts(1)
                .build();
        processors.add(processor);
        processor.start();
        return processor;
    }

    void assertBooked(long cents, String... ids) {
        kafka.awaitLagZero("bank", TIMEOUT, "transfers");
        assertThat(receipts()).containsExactly(ids);
        assertThat(jdbc.queryForObject("SELECT cents FROM accounts WHERE id = 2", Long.class))
                .isEqualTo(cents);
    }

    private List<String> receipts() {
        return kafka.records("receipts").stream().map(TopicRecord::key).toList();
    }

    /**
     * Locks the accounts as a long ALTER does, until a transfer has failed. The server must end that wait itself. After
     * a socket timeout, the abandoned session would keep waiting.
     *
     * @return the failure, after which the transfer was booked
     */
    SQLException bookDuringMigration(String lockAccounts) throws Exception {
        createTables("READ_COMMITTED");
        kafka.produce("transfers", "a", "1,2,100");
        CompletableFuture<SQLException> failure = new CompletableFuture<>();
        try (var migration = DriverManager.getConnection(pool.getJdbcUrl());
                var statement = migration.createStatement()) {
            migration.setAutoCommit(false);
            statement.execute(lockAccounts);
            start("bank", (connection, transfer, outputs) -> {
                try {
                    transform().handle(connection, transfer, outputs);
                } catch (SQLException e) {
                    failure.complete(e);
                    throw e;
                }
            });
            await().atMost(TIMEOUT).until(failure::isDone);
        }
        assertBooked(100, "a");
        return failure.get();
    }
}
