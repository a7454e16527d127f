package io.github.kafkatxn.jdbc;

import static io.github.kafkatxn.contract.support.ClusterProbe.committedOffsets;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.internal.config.ShellWord;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.RecordFailedException;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.processor.TransformTester;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The promises of {@link JdbcTransform} and {@link Outbox} on every database. */
abstract class DatabaseContract extends StatementsContract {

    /** An earlier rename has left the lower position of the first group behind. Two lanes start together. */
    @Test
    void aRenamedGroupGetsTheLatestPositionOfTwoFormerGroups() throws Exception {
        shop.order("a", "b");
        Processor second = shop.start(shop::pay);
        shop.assertPaid("a", "b");
        second.close();
        shop.execute("INSERT INTO #positions SELECT '" + shop.name + "-first', topic_id, partition_id, topic_name, 1, 0"
                + " FROM #positions");
        String renamed = shop.name + "-renamed";
        var offsets = committedOffsets(shop.admin, shop.name);
        shop.admin.alterConsumerGroupOffsets(renamed, offsets).all().get();
        shop.order("c");

        shop.start(shop.processor(renamed, JdbcTransform.of(shop.database, shop::pay))
                .lanes(2)
                .formerGroups(group -> group.startsWith(shop.name)));

        shop.assertPaid("a", "b", "c");
        assertThat(shop.query("SELECT group_id FROM #positions WHERE next_offset >= 0"))
                .containsExactly(renamed);
        assertThat(Shop.stopMessage(shop.start(shop::pay))).contains("positions of " + renamed);
    }

    @Test
    void aDeadLetterLeavesNoChangeAndItsNeighboursAreAppliedOnce() throws Exception {
        shop.order("a", "bad", "b", "invalid", "c");
        shop.start((connection, order, outputs) -> {
            shop.pay(connection, order, outputs);
            if (order.value().equals("invalid")) {
                shop.execute(connection, "INSERT INTO #applied VALUES ('" + "too long".repeat(10) + "')");
            }
        });
        shop.assertPaid("a", "b", "c");
        assertThat(shop.valuesUntil(shop.deadLetters, "invalid")).containsExactly("bad", "invalid");
        shop.awaitEmpty("outputs");
    }

    @Test
    void theDataOfTheReleasedVersionIsSentExactlyOnce(@TempDir Path folder) throws Exception {
        try (UpgradedShop upgraded = new UpgradedShop(shop.pool, folder)) {
            upgraded.assertProcessorContinues();
            upgraded.assertOutboxContinues();
        }
    }

