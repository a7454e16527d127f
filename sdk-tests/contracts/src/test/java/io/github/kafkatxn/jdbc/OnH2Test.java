package io.github.kafkatxn.jdbc;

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
import io.github.kafkatxn.contract.CapturedLog;
import io.github.kafkatxn.processor.OutageException;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.Topic;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.metrics.JmxReporter;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The contract on H2 and the reference cluster, and the cases that need faults of Kafka. */
@WithKafka
class OnH2Test extends DatabaseContract {

    @BeforeEach
    void openShop(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:shop;DB_CLOSE_DELAY=-1");
    }

    /** An Error ends a processor without a further commit, like a crash. Each instance gets one step further. */
    @Test
    void aProcessorCrashesBetweenEveryTwoSteps(ReferenceCluster kafka) throws Exception {
        List<String> good = new ArrayList<>();
        boolean crashed = true;
        while (crashed) {
            int round = good.size();
            AtomicInteger stepsLeft = new AtomicInteger(round);
            DataSource crashing = ObservedDataSource.of(shop.pool, step -> {
                if (stepsLeft.decrementAndGet() < 0) {
                    throw new InternalError("a crash " + step);
                }
            });
            good.add("good" + round);
            shop.order("bad" + round, "good" + round);
            Processor processor = shop.start(
                    shop.processor(shop.database(crashing), shop::pay).instance("one"));
            Shop.await(() ->
                    stepsLeft.get() < 0 || kafka.records(shop.payments.name()).size() > round);
            processor.close();
            crashed = stepsLeft.get() < 0;
            Processor next = shop.start(shop.processor(shop.database, shop::pay).instance("one"));
            shop.assertPaid(good.toArray(String[]::new));
            next.close();
        }
        assertThat(good).hasSizeGreaterThan(25);
        assertThat(shop.valuesUntil(shop.deadLetters, "bad" + (good.size() - 1)))
                .isEqualTo(Shop.numbered("bad", good.size()));
        shop.awaitEmpty("outputs");
    }

    @ParameterizedTest
    @EnumSource(names = {"PRODUCE", "TXN_OFFSET_COMMIT", "END_TXN"})
    void afterACrashBeforeTheKafkaCommitTheApplicationIsNotCalledAgain(ApiKey step, ReferenceCluster kafka)
            throws Exception {
        shop.resetOffset(0);
        shop.order("a", "bad", "b");
        FaultRule lost = kafka.faults().on(step).everyTime().closeBeforeHandling();
        Processor first = shop.start(shop.processor(shop.database, shop::pay)
                .instance("one")
                .consumerProperty("group.instance.id", "same")
                .shutdownTimeout(Duration.ofMillis(100)));
        Shop.await(() -> shop.applied().size() == 2 && lost.hits() > 0);
        first.stop();
        assertThat(first.awaitStop(Shop.TIMEOUT)).isPresent();
        lost.remove();
        shop.start(shop.processor(shop.database, (connection, order, outputs) -> {
                    throw new AssertionError("called again for " + order.value());
                })
                .instance("one")
                .consumerProperty("group.instance.id", "same"));
        shop.assertPaid("a", "b");
        assertThat(shop.valuesUntil(shop.deadLetters, "bad")).containsExactly("bad");
    }

    @Test
    void anOutputThatABrokerRejectsStaysInTheDatabase(ReferenceCluster kafka) throws Exception {
        shop.order("a");
        kafka.faults().on(ApiKey.PRODUCE).topic(shop.payments.name()).answerWith(Errors.INVALID_RECORD);
        assertThat(Shop.stopMessage(shop.start(shop::pay))).contains("offset 0", shop.payments.name());
        assertThat(kafka.records(shop.deadLetters.name())).isEmpty();
        shop.start(shop::pay);
        shop.assertPaid("a");
    }

    @Test
    void theRecordsOfARecreatedTopicAreAppliedOnce(ReferenceCluster kafka) throws Exception {
        shop.order("old");
        shop.start(shop.processor(shop.database, shop::pay).consumerProperty("metadata.max.age.ms", 1_000));
        shop.assertPaid("old");
        shop.admin.deleteTopics(Set.of(shop.orders.name())).all().get();
        kafka.createTopics(shop.orders.name() + ":2");
        List.of("a", "b", "c", "d").forEach(value -> kafka.produce(shop.orders.name(), null, value));
        shop.assertPaid("old", "a", "b", "c", "d");
    }

