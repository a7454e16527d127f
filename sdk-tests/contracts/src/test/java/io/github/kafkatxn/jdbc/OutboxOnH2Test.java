package io.github.kafkatxn.jdbc;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.Topic;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The outbox and its relay on H2 and the reference cluster. */
@WithThreeNodes
@SuppressWarnings("NullAway.Init")
@Tag("exhaustive")
class OutboxOnH2Test {
    private Shop shop;

    @BeforeEach
    void openShop(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:shop;DB_CLOSE_DELAY=-1");
    }

    @AfterEach
    void closeShop() {
        shop.close();
    }

    /** A killed job has left its id in the table, and the next job ends before {@code takeoverAfter}. */
    @Test
    void aRelayThatClosesTakesOverFromADeadOne(ReferenceCluster kafka) throws Exception {
        sendOneRowAndClose();
        shop.execute("UPDATE #relay SET owner_id = 'killed'");
        AtomicInteger steps = new AtomicInteger();
        Database observed = shop.database(ObservedDataSource.of(shop.pool, step -> steps.incrementAndGet()));

        try (Outbox next = Outbox.builder(observed, kafka.bootstrapServers(), shop.name)
                .takeoverAfter(Duration.ofHours(1))
                .start()) {
            Shop.await(() -> steps.get() > 0);
            shop.send(next, List.of("b"));
        }

        assertThat(shop.valuesUntil(shop.payments, "b")).containsExactly("a", "b");
    }

    /** On very slow brokers, two relays can replace each other without ever sending a row. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReplacedRelayReportsAFailureWhileTheRowsWait(boolean fenced, ReferenceCluster kafka) throws Exception {
        try (Outbox outbox = Outbox.builder(shop.database, kafka.bootstrapServers(), shop.name)
                .takeoverAfter(Duration.ofHours(1))
                .start()) {
            FaultRule slow = kafka.faults().on(ApiKey.END_TXN).hold();
            shop.send(outbox, List.of("a"));
            slow.awaitHit();

            shop.execute("UPDATE #relay SET owner_id = 'other'");
            if (fenced) {
                shop.admin
                        .fenceProducers(shop.query("SELECT transactional_id FROM #relay"))
                        .all()
                        .get();
            }
            slow.release();

            Shop.await(() -> outbox.failure().isPresent());
            assertThat(outbox.failure().orElseThrow()).hasMessageContaining("takeoverAfter");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOutboxThatClosesImmediatelySendsTheWaitingRows(boolean interrupted, ReferenceCluster kafka)
            throws Exception {
        Outbox closed = shop.outbox(shop.database);
        closed.close();
        shop.send(closed, List.of("a"));

        Outbox outbox = Outbox.builder(shop.database, kafka.bootstrapServers(), shop.name)
                .start();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        outbox.close();

        assertThat(Thread.interrupted()).isEqualTo(interrupted);
        assertThat(kafka.records(shop.payments.name()))
                .extracting(TopicRecord::value)
                .containsExactly("a");
    }

    @Test
    void anOutboxThatClosesAfterAnOutageSendsTheWaitingRows(ReferenceCluster kafka) throws Exception {
        AtomicInteger failuresLeft = new AtomicInteger(4);
        Outbox outbox = shop.outbox(shop.database(ObservedDataSource.of(shop.pool, step -> {
            if (step.equals("after commit") && failuresLeft.getAndDecrement() > 0) {
                throw new SQLException("Connection refused", "08001");
            }
        })));
        Thread relay = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("kafka-txn-outbox " + shop.name))
                .findAny()
                .orElseThrow();
        Shop.await(() -> failuresLeft.get() <= 0 && relay.getState() == Thread.State.TIMED_WAITING);
        shop.send(outbox, List.of("a"));

        outbox.close();

        assertThat(outbox.failure()).isEmpty();
        assertThat(kafka.records(shop.payments.name()))
                .extracting(TopicRecord::value)
                .containsExactly("a");
    }

    @Test
    void anOutboxThatClosesWithWaitingRowsWarns() throws Exception {
        Outbox writer = shop.outbox(shop.database);
        writer.close();
        Outbox relay = shop.outbox(shop.database(ObservedDataSource.of(shop.pool, step -> {
            if (step.equals("after commit")) {
                shop.send(writer, List.of("more"));
            }
        })));
        shop.valuesUntil(shop.payments, "more");

        try (CapturedLog log = new CapturedLog()) {
            relay.close();

            assertThat(log.lines("still has rows")).hasSize(1);
        }
    }

    /** The producer waits longer for a missing topic or partition than close() does. */
    @Test
    void anOutboxThatClosesBeforeItsSendFailsNamesTheRowAndTheTopic() throws Exception {
        Outbox outbox = shop.outbox(shop.database);
        try (Connection connection = shop.pool.getConnection()) {
            connection.setAutoCommit(false);
            outbox.send(connection, shop.payments, new ProducerRecord<>(shop.payments.name(), 99, "key", "value"));
            connection.commit();
        }

        try (CapturedLog log = new CapturedLog()) {
            outbox.close();
            Shop.await(() -> Thread.getAllStackTraces().keySet().stream()
                    .noneMatch(thread -> thread.getName().equals("kafka-txn-outbox " + shop.name)));

            assertThat(log.lines("was not sent")).isEmpty();
        }

        assertThat(outbox.failure().orElseThrow())
                .hasMessageContainingAll("the row with id", shop.payments.name(), "exist");
    }