    @Test
    void aCommitWithoutResponseIsNotAppliedAgain() throws Exception {
        AtomicInteger commits = new AtomicInteger();
        DataSource losing = ObservedDataSource.of(shop.pool, step -> {
            if (step.equals("after commit") && !shop.applied().isEmpty() && commits.incrementAndGet() == 1) {
                throw new SQLException("an error that does not look like a lost connection");
            }
        });
        shop.order("a");
        shop.start(shop.processor(shop.database(losing), shop::pay).maxAttempts(1));
        shop.assertPaid("a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeadlockIsRepeated(boolean applicationIgnoresIt) throws Exception {
        shop.execute("CREATE TABLE #accounts (id INTEGER PRIMARY KEY, cents INTEGER)");
        shop.execute("INSERT INTO #accounts VALUES (0, 0), (1, 0)");
        shop.order(0, List.of("a"));
        shop.order(1, List.of("b"));
        CountDownLatch locked = new CountDownLatch(2);
        shop.start(shop.processor(shop.database, (connection, order, outputs) -> {
                    shop.execute(connection, "UPDATE #accounts SET cents = cents + 1 WHERE id = " + order.partition());
                    locked.countDown();
                    locked.await();
                    try {
                        shop.execute(
                                connection,
                                "UPDATE #accounts SET cents = cents + 1 WHERE id = " + (1 - order.partition()));
                    } catch (SQLException e) {
                        if (!applicationIgnoresIt || !e.getSQLState().startsWith("40")) {
                            throw e;
                        }
                    }
                    shop.pay(connection, order, outputs);
                })
                .parallelism(2)
                .maxAttempts(applicationIgnoresIt ? 100 : 1));
        shop.valuesUntil(shop.payments, "a");
        assertThat(shop.valuesUntil(shop.payments, "b")).containsExactlyInAnyOrder("a", "b");
        assertThat(shop.query("SELECT cents FROM #accounts")).containsExactly("2", "2");
    }

    @Test
    void aNewOwnerWaitsForTheTransactionOfAZombieAndSendsItsOutputs() throws Exception {
        CountDownLatch committing = new CountDownLatch(1);
        CountDownLatch newOwnerLocks = new CountDownLatch(1);
        AtomicBoolean paid = new AtomicBoolean();
        DataSource paused = ObservedDataSource.of(shop.pool, step -> {
            if (paid.get() && step.equals("before commit")) {
                committing.countDown();
                newOwnerLocks.await();
            }
        });
        shop.order("a");
        Processor zombie = shop.start(shop.processor(shop.database(paused), (connection, order, outputs) -> {
                    shop.pay(connection, order, outputs);
                    paid.set(true);
                })
                .consumerProperty("group.instance.id", "same")
                .shutdownTimeout(Duration.ofMillis(100)));
        Shop.await(() -> committing.getCount() == 0);
        zombie.close();
        DataSource observed = ObservedDataSource.of(shop.pool, step -> {
            if (ObservedDataSource.isCalledBy("lockOrClose")) {
                newOwnerLocks.countDown();
            }
        });
        shop.start(shop.processor(shop.database(observed), shop::pay).consumerProperty("group.instance.id", "same"));
        shop.order("b");
        shop.assertPaid("a", "b");
    }

    @Test
    void offsetsThatWereResetStopTheProcessorUntilTheDatabaseIsResetToo() throws Exception {
        shop.order("a");
        Processor first = shop.start(shop::pay);
        shop.assertPaid("a");
        shop.awaitEmpty("outputs");
        first.close();
        shop.resetOffset(0);
        String message = Shop.stopMessage(shop.start(shop::pay));
        assertThat(message).contains("at offset 0", shop.orders.name() + ",0,1 >");
        shop.paste(message.split("`", -1)[3]);
        shop.order("b");
        shop.start(shop::pay);
        shop.assertPaid("a", "a", "b");
    }

    /** The group is behind in two partitions of one topic, and ahead in a second topic. */
    @Test
    void oneStatementResetsAllPartitionsOfAGroupWhoseNameNeedsQuotes() throws Exception {
        String group = shop.name + " it's \"CORP\\pay\"; -- $HOME ?";
        Topic<String, String> refunds = Topic.of("--" + shop.name + ".re_funds", Serdes::String, Serdes::String);
        shop.create(refunds, 1, Map.of());
        var transform = JdbcTransform.of(shop.database, shop::pay);
        var builder = shop.processor(group, transform).on(refunds, transform);
        shop.order(0, List.of("a"));
        shop.order(1, List.of("b"));
        shop.write(refunds, 0, List.of("c"));
        Processor first = shop.start(builder);
        Shop.await(() -> shop.applied().size() == 3);
        shop.awaitEmpty("outputs");
        first.close();
        shop.write(refunds, 0, List.of("skipped"));
        shop.resetOffsets(
                group,
                Map.of(
                        shop.firstPartition,
                        0L,
                        new TopicPartition(shop.orders.name(), 1),
                        0L,
                        new TopicPartition(refunds.name(), 0),
                        4L));

        String[] message = Shop.stopMessage(shop.start(builder)).split("`", -1);

        assertThat(message[0]).contains("If the group is behind", "If the group is ahead");
        assertThat(message[1])
                .contains(
                        "%s,0,1 %s,0,1 %2$s,1,1 >".formatted(refunds.name(), shop.orders.name()), ShellWord.of(group));
        assertThat(message[3]).startsWith("UPDATE").doesNotContain("DELETE");
        shop.paste(message[3]);
        shop.write(refunds, 0, List.of("d"));
        Processor last = shop.start(builder);
        Shop.await(() -> shop.applied().size() >= 6 || last.stopReason().isPresent());
        assertThat(shop.applied()).containsExactlyInAnyOrder("a", "b", "c", "a", "b", "d");
    }

    @Test
    void aTesterCommitsOnlyItsSuccessesAndLeavesTheDatabaseToAProcessor() throws Exception {
        shop.execute("CREATE TABLE #ids (id VARCHAR(50) PRIMARY KEY)");
        JdbcTransform.Handler<String, String> handler = (connection, order, outputs) -> {
            shop.execute(connection, "INSERT INTO #ids VALUES ('" + order.value() + "')");
            shop.pay(connection, order, outputs);
            switch (order.value()) {
                case "deadlock" -> throw new SQLException("deadlock", "40001");
                case "partner" -> throw new RecordFailedException("slow", new SQLException("deadlock", "40001"));
                case "commits" -> connection.commit();
                default -> {}
            }
        };

        try (var tester = TransformTester.of(shop.processor(shop.database, handler))) {
            assertThat(Stream.of("a", "a", "bad", "deadlock", "partner", "commits", "b"))
                    .map(order ->
                            tester.process(shop.orders, order, order).verdict().name())
                    .containsExactly("SUCCESS", "RETRY", "DEAD_LETTER", "OUTAGE", "RETRY", "STOP", "SUCCESS");
        }

        assertThat(shop.applied()).containsExactlyInAnyOrder("a", "b");
        assertThat(shop.query("SELECT group_id FROM #positions UNION SELECT group_id FROM #outputs"))
                .isEmpty();
    }

    @Test
    void skippedRecordsStopTheProcessorButSkippedMarkersDoNot() throws Exception {
        skipTwoOrders();
        assertThat(Shop.stopMessage(shop.start(shop::pay))).contains("has lost commits", ",0,1 >");
        shop.resetOffset(1);
        shop.start(shop::pay);
        shop.assertPaid("a", "b", "c");
    }

    @Test
    void aRunningProcessorStopsIfTheDatabaseLosesTheFirstCommitOfAPartition() throws Exception {
        shop.order("a");
        Processor processor = shop.start(shop::pay);
        shop.assertPaid("a");
        shop.awaitEmpty("outputs");

        shop.execute("DELETE FROM #applied");
        shop.execute("DELETE FROM #positions");
        shop.order("b");

        Shop.await(() -> processor.awaitStop(Duration.ZERO).isPresent()
                || !shop.applied().isEmpty());
        assertThat(shop.applied()).isEmpty();
        assertThat(Shop.stopMessage(processor)).contains("has lost commits", ",0,0 >");
    }

    @Test
    void outputsThatTheirTopicForbidsAreRejectedBeforeTheDatabaseCommits() throws Exception {
        Topic<String, String> strict = shop.topic("strict");
        shop.create(strict, 1, Map.of("max.message.bytes", "1000", "cleanup.policy", "compact"));
        shop.order("large", "future", "keyless", "a");
        shop.start((connection, order, outputs) -> {
            shop.pay(connection, order, outputs);
            outputs.send(
                    strict,
                    new ProducerRecord<>(
                            strict.name(),
                            null,
                            order.value().equals("future")
                                    ? Long.valueOf(order.timestamp()
                                            + Duration.ofDays(1).toMillis())
                                    : null,
                            order.value().equals("keyless") ? null : "key",
                            "x".repeat(order.value().equals("large") ? 2_000 : 1)));
        });
        shop.assertPaid("a");
        assertThat(shop.valuesUntil(shop.deadLetters, "keyless")).containsExactly("large", "future", "keyless");
    }

    @Test
    void aRecordWaitsForATableOfTheApplication() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        shop.order("a");
        shop.start(shop.processor(shop.database, (connection, order, outputs) -> {
                    attempts.incrementAndGet();
                    shop.execute(connection, "DELETE FROM #late");
                    shop.pay(connection, order, outputs);
                })
                .maxAttempts(1));
        Shop.await(() -> attempts.get() > 1);
        shop.execute("CREATE TABLE #late (id INTEGER)");
        shop.assertPaid("a");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT missing_function()",
                "SELECT missing_schema.some_function()",
                "SELECT 1 FROM missing_schema.accounts",
                "INSERT INTO #applied VALUES ('a', 'for a new column')"
            })
    void aRecordWaitsForAMigrationOfTheApplication(String sql) throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        shop.order("a", "b");

        shop.start(shop.processor(shop.database, (connection, order, outputs) -> {
                    if (attempts.incrementAndGet() == 1) {
                        shop.execute(connection, sql);
                    }
                    shop.pay(connection, order, outputs);
                })
                .maxAttempts(1));

        shop.assertPaid("a", "b");
    }

    @Test
    void eachRecordSeesWhatOthersHaveCommittedBeforeItsFirstQuery() throws Exception {
        shop.execute("CREATE TABLE #others (id VARCHAR(50))");
        shop.order("a", "b", "c");
        shop.start((connection, order, outputs) -> {
            shop.execute("INSERT INTO #others VALUES ('" + order.value() + "')");
            if (new Sql(connection, shop.name + "_")
                    .query("SELECT id FROM #others", row -> row.getString(1))
                    .contains(order.value())) {
                shop.pay(connection, order, outputs);
            }
        });
        shop.assertPaid("a", "b", "c");
    }

    @Test
    void aCommitThatBypassesTheConnectionAppliesNoRecordTwice() throws Exception {
        shop.order("bad", "a");
        JdbcTransform.Handler<String, String> committing = (connection, order, outputs) -> {
            try {
                shop.pay(connection, order, outputs);
            } finally {
                shop.execute(connection, "COMMIT");
            }
        };

        Shop.stopMessage(shop.start(committing));
        String afterRestart = Shop.stopMessage(shop.start(committing));

        assertThat(shop.applied()).containsExactly("bad");
        assertThat(afterRestart).contains(shop.firstPartition.toString());
        shop.execute("DELETE FROM #applied");
        shop.execute(afterRestart.substring(afterRestart.indexOf("UPDATE"), afterRestart.lastIndexOf('`')));
        shop.start(shop::pay);
        shop.assertPaid("a");
    }

    @Test
    void missingTablesStopTheProcessor() throws Exception {
        assertThat(Shop.stopMessage(shop.start(shop.processor(shop.database.withTablePrefix("missing_"), shop::pay))))
                .contains("missing_*", "createTables()", "kafka-txn.jdbc.create-tables");
    }

    @Test
    void theOutboxSendsCommittedRecordsEvenIfALaterIdCommitsFirst() throws Exception {
        Outbox outbox = shop.outbox(shop.database);
        try (Connection slow = shop.pool.getConnection()) {
            assertThatThrownBy(() -> outbox.send(slow, shop.payments, "key", "alone"))
                    .hasMessageContaining("auto-commit");
            slow.setAutoCommit(false);
            assertThatThrownBy(() -> outbox.send(slow, shop.payments, "key", "x".repeat(1 << 20)))
                    .hasMessageContaining("max.request.size");
            outbox.send(slow, shop.payments, "key", "rolled back");
            slow.rollback();
            var record = new ProducerRecord<String, String>(
                    shop.payments.name(), 0, System.currentTimeMillis() - 1_000, null, "slow");
            record.headers().add("größe", new byte[] {1}).add("empty", null);
            outbox.send(slow, shop.payments, record);
            shop.send(outbox, List.of("a", "b"));
            shop.valuesUntil(shop.payments, "b");
            slow.commit();
            var sent = shop.recordsUntil(shop.payments, "slow");
            assertThat(sent).extracting(ConsumerRecord::value).containsExactly("a", "b", "slow");
            assertThat(sent.get(2).key()).isNull();
            assertThat(sent.get(2).timestamp()).isEqualTo(record.timestamp());
            assertThat(sent.get(2).headers()).containsExactlyElementsOf(record.headers());
        }
        shop.awaitEmpty("outbox");
    }

    @Test
    void theOutboxNamesARowThatKafkaRejectsAndContinuesWithoutIt() throws Exception {
        Topic<String, String> compacted = shop.topic("compacted");
        shop.create(compacted, 1, Map.of("cleanup.policy", "compact"));
        Outbox outbox = shop.outbox(shop.database);
        shop.send(outbox, compacted, List.of("a", "b", "keyless", "c"), List.of("a", "b", "c"));
        Shop.await(() -> outbox.failure().toString().contains("the row with id 3 "));
        shop.execute("DELETE FROM #outbox WHERE id = 3");
        assertThat(shop.valuesUntil(compacted, "c")).containsExactly("a", "b", "c");
        Shop.await(() -> outbox.failure().isEmpty());
    }

    @Test
    @Tag("exhaustive")
    void withIndependentTopicsOnlyTheTopicOfARejectedRowWaits() throws Exception {
        Topic<String, String> compacted = shop.topic("compacted");
        shop.create(compacted, 1, Map.of("cleanup.policy", "compact"));
        Outbox outbox = shop.outbox(shop.database, builder -> builder.independentTopics(true));
        shop.send(outbox, compacted, List.of("a", "b", "keyless", "c"), List.of("a", "b", "c"));
        shop.send(outbox, List.of("other"));

        assertThat(shop.valuesUntil(shop.payments, "other")).containsExactly("other");
        assertThat(shop.valuesUntil(compacted, "b")).containsExactly("a", "b");
        assertThat(outbox.failure().orElseThrow()).hasMessageContainingAll(compacted.name(), "the row with id 3 ");

        shop.execute("DELETE FROM #outbox WHERE id = 3");
        assertThat(shop.valuesUntil(compacted, "c")).containsExactly("a", "b", "c");
        Shop.await(() -> outbox.failure().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"READ_COMMITTED", "REPEATABLE_READ", "SERIALIZABLE"})
    void anOpenTransactionDoesNotDelayTheRelay(String isolation) throws Exception {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(shop.pool.getJdbcUrl());
            pool.setTransactionIsolation("TRANSACTION_" + isolation);
            pool.setMaximumPoolSize(2);
            try (Connection slow = pool.getConnection();
                    Outbox outbox = shop.outbox(shop.database(pool))) {
                slow.setAutoCommit(false);
                outbox.send(slow, shop.payments, "key", "slow");
                shop.send(outbox, Shop.numbered("payment", 100));
                shop.awaitEmpty("outbox");
                try (Connection ofRelay = pool.getConnection()) {
                    assertThat(ofRelay.getTransactionIsolation()).isEqualTo(slow.getTransactionIsolation());
                }
                slow.rollback();
            }
        }
        assertThat(shop.valuesUntil(shop.payments, "payment99")).hasSize(100);
    }

    @Test
    void theRecordOfATenantReachesTheTableOfTheRelay() throws Exception {
        String tenant = shop.name + "_tenant";
        shop.execute("CREATE SCHEMA " + tenant);
        shop.database.withTablePrefix(tenant + "." + shop.name + "_").createTables();
        try (Connection connection = DriverManager.getConnection(shop.pool.getJdbcUrl())) {
            shop.execute(
                    connection,
                    (new Sql(connection, "").product().equals("PostgreSQL") ? "SET search_path = " : "USE ") + tenant);
            connection.setAutoCommit(false);
            // The relay finds its table only after the first call of send has begun.
            CountDownLatch sending = new CountDownLatch(1);
            Outbox outbox = shop.outbox(shop.database(ObservedDataSource.of(shop.pool, step -> sending.await())));

            outbox.send(ObservedDataSource.of(connection, step -> sending.countDown()), shop.payments, "key", "a");
            outbox.send(connection, shop.payments, "key", "b");
            connection.commit();
        }

        assertThat(shop.query("SELECT id FROM " + tenant + ".#outbox")).isEmpty();
        assertThat(shop.valuesUntil(shop.payments, "b")).containsExactly("a", "b");
    }

    @Test
    @Tag("exhaustive")
    void aRecordIsRefusedIfOnlyItsTenantHasTheTable() throws Exception {
        String tenant = shop.name + "_tenant";
        shop.execute("CREATE SCHEMA " + tenant);
        shop.database.withTablePrefix(tenant + "." + shop.name + "_").createTables();
        shop.execute("DROP TABLE #outbox");
        Outbox outbox = shop.outbox(shop.database);
        Shop.await(() -> outbox.failure().isPresent());
        try (Connection connection = DriverManager.getConnection(shop.pool.getJdbcUrl())) {
            shop.execute(connection, (new Sql(connection, "").isPostgres() ? "SET search_path = " : "USE ") + tenant);
            connection.setAutoCommit(false);

            assertThatThrownBy(() -> outbox.send(connection, shop.payments, "key", "a"))
                    .hasMessageContaining("createTables()");
        }
    }

    @Test
    @Tag("exhaustive")
    void aRecordDoesNotReachTheTableOfAnotherApplication() throws Exception {
        String other = shop.name + "_other";
        shop.execute("CREATE SCHEMA " + other);
        shop.database.withTablePrefix(other + "." + shop.name + "_").createTables();
        shop.execute("DROP TABLE #outbox");
        Outbox outbox = shop.outbox(shop.database);

        assertThatThrownBy(() -> shop.send(outbox, List.of("a"))).hasMessageContaining("createTables()");
        assertThat(shop.query("SELECT id FROM " + other + ".#outbox")).isEmpty();
    }

    /** A pool can hand the relay a connection whose schema a migration has changed. */
    @Test
    @Tag("exhaustive")
    void theOutboxReportsRowsThatAnEarlierStartHasLeftInAnotherSchema() throws Exception {
        String tenant = shop.name + "_tenant";
        shop.execute("CREATE SCHEMA " + tenant);
        Database ofTenant = shop.database.withTablePrefix(tenant + "." + shop.name + "_");
        ofTenant.createTables();
        Outbox earlier = shop.outbox(ofTenant);
        shop.send(earlier, List.of("a"));
        shop.valuesUntil(shop.payments, "a");
        earlier.close();
        shop.send(earlier, List.of("left"));

        Outbox outbox = shop.outbox(shop.database);
        shop.send(outbox, List.of("b"));
        assertThat(shop.valuesUntil(shop.payments, "b")).containsExactly("a", "b");
        Shop.await(() -> outbox.failure().isPresent());

        String advised = outbox.failure().orElseThrow().getMessage().replaceFirst(".*prefix (\\S+) until.*", "$1");
        assertThat(advised).isEqualToIgnoringCase(tenant + "." + shop.name + "_");
        shop.outbox(shop.database.withTablePrefix(advised));
        assertThat(shop.valuesUntil(shop.payments, "left")).containsExactly("a", "b", "left");
        Shop.await(() -> outbox.failure().isEmpty());
    }

    @Test
    @Tag("exhaustive")
    void theGaugesShowTheBacklogOfTheOutbox() throws Exception {
        Outbox withoutRelay = shop.outbox(shop.database);
        withoutRelay.close();
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        OutboxMetrics.register(withoutRelay, meters, Tags.empty());
        Gauge rows = meters.get("kafka.txn.outbox.backlog.rows").gauge();
        Gauge age = meters.get("kafka.txn.outbox.backlog.age").gauge();

        shop.send(withoutRelay, List.of("a", "b"));
        Shop.await(() -> rows.value() == 2 && age.value() > 0);

        shop.outbox(shop.database);
        Shop.await(() -> rows.value() == 0 && age.value() == 0);
    }

    /** Pays the order "a", and moves the offset of the group past the orders "b" and "c". */
    void skipTwoOrders() throws Exception {
        shop.order("a");
        Processor first = shop.start(shop::pay);
        shop.assertPaid("a");
        first.close();
        shop.order("b", "c");
        shop.resetOffset(3);
    }
}
