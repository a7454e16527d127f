package io.github.kafkatxn.bank;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.StopReason;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.springframework.jdbc.core.JdbcTemplate;

/** Two clusters and a database, with the instances of the bank and its backup. */
abstract class FailoverFixture {
    static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final List<String> TABLES =
            List.of("accounts", "applied", "booked_ids", "kafka_txn_positions", "kafka_txn_outputs");

    @AutoClose
    final Site old = new Site();

    @AutoClose
    final Site next = new Site();

    @AutoClose
    final HikariDataSource pool = new HikariDataSource();

    final JdbcTemplate jdbc = new JdbcTemplate(pool);
    volatile boolean hasIds = true;
    volatile IntPredicate fails = id -> false;
    volatile IntPredicate rejects = id -> false;
    volatile Predicate<ConsumerRecord<?, ?>> rejectsRecord = record -> false;

    @BeforeEach
    void createTables() throws SQLException {
        pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
        jdbc.execute("CREATE TABLE accounts (id INTEGER PRIMARY KEY, cents BIGINT NOT NULL)");
        jdbc.execute("INSERT INTO accounts VALUES (1, 0), (2, 0)");
        jdbc.execute("CREATE TABLE applied (id VARCHAR(200) NOT NULL)");
        jdbc.execute(BookedIds.TABLE);
        Database.of(pool).createTables();
    }

    void parkRetries(Site site, int from, int to) throws Exception {
        fails = id -> id % 10 == 0;
        site.transfer(from, to);
        try (Processor processor =
                bank(site).retryTopic("retries", Duration.ofHours(1)).build()) {
            processor.start();
            eventually(() -> site.offset("transfers") == site.end("transfers"));
        }
        fails = id -> false;
    }

    ProcessorBuilder<ExactlyOnceProcessor> bank(Site site) {
        return bank(site, (connection, transfer, outputs) -> {
            int id = Integer.parseInt(transfer.key());
            if (rejects.test(id) || rejectsRecord.test(transfer)) {
                throw new RejectedRecordException("never");
            }
            if (fails.test(id)) {
                throw new IllegalStateException("not yet");
            }
            if (!hasIds) {
                try (var forget = connection.prepareStatement("DELETE FROM booked_ids")) {
                    forget.executeUpdate();
                }
            }
            // In the balance alone, a lost transfer and a doubled one would cancel out.
            try (var note = connection.prepareStatement(
                    "INSERT INTO applied SELECT ?1 WHERE NOT EXISTS (SELECT 1 FROM booked_ids WHERE id = ?1)")) {
                note.setString(1, transfer.key());
                note.executeUpdate();
            }
            Bank.bookOnce(connection, transfer, outputs);
        });
    }

    ProcessorBuilder<ExactlyOnceProcessor> bank(Site site, JdbcTransform.Handler<String, Transfer> booking) {
        return ExactlyOnceProcessor.builder(site.servers, "bank")
                .on(Bank.TRANSFERS, JdbcTransform.of(pool, booking))
                .consumerProperty("fetch.max.wait.ms", 20)
                .deadLetterTopic("transfers-dead")
                .maxAttempts(1);
    }

    /** Waiting retries are due at once. */
    ProcessorBuilder<ExactlyOnceProcessor> bankWithRetries(Site site) {
        return bank(site).retryTopic("retries", Duration.ofMillis(1));
    }

    /** Runs an instance until the group has no lag. */
    void finish(Site site) {
        finish(site, bankWithRetries(site), "transfers", "retries");
    }

    void finish(Site site, ProcessorBuilder<ExactlyOnceProcessor> bank, String... topics) {
        try (Processor processor = bank.build()) {
            processor.start();
            site.kafka.awaitLagZero("bank", topics);
        }
    }

    /** {@return the message of an instance that stops before it books anything} */
    String stop(Site site) {
        long before = booked();
        try (Processor processor = bankWithRetries(site).build()) {
            processor.start();
            eventually(() -> processor.stopReason().isPresent() || booked() != before);
            assertThat(booked()).as("bookings").isEqualTo(before);
            return processor.stopReason().map(StopReason::message).orElseThrow();
        }
    }

    void runStatements(String message) {
        Pattern.compile("(UPDATE|INSERT|DELETE) [^;]*")
                .matcher(message)
                .results()
                .forEach(each -> jdbc.execute(each.group()));
    }

    void backUp() {
        TABLES.forEach(table -> jdbc.execute("CREATE TABLE saved_" + table + " AS SELECT * FROM " + table));
    }

    void restore() {
        for (String table : TABLES) {
            jdbc.execute("DELETE FROM " + table);
            jdbc.execute("INSERT INTO " + table + " SELECT * FROM saved_" + table);
        }
    }

    long booked() {
        return jdbc.queryForObject("SELECT cents FROM accounts WHERE id = 2", Long.class);
    }

    void assertApplied(List<String> ids) {
        assertThat(jdbc.queryForList("SELECT id FROM applied", String.class)).containsExactlyInAnyOrderElementsOf(ids);
        assertThat(booked()).as("bookings").isEqualTo(ids.size());
    }

    void assertBookedOnce(Site site, int transfers) {
        assertThat(booked()).as("bookings").isEqualTo(transfers);
        eventually(() -> site.receipts().size() >= transfers);
        assertThat(site.receipts()).containsExactlyInAnyOrderElementsOf(ids(0, transfers));
    }

    static List<String> ids(int from, int to) {
        return IntStream.range(from, to).mapToObj(String::valueOf).toList();
    }

    /** {@return a time after the timestamp of each existing record, and not after that of a future one} */
    static long now() {
        long time = System.currentTimeMillis() + 1;
        eventually(() -> System.currentTimeMillis() >= time);
        return time;
    }

    static void eventually(Callable<Boolean> condition) {
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(20)).until(condition);
    }
}
