package io.github.kafkatxn.jdbc;

import static io.github.kafkatxn.contract.support.ClusterProbe.commitStart;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.WithThreeNodes;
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
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.metrics.JmxReporter;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The contract on H2 and the reference cluster, and the cases that need faults of Kafka. */
@WithThreeNodes
class OnH2Test extends DatabaseContract {

    @BeforeEach
    void openShop(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:shop;DB_CLOSE_DELAY=-1");
    }

    /** An Error ends a processor without a further commit, like a crash. Each instance gets one step further. */
    @Test
    @Tag("exhaustive")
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
        commitStart(shop.admin, shop.name, shop.orders.name(), 2);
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
    @Tag("exhaustive")
    void aStopLogsTheStackTraceOfABlockedWorker() throws Exception {
        AtomicBoolean hangs = new AtomicBoolean();
        Semaphore responses = new Semaphore(0);
        DataSource hanging = ObservedDataSource.of(shop.pool, step -> {
            if (hangs.get() && Thread.currentThread().getName().startsWith("kafka-txn-transform")) {
                responses.acquireUninterruptibly();
            }
        });
        Processor processor =
                shop.start(shop.processor(shop.database(hanging), shop::pay).shutdownTimeout(Duration.ofSeconds(2)));
        shop.order("a");
        shop.assertPaid("a");
        shop.awaitEmpty("outputs");
        hangs.set(true);
        shop.order("b");
        Shop.await(responses::hasQueuedThreads);

        try (CapturedLog log = new CapturedLog()) {
            processor.stop();
            Shop.await(() -> !log.lines("half of the shutdown timeout").isEmpty());

            assertThat(log.lines("The stack trace shows where")).hasSize(1);
            assertThat(log.lines("interrupting the transform")).isEmpty();
        } finally {
            hangs.set(false);
            responses.release();
        }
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
    @Tag("exhaustive")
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
    @Tag("exhaustive")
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
    @Tag("exhaustive")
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
    @Tag("exhaustive")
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

    /** Each pause ends while a worker puts its records back, so that another worker can take them at once. */
    @Test
    @Tag("exhaustive")
    void shortPausesDoNotLetTwoWorkersApplyOnePartition() throws Exception {
        List<String> orders = Shop.numbered("order", 600);
        shop.order(0, orders);
        CompletableFuture<Processor> processor = new CompletableFuture<>();
        AtomicInteger pausesLeft = new AtomicInteger(2_000);
        DataSource pausing = ObservedDataSource.of(shop.pool, step -> {
            if (step.equals("before rollback")) {
                processor.get().resume();
            } else if (step.equals("before executeQuery")
                    && Thread.currentThread().getName().startsWith("kafka-txn-transform")
                    && pausesLeft.decrementAndGet() >= 0) {
                processor.get().pause();
            }
        });
        processor.complete(
                shop.start(shop.processor(shop.database(pausing), shop::pay).parallelism(4)));

        Shop.await(() -> pausesLeft.get() < 0 || processor.get().stopReason().isPresent());

        assertThat(processor.get().stopReason()).isEmpty();
        shop.assertPaid(orders.toArray(String[]::new));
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

    /** Otherwise auto.offset.reset=latest would skip the stored outputs after a crash. */
    @Test
    @Tag("exhaustive")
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
        shop.create(small, 1, Map.of("max.message.bytes", "65"));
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
    @Tag("exhaustive")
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

    /** The processor reads the offsets between the position in the database and its first record. */
    @Test
    @Tag("exhaustive")
    void aSlowSearchForSkippedRecordsHoldsNoConnectionAndEndsAtTheStop(ReferenceCluster kafka) throws Exception {
        skipTwoOrders();
        AtomicReference<FaultRule> fetches = new AtomicReference<>();
        DataSource observed = ObservedDataSource.of(shop.pool, step -> {
            if (fetches.get() == null && Thread.currentThread().getName().startsWith("kafka-txn-transform")) {
                fetches.set(kafka.faults()
                        .on(ApiKey.FETCH)
                        .fromClients()
                        .everyTime()
                        .hold());
            }
        });

        Processor second = shop.start(
                shop.processor(shop.database(observed), shop::pay).producerProperty("max.block.ms", 600_000));
        // One of the requests comes from the consumer of the lane.
        Shop.await(() -> fetches.get() != null && fetches.get().hits() > 1);

        Shop.await(() -> shop.pool.getHikariPoolMXBean().getActiveConnections() == 0);
        try (CapturedLog log = new CapturedLog()) {
            second.close();
            assertThat(log.lines("still run")).noneMatch(line -> line.contains(shop.name));
        }
    }
}