    @Test
    void anOutboxThatClosesWithoutAFreeConnectionSaysWhatToCheck(ReferenceCluster kafka) throws Exception {
        CompletableFuture<Void> free = new CompletableFuture<>();
        Thread test = Thread.currentThread();
        Outbox outbox = shop.outbox(shop.database(ObservedDataSource.of(shop.pool, step -> {
            if (!Thread.currentThread().equals(test)) {
                free.join();
            }
        })));
        try {
            outbox.close();

            assertThat(outbox.failure().orElseThrow())
                    .hasMessageContainingAll(kafka.bootstrapServers().split(",", -1)[0], "free connection");
        } finally {
            free.complete(null);
        }
    }

    @Test
    void closingAnOutboxDoesNotWaitForASerializer() throws Exception {
        CompletableFuture<Void> serializing = new CompletableFuture<>();
        CompletableFuture<byte[]> serialized = new CompletableFuture<>();
        Serializer<String> slow = (topic, value) -> {
            serializing.complete(null);
            return serialized.join();
        };
        Topic<String, String> topic =
                Topic.of(shop.payments.name(), Serdes::String, () -> Serdes.serdeFrom(slow, new StringDeserializer()));
        Outbox outbox = shop.outbox(shop.database);
        try (Connection connection = shop.pool.getConnection()) {
            connection.setAutoCommit(false);
            FutureTask<Void> send = new FutureTask<>(() -> {
                outbox.send(connection, topic, "key", "value");
                return null;
            });
            new Thread(send).start();
            try {
                serializing.get(30, TimeUnit.SECONDS);

                assertThat(CompletableFuture.runAsync(outbox::close, OWN_THREAD))
                        .succeedsWithin(Duration.ofSeconds(30));
            } finally {
                serialized.complete(new byte[0]);
                send.get();
            }
        }
    }

    /** In one record batch with tiny records, the producer would report only a timeout. */
    @Test
    void theOutboxReportsARowThatIsTooLargeNextToTinyOnes() throws Exception {
        Topic<String, String> small = shop.topic("small");
        shop.create(small, 1, Map.of("max.message.bytes", "20000"));
        Outbox outbox = shop.outbox(shop.database);
        shop.send(outbox, small, List.of("a", "b", "c", "d", "x".repeat(30_000), "e", "f"), List.of());

        Throwable first = await().atMost(Shop.TIMEOUT)
                .until(outbox::failure, Optional::isPresent)
                .orElseThrow();

        assertThat(first).hasCauseInstanceOf(RecordTooLargeException.class);
    }

