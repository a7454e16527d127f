package io.github.kafkatxn.bank;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.JdbcTransform;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.StopReason;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** Follows the procedures of failover.md, and counts the bookings and the receipts. */
@Tag("exhaustive")
class FailoverGuideTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final List<String> TABLES =
            List.of("accounts", "booked_ids", "kafka_txn_positions", "kafka_txn_outputs");

    @AutoClose
    private final Site old = new Site();

    @AutoClose
    private final Site next = new Site();

    @AutoClose
    private final HikariDataSource pool = new HikariDataSource();

    private final JdbcTemplate jdbc = new JdbcTemplate(pool);
    private volatile boolean hasIds = true;
    private volatile IntPredicate fails = id -> false;

    @BeforeEach
    void createTables() throws SQLException {
        pool.setJdbcUrl("jdbc:h2:mem:" + UUID.randomUUID());
        jdbc.execute("CREATE TABLE accounts (id INTEGER PRIMARY KEY, cents BIGINT NOT NULL)");
        jdbc.execute("INSERT INTO accounts VALUES (1, 0), (2, 0)");
        jdbc.execute(BookedIds.TABLE);
        Database.of(pool).createTables();
    }

    @Test
    void aPlannedMoveAndAMoveBackNeedNoIds() throws Exception {
        hasIds = false;
        old.transfer(0, 30);
        finish(old);

        moveAsPlanned(old, next, 30, 40);
        assertBookedOnce(next, 40);

        old.recreateTopics();
        moveAsPlanned(next, old, 40, 50);
        assertBookedOnce(old, 50);
    }

    private void moveAsPlanned(Site from, Site to, int firstTransfer, int end) throws Exception {
        from.mirrorTo(to);
        to.setOffset("transfers", to.end("transfers"));
        to.transfer(firstTransfer, end);
        runStatements(stop(to));
        finish(to);
    }

    @Test
    void anInstanceWithTheOldAddressDoesNotBookTheBacklogAgain() throws Exception {
        hasIds = false;
        old.transfer(0, 2);
        finish(old);
        old.transfer(2, 92);
        old.mirrorTo(next);
        next.setOffset("transfers", 2);
        runStatements(stop(next));
        finish(next);

        assertThat(stop(old)).contains("has moved away");

        assertBookedOnce(next, 92);
        assertThat(old.receipts()).hasSize(2);
    }

    @Test
    void anInstanceWithTheOldAddressDoesNotBookTheFirstRetriesAgain() throws Exception {
        parkRetries(old, 0, 20);
        old.mirrorTo(next);
        next.setOffset("transfers", 20);
        next.transfer(20, 21);
        runStatements(stop(next));

        assertThat(stop(old)).contains("has moved away from the topics [transfers]");
    }

    @Test
    void anotherRegionWithTheSameGroupIdStopsOnceForAllItsTopics() throws Exception {
        try (Site east = new Site()) {
            parkRetries(east, 100, 110);
            finish(east);
            parkRetries(old, 0, 10);
            finish(old);
            try (Processor running = bankWithRetries(east).build()) {
                running.start();
                east.transfer(110, 111);
                eventually(() -> east.receipts().size() == 11);
                old.mirrorTo(next);
                next.setOffset("transfers", 10);
                next.setOffset("retries", next.end("retries"));
                next.transfer(10, 11);
                runStatements(stop(next));

                east.transfer(111, 112);
                runStatements(running.awaitStop(TIMEOUT).orElseThrow().message());
            }
            parkRetries(east, 112, 121);
            finish(east);
            finish(next);

            assertThat(booked()).isEqualTo(11 + 21);
            assertThat(east.receipts()).containsExactlyInAnyOrderElementsOf(ids(100, 121));
        }
    }

    @Test
    void afterTheLossOfKafkaAndTheDatabaseARewindBooksTheLostTransfers() throws Exception {
        old.transfer(0, 150);
        finish(old);
        backUp();
        old.transfer(150, 300);
        finish(old);
        old.mirrorTo(next);
        next.setOffset("transfers", 290);
        restore();
        assertThat(stop(next)).contains("rewind the group to before the restore point");

        next.setOffset("transfers", 100);
        runStatements(stop(next));
        finish(next);

        assertThat(booked()).isEqualTo(300);
        assertThat(next.receipts()).containsOnlyOnceElementsOf(ids(0, 150)).hasSize(300 + 150);
    }

    @Test
    void afterTheLossOfAClusterUnderTrafficEachBookingGetsOneReceipt() throws Exception {
        old.transfer(0, 600);
        CountDownLatch reached = new CountDownLatch(1);
        CountDownLatch lost = new CountDownLatch(1);
        JdbcTransform.Handler<String, Transfer> slow = (connection, transfer, outputs) -> {
            if (transfer.offset() == 300) {
                reached.countDown();
                lost.await();
            }
            Bank.bookOnce(connection, transfer, outputs);
        };
        try (Processor processor =
                bank(old, slow).shutdownTimeout(Duration.ofSeconds(2)).build()) {
            processor.start();
            eventually(() -> reached.getCount() == 0 && !old.receipts().isEmpty());
            old.kafka.pauseNode(0);
            lost.countDown();
            eventually(() -> booked() > 300);
        }
        old.kafka.resumeNode(0);
        old.mirrorTo(next);
        String oldId = jdbc.queryForObject("SELECT DISTINCT topic_id FROM kafka_txn_positions", String.class);
        // A crash after a commit in Kafka leaves stored outputs that the mirror has too.
        next.kafka.produce("receipts", "300", "1,2,1");
        int mirrored = next.receipts().size();
        next.setOffset("transfers", 1);
        runStatements(stop(next));
        long booked = booked();
        finish(next);

        assertThat(MissingOutputs.send(next.servers, pool, "bank", oldId, "receipts"))
                .isPositive()
                .isEqualTo(booked - mirrored);
        assertThat(MissingOutputs.send(next.servers, pool, "bank", oldId, "receipts"))
                .isZero();

        assertBookedOnce(next, 600);
    }

    /** Each tenth transfer needs the retry topic, either before the backup or after it. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRestoreWithRetriesBooksEachTransferOnce(boolean retriesWaitInBackup) throws Exception {
        if (retriesWaitInBackup) {
            parkRetries(old, 0, 50);
        } else {
            old.transfer(0, 50);
            finish(old);
        }
        backUp();
        parkRetries(old, 50, 100);
        finish(old);
        assertThat(booked()).isEqualTo(100);
        restore();

        for (Map.Entry<String, Long> offset : old.offsets().entrySet()) {
            long position = jdbc.queryForObject(
                    "SELECT COALESCE(MAX(next_offset), 0) FROM kafka_txn_positions WHERE topic_name = ?",
                    Long.class,
                    offset.getKey());
            old.setOffset(offset.getKey(), Math.min(offset.getValue(), Math.max(0, position)));
        }
        finish(old);

        assertThat(booked()).isEqualTo(100);
        assertThat(old.receipts()).containsAll(ids(0, 100)).hasSize(retriesWaitInBackup ? 155 : 150);
    }

    @Test
    void aRewindByTimeBooksWhatANewRowHasHidden() throws Exception {
        backUp();
        old.transfer(0, 10);
        finish(old);
        restore();
        old.transfer(10, 11);
        finish(old);
        assertThat(booked()).isEqualTo(1);

        old.setOffset("transfers", 0);
        runStatements(stop(old));
        finish(old);

        assertThat(booked()).isEqualTo(11);
    }

    private void parkRetries(Site site, int from, int to) throws Exception {
        fails = id -> id % 10 == 0;
        site.transfer(from, to);
        try (Processor processor =
                bank(site).retryTopic("retries", Duration.ofHours(1)).build()) {
            processor.start();
            eventually(() -> site.offsets().getOrDefault("transfers", 0L) == site.end("transfers"));
        }
        fails = id -> false;
    }

    @Test
    void aDrainedShareGroupDoesNoJobAgain() throws Exception {
        old.transfer(0, 50);
        work(old, 50);
        old.mirrorTo(next);
        next.admin
                .alterShareGroupOffsets("workers", Map.of(new TopicPartition("transfers", 0), next.end("transfers")))
                .all()
                .get();
        next.transfer(50, 60);

        work(next, 60);

        assertThat(next.receipts()).containsExactlyInAnyOrderElementsOf(ids(0, 60));
    }

    private static void work(Site site, int jobs) {
        try (var processor = ShareProcessor.builder(site.servers, "workers")
                .on(Bank.TRANSFERS, (job, outputs) -> outputs.send(Bank.RECEIPTS, job.key(), job.value()))
                .deadLetterTopic("transfers-dead")
                .ledgerTopicPrefix("ledger-")
                .build()) {
            processor.createTopics(TIMEOUT);
            processor.configureGroup(TIMEOUT);
            processor.start();
            eventually(() -> site.receipts().containsAll(ids(0, jobs)));
            site.kafka.awaitLagZero("workers", "transfers");
        }
    }

    private ProcessorBuilder<ExactlyOnceProcessor> bank(Site site) {
        return bank(site, (connection, transfer, outputs) -> {
            if (fails.test(Integer.parseInt(transfer.key()))) {
                throw new IllegalStateException("not yet");
            }
            if (!hasIds) {
                try (var forget = connection.prepareStatement("DELETE FROM booked_ids")) {
                    forget.executeUpdate();
                }
            }
            Bank.bookOnce(connection, transfer, outputs);
        });
    }

    private ProcessorBuilder<ExactlyOnceProcessor> bank(Site site, JdbcTransform.Handler<String, Transfer> booking) {
        return ExactlyOnceProcessor.builder(site.servers, "bank")
                .on(Bank.TRANSFERS, JdbcTransform.of(pool, booking))
                .consumerProperty("fetch.max.wait.ms", 20)
                .deadLetterTopic("transfers-dead")
                .maxAttempts(1);
    }

    /** Waiting retries are due at once. */
    private ProcessorBuilder<ExactlyOnceProcessor> bankWithRetries(Site site) {
        return bank(site).retryTopic("retries", Duration.ofMillis(1));
    }

    /** Runs an instance until the group has no lag. */
    private void finish(Site site) {
        try (Processor processor = bankWithRetries(site).build()) {
            processor.start();
            site.kafka.awaitLagZero("bank", "transfers", "retries");
        }
    }

    /** {@return the message of an instance that stops before it books anything} */
    private String stop(Site site) {
        long before = booked();
        try (Processor processor = bankWithRetries(site).build()) {
            processor.start();
            eventually(() -> processor.stopReason().isPresent() || booked() != before);
            assertThat(booked()).as("bookings").isEqualTo(before);
            return processor.stopReason().map(StopReason::message).orElseThrow();
        }
    }

    private void runStatements(String message) {
        Pattern.compile("(UPDATE|INSERT|DELETE) [^;]*")
                .matcher(message)
                .results()
                .forEach(each -> jdbc.execute(each.group()));
    }

    private void backUp() {
        TABLES.forEach(table -> jdbc.execute("CREATE TABLE saved_" + table + " AS SELECT * FROM " + table));
    }

    private void restore() {
        for (String table : TABLES) {
            jdbc.execute("DELETE FROM " + table);
            jdbc.execute("INSERT INTO " + table + " SELECT * FROM saved_" + table);
        }
    }

    private long booked() {
        return jdbc.queryForObject("SELECT cents FROM accounts WHERE id = 2", Long.class);
    }

    private void assertBookedOnce(Site site, int transfers) {
        assertThat(booked()).as("bookings").isEqualTo(transfers);
        eventually(() -> site.receipts().size() >= transfers);
        assertThat(site.receipts()).containsExactlyInAnyOrderElementsOf(ids(0, transfers));
    }

    private static List<String> ids(int from, int to) {
        return IntStream.range(from, to).mapToObj(String::valueOf).toList();
    }

    private static void eventually(Callable<Boolean> condition) {
        await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(20)).until(condition);
    }
}