    /** The new owner has applied the record and deleted its outputs. Its next offset is in an open transaction. */
    @Test
    void aZombieDoesNotMistakeAnOpenTransactionForResetOffsets(ReferenceCluster kafka) throws Exception {
        shop.order("a");
        Processor zombie = shop.start(shop::pay);
        shop.assertPaid("a");
        shop.execute("UPDATE #positions SET next_offset = 100");
        FaultRule unstable = kafka.faults()
                .on(ApiKey.OFFSET_FETCH)
                .everyTime()
                .changeAnswer(
                        OffsetFetchResponseData.class,
                        answer -> answer.groups()
                                .get(0)
                                .topics()
                                .get(0)
                                .partitions()
                                .get(0)
                                .setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code()));
        shop.order("b");
        Shop.await(() -> unstable.hits() > 2 || zombie.stopReason().isPresent());
        assertThat(zombie.stopReason()).isEmpty();
    }

    /** For example, a cached future throws the same object at each call. */
    @Test
    void aReusedExceptionDoesNotRepeatAnEarlierOutage() throws Exception {
        RuntimeException cached = new IllegalStateException("unknown customer");
        AtomicInteger calls = new AtomicInteger();
        shop.order("invalid", "last");
        shop.start((connection, order, outputs) -> {
            if (order.value().equals("invalid")) {
                if (calls.incrementAndGet() == 1) {
                    connection.unwrap(JdbcConnection.class).close();
                }
                throw cached;
            }
            shop.pay(connection, order, outputs);
        });
        shop.assertPaid("last");
    }

    /** The connection breaks by chance for one record, and because of the record for another one. */
    @Test
    void onlyARepeatedRejectionOnABrokenConnectionMakesADeadLetter() throws Exception {
        AtomicInteger callsForGood = new AtomicInteger();
        shop.order("good", "invalid", "last");
        try (CapturedLog log = new CapturedLog()) {
            shop.start((connection, order, outputs) -> {
                shop.pay(connection, order, outputs);
                if (order.value().equals("invalid")
                        || (order.value().equals("good") && callsForGood.incrementAndGet() <= 2)) {
                    connection.unwrap(JdbcConnection.class).close();
                    throw new RejectedRecordException("the amount is not a number");
                }
            });

            shop.assertPaid("good", "last");
            assertThat(shop.valuesUntil(shop.deadLetters, "invalid")).containsExactly("invalid");
            assertThat(log.lines("First failure")).isNotEmpty().allMatch(line -> line.contains("not a number"));
        }
    }

    @Test
    void theTimeoutOfALaterRecordInATransactionIsLogged() throws Exception {
        AtomicInteger calls = new AtomicInteger();
        shop.order("first", "slow");
        try (CapturedLog log = new CapturedLog()) {
            shop.start(shop.processor(shop.database, (connection, order, outputs) -> {
                        if (order.value().equals("slow") && calls.incrementAndGet() == 1) {
                            new Semaphore(0).acquire();
                        }
                        shop.pay(connection, order, outputs);
                    })
                    .transformTimeout(Duration.ofSeconds(3)));

            shop.assertPaid("first", "slow");
            assertThat(log.lines("offset 1 has failed")).isNotEmpty();
        }
    }

    @Test
    void aDatabaseThatFailsDoesNotStopTheCleanupOfAnotherOne(ReferenceCluster kafka) throws Exception {
        try (Shop other = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:other;DB_CLOSE_DELAY=-1")) {
            AtomicReference<Shop> failing = new AtomicReference<>();
            Function<Shop, Database> failsIfCleanedFirst =
                    each -> each.database(ObservedDataSource.of(each.pool, step -> {
                        if (Thread.currentThread().getName().startsWith("kafka-txn-cleaner")
                                && failing.updateAndGet(first -> first == null ? each : first) == each) {
                            throw new SQLException("the database is unavailable", "08001");
                        }
                    }));
            shop.order("a");
            other.order("b");

            Processor processor = shop.start(shop.processor(failsIfCleanedFirst.apply(shop), shop::pay)
                    .on(other.orders, JdbcTransform.of(failsIfCleanedFirst.apply(other), other::pay)));

            Shop.await(() -> failing.get() != null
                    && kafka.records(shop.payments.name()).size()
                                    + kafka.records(other.payments.name()).size()
                            == 2);
            (failing.get() == shop ? other : shop).awaitEmpty("outputs");
            processor.close();
        }
    }

    @Test
    void aTransformThatHasWaitedForTheDatabaseDoesNotStartDuringAPause() throws Exception {
        CompletableFuture<Processor> processor = new CompletableFuture<>();
        AtomicReference<Thread> worker = new AtomicReference<>();
        DataSource pausing = ObservedDataSource.of(shop.pool, step -> {
            if (Thread.currentThread().getName().startsWith("kafka-txn-transform") && worker.get() == null) {
                processor.get().pause();
                worker.set(Thread.currentThread());
            }
        });
        processor.complete(shop.start(shop.processor(shop.database(pausing), shop::pay)));
        shop.order("a");

        Shop.await(() -> worker.get() != null
                && Stream.of(worker.get().getStackTrace())
                        .anyMatch(frame -> frame.getMethodName().equals("take")));
        assertThat(shop.applied()).isEmpty();

        processor.get().resume();
        shop.assertPaid("a");
    }

    /** A killed job has left its id in the table, and the next job ends before {@code takeoverAfter}. */
    @Test
    void aRelayThatClosesTakesOverFromADeadOne(ReferenceCluster kafka) throws Exception {
        Outbox killed = shop.outbox(shop.database);
        shop.send(killed, List.of("a"));
        shop.awaitEmpty("outbox");
        killed.close();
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
    @CsvSource({
        "file:DIR/a, 1",
        "async:DIR/b;WRITE_DELAY=0, 0",
        "file:DIR/c;MODE=PostgreSQL;DATABASE_TO_LOWER=TRUE, 1",
        "mem:old;DB_CLOSE_DELAY=-1;OLD_INFORMATION_SCHEMA=TRUE, 0",
        "mem:delayed;DB_CLOSE_DELAY=-1, 0"
    })
    void aFileThatH2WritesLateCausesAWarning(String url, int warnings, @TempDir Path folder) throws SQLException {
        JdbcDataSource file = new JdbcDataSource();
        file.setURL("jdbc:h2:" + url.replace("DIR", folder.toString()));
        try (CapturedLog log = new CapturedLog()) {
            Database.of(file).createTables();

            assertThat(log.lines("WRITE_DELAY=0")).hasSize(warnings);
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

                assertThat(CompletableFuture.runAsync(outbox::close)).succeedsWithin(Duration.ofSeconds(30));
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

    @Test
    void theRelayDoesNotBlameARowIfItsPositionIsRejected(ReferenceCluster kafka) throws Exception {
        Outbox outbox = shop.outbox(shop.database);
        shop.send(outbox, List.of("a"));
        shop.valuesUntil(shop.payments, "a");
        FaultRule rejection =
                kafka.faults().on(ApiKey.PRODUCE).topic(shop.name).everyTime().answerWith(Errors.INVALID_RECORD);
        shop.send(outbox, List.of("b"));

        assertThat(await().atMost(Shop.TIMEOUT)
                        .until(outbox::failure, Optional::isPresent)
                        .orElseThrow())
                .hasMessageContaining("do not delete rows");
        rejection.remove();
    }

    @Test
    void theOutageNamesTheTransformIfItClosesItsConnection() throws Exception {
        shop.order("a");
        try (CapturedLog log = new CapturedLog()) {
            shop.start((connection, order, outputs) -> {
                try (Statement statement = connection.createStatement()) {
                    statement.getConnection().close();
                }
            });

            Shop.await(
                    () -> !log.lines("transform does not close the connection").isEmpty());
        }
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
    void anOutputThatExceedsTheBufferOfTheProducerFailsBeforeTheDatabaseCommits() throws Exception {
        shop.order("large", "a");
        shop.start(shop.processor(shop.database, (connection, order, outputs) -> {
                    shop.pay(connection, order, outputs);
                    if (order.value().equals("large")) {
                        outputs.send(shop.payments, "key", "x".repeat(300_000));
                    }
                })
                .producerProperty("buffer.memory", 200_000));
        shop.assertPaid("a");
        assertThat(shop.valuesUntil(shop.deadLetters, "large")).containsExactly("large");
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

    /** Encodes each value, and sets the flag in the property {@code sent}. */
    public static final class Encoder implements ProducerInterceptor<byte[], byte[]> {
        private AtomicBoolean sent = new AtomicBoolean();

        @Override
        public void configure(Map<String, ?> properties) {
            sent = (AtomicBoolean) Objects.requireNonNull(properties.get("sent"));
        }

        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            sent.set(true);
            return new ProducerRecord<>(
                    record.topic(), record.key(), Base64.getEncoder().encode(record.value()));
        }

        @Override
        public void close() {}
    }

    @Test
    void anInterceptorThatChangesValuesCausesNoDuplicateInTheOutbox(ReferenceCluster kafka) throws Exception {
        AtomicBoolean sent = new AtomicBoolean();
        AtomicBoolean failed = new AtomicBoolean();
        Database failing = shop.database(ObservedDataSource.of(shop.pool, step -> {
            if (sent.get() && !failed.getAndSet(true)) {
                throw new SQLException("The connection is lost before the row is deleted", "08006");
            }
        }));
        try (Outbox outbox = Outbox.builder(failing, kafka.bootstrapServers(), shop.name)
                .property("interceptor.classes", Encoder.class.getName())
                .property("sent", sent)
                .start()) {
            shop.send(outbox, List.of("one", "two"));
            shop.awaitEmpty("outbox");
        }

        assertThat(failed).isTrue();
        assertThat(shop.valuesUntil(shop.payments, "dHdv")).containsExactly("b25l", "dHdv");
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
        assertThat(outbox.failure().toString()).contains("milliseconds since 1970");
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
                    .contains("respond within max.block.ms", "the partition does not exist, create it");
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
    void aTransformThatCommitsStopsTheProcessor() throws Exception {
        shop.order("a");
        Processor processor = shop.start((connection, order, outputs) -> {
            shop.pay(connection, order, outputs);
            connection.commit();
        });
        assertThat(Shop.stopMessage(processor)).contains("offset 0", "Connection.commit");
        assertThat(shop.applied()).isEmpty();
    }

    @Test
    void aConfigExceptionOfTheApplicationMakesADeadLetter() throws Exception {
        Serializer<String> failing = (topic, value) -> {
            throw new ConfigException("tenant", value);
        };
        Topic<String, String> unwritable = Topic.of(
                shop.payments.name(), Serdes::String, () -> Serdes.serdeFrom(failing, new StringDeserializer()));
        shop.order("thrown", "caught", "a");
        shop.start((connection, order, outputs) -> {
            switch (order.value()) {
                case "thrown" -> throw new ConfigException("retention.ms", order.value());
                case "caught" ->
                    assertThatThrownBy(() -> outputs.send(unwritable, "key", order.value()))
                            .isInstanceOf(ConfigException.class);
                default -> shop.pay(connection, order, outputs);
            }
        });
        shop.assertPaid("a");
        assertThat(shop.recordsUntil(shop.deadLetters, "caught"))
                .extracting(letter -> letter.headers().lastHeader("kafkatxn.dead-letter.exception"))
                .extracting(header -> new String(header.value(), StandardCharsets.UTF_8))
                .containsExactly(ConfigException.class.getName(), ConfigException.class.getName());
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
        assertThat(Shop.stopMessage(processor)).contains("schema.registry.url", "properties of that outbox");
    }

    @Test
    void aTransformThatSetsTheIsolationLevelStopsTheProcessor() throws Exception {
        shop.order("a");
        Processor processor = shop.start((connection, order, outputs) -> {
            shop.pay(connection, order, outputs);
            connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
        });
        assertThat(Shop.stopMessage(processor)).contains("Connection.setTransactionIsolation");
        assertThat(shop.applied()).isEmpty();
    }

    @Test
    void aTransformThatSetsTheSchemaStopsTheProcessor() throws Exception {
        shop.order("a");
        Processor processor = shop.start((connection, order, outputs) -> connection.setSchema("INFORMATION_SCHEMA"));
        assertThat(Shop.stopMessage(processor)).contains("Connection.setSchema", "tenant.accounts");
    }

    @Test
    void aShareGroupIsRejected(ReferenceCluster kafka) {
        assertThatThrownBy(() -> ShareProcessor.builder(kafka.bootstrapServers(), "workers")
                        .on(shop.orders, JdbcTransform.of(shop.pool, shop::pay)))
                .hasMessageContaining("any order");
    }

    /** After a failure a relay keeps nothing in memory, so it continues as another instance would. */
    @Test
    void aRelayFailsBetweenEveryTwoSteps() throws Exception {
        List<String> sent = new ArrayList<>();
        Outbox withoutRelay = shop.outbox(shop.database);
        withoutRelay.close();
        for (int round = 0; round < 34; round++) {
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
        assertThat(shop.valuesUntil(shop.payments, "payment33")).isEqualTo(sent);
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
            assertThat(log.lines("was closed while its relay was failing")).hasSize(1);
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
        FaultRule rejected = kafka.faults()
                .on(ApiKey.PRODUCE)
                .topic(shop.payments.name())
                .everyTime()
                .answerWith(Errors.INVALID_RECORD);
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

    /** Otherwise auto.offset.reset=latest would skip the stored outputs after a crash. */
    @Test
    void noRecordIsAppliedBeforeTheGroupHasAnOffset(ReferenceCluster kafka) throws Exception {
        shop.order("a");
        FaultRule lost = kafka.faults().on(ApiKey.TXN_OFFSET_COMMIT).everyTime().closeBeforeHandling();
        shop.start(shop::pay);
        Shop.await(() -> lost.hits() > 10);
        List<String> applied = shop.applied();
        lost.remove();
        assertThat(applied).isEmpty();
        shop.assertPaid("a");
    }

    @Test
    void aNewPartitionDoesNotWaitForTheCommitInterval() throws Exception {
        shop.order("a");
        shop.start(shop.processor(shop.database, shop::pay)
                .commitInterval(Duration.ofMinutes(4))
                .producerProperty("transaction.timeout.ms", 600_000)
                .consumerProperty("metadata.max.age.ms", 100));
        shop.assertPaid("a");
        shop.admin
                .createPartitions(Map.of(shop.orders.name(), NewPartitions.increaseTo(3)))
                .all()
                .get();
        shop.order(2, List.of("b"));
        Shop.await(() -> shop.applied().contains("b"));
    }

    @Test
    void theMessageAfterAResetNamesOutputsThatKafkaMayLack(ReferenceCluster kafka) throws Exception {
        shop.order("a");
        Processor first = shop.start(shop::pay);
        shop.assertPaid("a");
        shop.awaitEmpty("outputs");
        kafka.faults().on(ApiKey.PRODUCE).topic(shop.payments.name()).answerWith(Errors.INVALID_RECORD);
        shop.order("b");
        Shop.stopMessage(first);
        shop.resetOffset(0);
        assertThat(Shop.stopMessage(shop.start(shop::pay))).contains("the outputs of the offsets 2 to 2");
        shop.resetOffset(2);
        shop.start(shop::pay);
        shop.assertPaid("a", "b");
    }

    @Test
    void aStoredDeadLetterGoesToTheCurrentDeadLetterTopic() throws Exception {
        var small = shop.topic("small");
        shop.create(small, 1, Map.of("max.message.bytes", "200"));
        shop.order("bad");
        Processor first = shop.start(shop.processor(shop.database, shop::pay).deadLetterTopic(small.name()));
        assertThat(first.awaitStop(Shop.TIMEOUT)).isPresent();
        shop.start(shop::pay);
        assertThat(shop.valuesUntil(shop.deadLetters, "bad")).containsExactly("bad");
    }

    @Test
    void aRecordWaitsWhileItsTransformReportsAnOutage() throws Exception {
        AtomicInteger refusals = new AtomicInteger(3);
        shop.order("a");
        shop.order("b");

        shop.start(shop.processor(shop.database, (connection, order, outputs) -> {
                    shop.pay(connection, order, outputs);
                    if (order.value().equals("b") && refusals.getAndDecrement() > 0) {
                        throw new OutageException("the bank has returned 503");
                    }
                })
                .maxAttempts(1));

        shop.assertPaid("a", "b");
    }

    /** A transform that exceeds its timeout by 10 seconds stops the processor. */
    @Test
    void aWaitForAConnectionDoesNotCountForTheTransformTimeout() throws Exception {
        AtomicBoolean away = new AtomicBoolean(true);
        DataSource slow = ObservedDataSource.of(shop.pool, step -> {
            if (away.getAndSet(false)) {
                Thread.sleep(12_000);
            }
        });
        shop.order("a");
        Processor processor = shop.start(shop.processor(shop.database(slow), shop::pay)
                .transformTimeout(Duration.ofSeconds(1))
                .maxAttempts(100));
        shop.assertPaid("a");
        assertThat(processor.stopReason()).isEmpty();
    }

    @Test
    void allClientsPassUnknownPropertiesToPlugIns(ReferenceCluster kafka) throws Exception {
        shop.order("a");
        shop.start(shop.processor(shop.database, shop::pay)
                .consumerProperty("metric.reporters", Reporter.class.getName())
                .consumerProperty("reporter.target", "monitoring"));
        shop.assertPaid("a");
        try (Outbox outbox = Outbox.builder(shop.database, kafka.bootstrapServers(), shop.name)
                .property("metric.reporters", Reporter.class.getName())
                .property("reporter.target", "monitoring")
                .start()) {
            shop.send(outbox, List.of("b"));
            assertThat(shop.valuesUntil(shop.payments, "b")).containsExactly("a", "b");
        }
    }

    /** A plug-in that needs a property of its own. */
    public static final class Reporter extends JmxReporter {
        @Override
        public void configure(Map<String, ?> properties) {
            Objects.requireNonNull(properties.get("reporter.target"), "reporter.target");
        }
    }
}