    @Test
    void theRelayNamesItsOwnLimitIfAnInstanceWithAHigherOneHasStoredTheRow(ReferenceCluster kafka) throws Exception {
        Outbox active = shop.outbox(shop.database);
        shop.send(active, List.of("a"));
        shop.valuesUntil(shop.payments, "a");
        try (Outbox generous = Outbox.builder(shop.database, kafka.bootstrapServers(), shop.name)
                .property("max.request.size", 5_000_000)
                .takeoverAfter(Duration.ofHours(1))
                .start()) {
            shop.send(generous, shop.payments, List.of("x".repeat(2_000_000)), List.of());

            assertThat(await().atMost(Shop.TIMEOUT)
                            .until(active::failure, Optional::isPresent)
                            .orElseThrow())
                    .hasMessageContainingAll("max.request.size", "Increase that property of the outbox");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"INVALID_RECORD", "TOPIC_AUTHORIZATION_FAILED"})
    void theRelayDoesNotBlameARowIfItsPositionIsRejected(Errors error, ReferenceCluster kafka) throws Exception {
        Outbox outbox = shop.outbox(shop.database);
        shop.send(outbox, List.of("a"));
        shop.valuesUntil(shop.payments, "a");
        FaultRule rejection = rejectRecords(kafka, shop.name, error);
        shop.send(outbox, List.of("b"));

        assertThat(await().atMost(Shop.TIMEOUT)
                        .until(outbox::failure, Optional::isPresent)
                        .orElseThrow())
                .hasMessageContaining("do not delete rows");
        rejection.remove();
    }

    /** If a broker rejects both records, either failure can be the first one. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theAdviceOfTheRelayFitsTheRecordThatHasFailedFirst(boolean rejectsPosition, ReferenceCluster kafka)
            throws Exception {
        Outbox outbox = shop.outbox(shop.database);
        shop.send(outbox, List.of("a"));
        shop.valuesUntil(shop.payments, "a");
        FaultRule ofRow = rejectRecords(kafka, shop.payments.name(), Errors.INVALID_RECORD);
        FaultRule ofPosition = rejectRecords(kafka, rejectsPosition ? shop.name : "another", Errors.INVALID_RECORD);
        try (CapturedLog log = new CapturedLog()) {
            shop.send(outbox, List.of("b"));

            // A later failure can replace this one in failure().
            await().atMost(Shop.TIMEOUT)
                    .until(() -> !log.lines("Could not send the row").isEmpty());
            String message = log.lines("Could not send the row").get(0);
            boolean rowIsFirst = !rejectsPosition || message.contains("belongs to the topic " + shop.payments.name());
            assertThat(message).contains(rowIsFirst ? "Delete the row only" : "do not delete rows");
        } finally {
            ofRow.remove();
            ofPosition.remove();
        }
    }

    @Test
    void theRelayAdvisesAnAclForATopicThatItMayNotWrite(ReferenceCluster kafka) throws Exception {
        FaultRule denial = rejectRecords(kafka, shop.payments.name(), Errors.TOPIC_AUTHORIZATION_FAILED);
        Outbox outbox = shop.outbox(shop.database);
        shop.send(outbox, List.of("a"));

        assertThat(await().atMost(Shop.TIMEOUT)
                        .until(outbox::failure, Optional::isPresent)
                        .orElseThrow())
                .hasMessageContainingAll(
                        "All later rows wait", "topics [" + shop.payments.name() + "] exist", "ACL Write")
                // With transaction version 1, the records of permitted topics fail with the same exception.
                .hasMessageNotContaining("The record belongs to");
        denial.remove();
    }

    @Test
    void theOutboxSendsNoUncommittedRowWithReadUncommitted() throws Exception {
        try (HikariDataSource dirty = new HikariDataSource()) {
            dirty.setJdbcUrl(shop.pool.getJdbcUrl());
            dirty.setTransactionIsolation("TRANSACTION_READ_UNCOMMITTED");
            try (Outbox outbox = shop.outbox(shop.database(dirty));
                    Connection connection = dirty.getConnection()) {
                connection.setAutoCommit(false);
                outbox.send(connection, shop.payments, "a", "a");
                Shop.await(() -> outbox.failure().toString().contains("READ UNCOMMITTED"));
                connection.rollback();
            }
        }
        shop.send(shop.outbox(shop.database), List.of("b"));
        assertThat(shop.valuesUntil(shop.payments, "b")).containsExactly("b");
    }

    @Test
    void theOutboxRejectsARecordThatExceedsTheBufferOfItsProducer(ReferenceCluster kafka) throws Exception {
        try (Outbox outbox = Outbox.builder(shop.database, kafka.bootstrapServers(), shop.name)
                        .property("buffer.memory", 200_000)
                        .start();
                Connection connection = shop.pool.getConnection()) {
            connection.setAutoCommit(false);
            assertThatThrownBy(() -> outbox.send(connection, shop.payments, "a", "x".repeat(300_000)))
                    .hasMessageEndingWith("more than buffer.memory=200000");
        }
    }

    @Test
    void theOutboxDoesNotAdviseAStepThatItsRelayTakes(ReferenceCluster kafka) {
        kafka.faults().on(ApiKey.INIT_PRODUCER_ID).everyTime().answerWith(Errors.TRANSACTION_ABORTABLE);
        Outbox outbox = shop.outbox(shop.database);

        Shop.await(() -> outbox.failure().isPresent());

        assertThat(outbox.failure().toString()).contains("init failed").doesNotContain("Next:");
    }

    @Test
    void theOutboxSaysWhatToDoWithATimestampInMicroseconds() throws Exception {
        Topic<String, String> strict = shop.topic("strict");
        shop.create(strict, 1, Map.of("message.timestamp.after.max.ms", "3600000"));
        Outbox outbox = shop.outbox(shop.database);
        try (Connection connection = shop.pool.getConnection()) {
            connection.setAutoCommit(false);
            long micros = System.currentTimeMillis() * 1_000;
            outbox.send(connection, strict, new ProducerRecord<>(strict.name(), null, micros, "a", "a"));
            connection.commit();
        }

        Shop.await(() -> outbox.failure().toString().contains("InvalidTimestampException"));
        assertThat(outbox.failure().toString()).contains("milliseconds since 1970", "arrives after the later rows");
    }

    @Test
    void theOutboxDoesNotAdviseRemovingTheCompactionForARowWithoutAKey() throws Exception {
        Topic<String, String> compacted = shop.topic("compacted");
        shop.create(compacted, 1, Map.of("cleanup.policy", "compact"));
        Outbox outbox = shop.outbox(shop.database);
        shop.send(outbox, compacted, List.of("a"), List.of());

        Shop.await(() -> outbox.failure().toString().contains("InvalidRecordException"));
        assertThat(outbox.failure().toString()).contains("cleanup.policy=delete is dangerous", "corrected record");
    }

    @Test
    void theOutboxSaysWhatToDoWithARowForAMissingPartition(ReferenceCluster kafka) throws Exception {
        try (Outbox outbox = Outbox.builder(shop.database, kafka.bootstrapServers(), shop.name)
                        .property("max.block.ms", 1_000)
                        .start();
                Connection connection = shop.pool.getConnection()) {
            connection.setAutoCommit(false);
            outbox.send(connection, shop.payments, new ProducerRecord<>(shop.payments.name(), 99, "a", "a"));
            connection.commit();

            Shop.await(() -> outbox.failure().toString().contains("Partition 99"));
            assertThat(outbox.failure().toString())
                    .contains(
                            "respond within max.block.ms",
                            "partition does not exist, create the topic or add partitions");
        }
    }

    @Test
    void aRelayThatClosesTakesOverFromAClosedOne() throws Exception {
        Outbox active = shop.outbox(shop.database);
        shop.send(active, List.of("a"));
        shop.awaitEmpty("outbox");
        AtomicInteger polls = new AtomicInteger();
        Outbox standby = shop.outbox(shop.database(
                ObservedDataSource.of(shop.pool, step -> polls.addAndGet(step.equals("after commit") ? 1 : 0))));
        Shop.await(() -> polls.get() > 2);

        active.close();
        shop.send(standby, List.of("b"));
        standby.close();

        assertThat(shop.query("SELECT id FROM #outbox")).isEmpty();
    }

    @Test
    void aRelayThatClosesDoesNotTakeOverFromASlowOne(ReferenceCluster kafka) throws Exception {
        Outbox active = shop.outbox(shop.database);
        shop.send(active, List.of("a"));
        shop.awaitEmpty("outbox");
        AtomicInteger polls = new AtomicInteger();
        Database observed = shop.database(
                ObservedDataSource.of(shop.pool, step -> polls.addAndGet(step.equals("after commit") ? 1 : 0)));
        List<String> owner = shop.query("SELECT owner_id FROM #relay");

        Outbox standby = Outbox.builder(observed, kafka.bootstrapServers(), shop.name)
                .takeoverAfter(Duration.ofHours(1))
                .start();
        Shop.await(() -> polls.get() > 0);
        FaultRule slow = kafka.faults().on(ApiKey.END_TXN).hold();
        shop.send(standby, List.of("b"));
        slow.awaitHit();
        int before = polls.get();
        Shop.await(() -> polls.get() > before + 1);
        standby.close();

        assertThat(shop.query("SELECT owner_id FROM #relay")).isEqualTo(owner);
        slow.release();
    }

    @Test
    void theOutboxKeepsTheSerdesOfTwoTypesOnOneTopic() throws Exception {
        AtomicInteger created = new AtomicInteger();
        Topic<String, Integer> amounts = Topic.of(shop.payments.name(), Serdes::String, () -> {
            created.incrementAndGet();
            return Serdes.Integer();
        });
        Outbox outbox = shop.outbox(shop.database);
        try (Connection connection = shop.pool.getConnection()) {
            connection.setAutoCommit(false);
            for (int i = 0; i < 3; i++) {
                outbox.send(connection, amounts, "key", i);
                outbox.send(connection, shop.payments, "key", "text");
            }
        }

        assertThat(created).hasValue(1);
    }

    @Test
    void theStopMessageNamesTheOutboxIfItsSerdeFails() throws Exception {
        Outbox outbox = shop.outbox(shop.database);
        Topic<String, String> unconfigured = Topic.of(shop.payments.name(), Serdes::String, () -> {
            throw new ConfigException("schema.registry.url is missing");
        });
        shop.order("a");
        Processor processor =
                shop.start((connection, order, outputs) -> outbox.send(connection, unconfigured, "key", "value"));
        assertThat(Shop.stopMessage(processor)).contains("schema.registry.url", "properties of the outbox");
    }

    @Test
    void theRelayNoticesThatTheDatabaseHasUndoneTheEndOfABatch() throws Exception {
        AtomicBoolean saved = new AtomicBoolean();
        AtomicBoolean restored = new AtomicBoolean();
        Outbox outbox = shop.outbox(shop.database(ObservedDataSource.of(shop.pool, step -> {
            if (!step.equals("after commit") || restored.get()) {
                return;
            }
            boolean inBatch = !shop.query("SELECT 1 FROM #relay WHERE batch_id IS NOT NULL")
                    .isEmpty();
            if (inBatch && !saved.getAndSet(true)) {
                shop.execute("CREATE TABLE #old_relay AS SELECT * FROM #relay");
                shop.execute("CREATE TABLE #old_outbox AS SELECT * FROM #outbox");
            } else if (!inBatch && saved.get()) {
                shop.execute("MERGE INTO #relay SELECT * FROM #old_relay");
                shop.execute("INSERT INTO #outbox OVERRIDING SYSTEM VALUE SELECT * FROM #old_outbox");
                restored.set(true);
            }
        })));
        shop.send(outbox, List.of("a"));
        Shop.await(restored::get);
        shop.send(outbox, List.of("b"));

        assertThat(shop.valuesUntil(shop.payments, "b")).containsExactly("a", "b");
    }

    @Test
    void aTakeoverFailsIfTheRowHasTheSameHeartbeatButAnotherBatch() throws Exception {
        OutboxTables tables = new OutboxTables(new OutboxSchema(shop.database), shop.name);
        OutboxTables.RelayRow beforeCrash = tables.relayRow();
        shop.execute("UPDATE #relay SET batch_id = RANDOM_UUID(), batch_rows = '1', batch_offset = 0");

        assertThat(tables.takeOver(beforeCrash)).isFalse();
        assertThat(tables.takeOver(tables.relayRow())).isTrue();
    }

    @Test
    void neitherARequestNorAGaugeWaitsForAConnectionOfThePool() throws Exception {
        CountDownLatch free = new CountDownLatch(1);
        Outbox outbox = shop.outbox(shop.database(ObservedDataSource.of(shop.pool, step -> free.await())));
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        OutboxMetrics.register(outbox, meters, Tags.empty());
        try {
            shop.send(outbox, List.of("a"));
            assertThat(meters.get("kafka.txn.outbox.backlog.rows").gauge().value())
                    .isNaN();
        } finally {
            free.countDown();
        }
        assertThat(shop.valuesUntil(shop.payments, "a")).containsExactly("a");
    }

    /** After a failure a relay keeps nothing in memory, so it continues as another instance would. */
    @Test
    void aRelayFailsBetweenEveryTwoSteps() throws Exception {
        List<String> sent = new ArrayList<>();
        Outbox withoutRelay = shop.outbox(shop.database);
        withoutRelay.close();
        for (int round = 0; round < 48; round++) {
            AtomicInteger stepsLeft = new AtomicInteger(round);
            sent.add("payment" + round);
            shop.send(withoutRelay, List.of("payment" + round));
            Outbox outbox = shop.outbox(shop.database(ObservedDataSource.of(shop.pool, step -> {
                if (stepsLeft.getAndDecrement() == 0) {
                    throw new SQLException("a lost connection " + step, "08006");
                }
            })));
            Shop.await(() -> stepsLeft.get() < 0);
            shop.awaitEmpty("outbox");
            outbox.close();
        }
        assertThat(shop.valuesUntil(shop.payments, "payment47")).isEqualTo(sent);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anotherRelayTakesOverFromOneThatWaitsForItsCommit(boolean committed, ReferenceCluster kafka) throws Exception {
        Fault commit = kafka.faults().on(ApiKey.END_TXN);
        FaultRule held = committed ? commit.holdAnswer() : commit.hold();
        Outbox zombie = shop.outbox(shop.database);
        shop.send(zombie, List.of("a", "b"));
        Shop.await(() -> held.hits() > 0);
        Outbox next = shop.outbox(shop.database);
        shop.awaitEmpty("outbox");
        held.release();
        zombie.close();
        shop.send(next, List.of("c"));
        assertThat(shop.valuesUntil(shop.payments, "c")).containsExactly("a", "b", "c");
    }

    @Test
    void theOutboxRejectsARecordForTheTopicOfItsRelay() throws Exception {
        Outbox outbox = shop.outbox(shop.database);
        var own = Topic.of(shop.name, Serdes::String, Serdes::String);
        try (Connection connection = shop.pool.getConnection()) {
            connection.setAutoCommit(false);
            assertThatThrownBy(() -> outbox.send(connection, own, "key", "value"))
                    .hasMessageContaining("Give the outbox another name");
        }
    }

    @Test
    void theRelayWarnsIfTheBrokersCreateItsTopicAgain() throws Exception {
        Outbox outbox = shop.outbox(shop.database);
        shop.send(outbox, List.of("a"));
        shop.awaitEmpty("outbox");
        try (CapturedLog log = new CapturedLog()) {
            shop.admin.deleteTopics(Set.of(shop.name)).all().get();
            shop.send(outbox, List.of("b"));

            Shop.await(() -> !log.lines("has lost records or was created again").isEmpty());
            outbox.close();
            Outbox restarted = shop.outbox(shop.database);
            Shop.await(() -> restarted.failure().toString().contains("cleanup.policy=delete"));
            restarted.close();
            assertThat(log.lines("was stopped while its relay was failing")).hasSize(1);
        }
    }

    @Test
    @WithKafka(nodes = 3)
    void theTopicOfTheRelayHasThreeReplicas(ReferenceCluster kafka) throws Exception {
        assertReplicasOfTheRelayTopic(kafka, 3);
    }

    @Test
    @WithKafka(nodes = 4, properties = "default.replication.factor=4")
    void theTopicOfTheRelayHasMoreReplicasIfThatIsTheDefault(ReferenceCluster kafka) throws Exception {
        assertReplicasOfTheRelayTopic(kafka, 4);
    }

    private void assertReplicasOfTheRelayTopic(ReferenceCluster kafka, int expected) throws Exception {
        Outbox outbox = shop.outbox(shop.database);
        shop.send(outbox, List.of("a"));
        shop.valuesUntil(shop.payments, "a");

        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            var topics =
                    admin.describeTopics(List.of(shop.name)).allTopicNames().get();
            assertThat(topics.values())
                    .flatMap(TopicDescription::partitions)
                    .flatMap(TopicPartitionInfo::replicas)
                    .hasSize(expected);
        }
    }

    @Test
    void aFailureRemainsWhileAnotherRelayTriesTheSameRow(ReferenceCluster kafka) throws Exception {
        FaultRule rejected = rejectRecords(kafka, shop.payments.name(), Errors.INVALID_RECORD);
        AtomicInteger commits = new AtomicInteger();
        Outbox outbox = shop.outbox(shop.database(
                ObservedDataSource.of(shop.pool, step -> commits.addAndGet(step.equals("after commit") ? 1 : 0))));
        shop.send(outbox, List.of("a"));
        Shop.await(() -> outbox.failure().isPresent());

        int before = commits.get();
        Shop.await(() -> {
            shop.execute("UPDATE #relay SET owner_id = 'other', heartbeat = heartbeat + 1");
            return commits.get() > before + 5;
        });

        assertThat(outbox.failure()).isPresent();
        rejected.remove();
        shop.execute("DELETE FROM #outbox");
        Shop.await(() -> outbox.failure().isEmpty());
    }

    @Test
    void aLongerMaxBlockAppliesToThePositionTopicToo(ReferenceCluster kafka) throws Exception {
        sendOneRowAndClose();
        kafka.faults().on(ApiKey.DESCRIBE_CONFIGS).everyTime().delay(Duration.ofSeconds(11));

        try (Outbox outbox = Outbox.builder(shop.database, kafka.bootstrapServers(), shop.name)
                .property("max.block.ms", 30_000)
                .start()) {
            shop.send(outbox, List.of("b"));
            shop.awaitEmpty("outbox");
        }
    }

    @Test
    void theRelayRepeatsALostQueryAfterTheRequestTimeout(ReferenceCluster kafka) throws Exception {
        try (Outbox outbox = Outbox.builder(shop.database, kafka.bootstrapServers(), shop.name)
                .property("max.block.ms", 600_000)
                .property("request.timeout.ms", 2_000)
                .start()) {
            shop.send(outbox, List.of("a"));
            shop.awaitEmpty("outbox");
            // After this failure, the relay describes its topic and searches it.
            kafka.faults().on(ApiKey.END_TXN).once().answerWith(Errors.UNKNOWN_SERVER_ERROR);
            FaultRule describe =
                    kafka.faults().on(ApiKey.DESCRIBE_CONFIGS).once().dropBeforeHandling();
            FaultRule fetch =
                    kafka.faults().on(ApiKey.FETCH).fromClients().once().dropBeforeHandling();

            shop.send(outbox, List.of("b"));

            shop.awaitEmpty("outbox");
            assertThat(List.of(describe.hits(), fetch.hits())).containsExactly(1, 1);
        }
    }

    private void sendOneRowAndClose() throws Exception {
        try (Outbox outbox = shop.outbox(shop.database)) {
            shop.send(outbox, List.of("a"));
            shop.awaitEmpty("outbox");
        }
    }

    private static FaultRule rejectRecords(ReferenceCluster kafka, String topic, Errors error) {
        return kafka.faults().on(ApiKey.PRODUCE).topic(topic).everyTime().answerWith(error);
    }
}
