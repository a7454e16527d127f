package io.github.kafkatxn.jdbc;

import static io.github.kafkatxn.contract.support.ClusterProbe.committedOffsets;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.result.PreflightProblem;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The group of the shop has applied an order. Then a processor starts with the group "renamed". */
@WithThreeNodes
@SuppressWarnings("NullAway.Init")
class RenamedGroupTest {
    private Shop shop;
    private String servers;

    @BeforeEach
    void applyAnOrder(ReferenceCluster kafka) throws Exception {
        servers = kafka.bootstrapServers();
        shop = new Shop(servers, "jdbc:h2:mem:renamed;DB_CLOSE_DELAY=-1");
        shop.order("a");
        Processor first = shop.start(shop::pay);
        shop.assertPaid("a");
        first.close();
    }

    @AfterEach
    void closeShop() {
        shop.close();
    }

    @Test
    void aNewGroupStopsBeforeItAppliesARecord() throws Exception {
        String[] names = {
            "topic " + shop.orders.name(), "group renamed", "positions of " + shop.name + ".", "otherGroups"
        };
        assertThat(problems(renamed(shop.pool), Shop.TIMEOUT))
                .singleElement()
                .asString()
                .startsWith("ERROR")
                .contains(names);

        assertThat(Shop.stopMessage(shop.start(renamed(shop.pool).lanes(2)))).contains(names);
        assertThat(shop.applied()).containsExactly("a");
    }

    /** A record of the new topic would give the group a position. */
    @Test
    void aNewGroupWithAPatternCannotBeginWithATopicThatNoGroupHasApplied() throws Exception {
        Topic<String, String> fresh = shop.topic("orders-new");
        shop.create(fresh, 1, Map.of());
        shop.write(fresh, 0, List.of("b"));
        Topic<String, String> all = Topic.matching(shop.orders.name() + ".*", Serdes::String, Serdes::String);

        Processor processor = shop.start(
                ExactlyOnceProcessor.builder(servers, "renamed").on(all, JdbcTransform.of(shop.database, shop::pay)));

        assertThat(Shop.stopMessage(processor)).contains("positions of " + shop.name);
        assertThat(shop.applied()).containsExactly("a");
    }

    @Test
    void aSecondGroupNeedsItsConfirmationOnlyUntilItHasAPosition() throws Exception {
        shop.start(renamed(shop.pool).otherGroups(shop.name::equals));
        Shop.await(() -> shop.applied().size() == 2);

        assertThat(problems(renamed(shop.pool).formerGroups(any -> true), Shop.TIMEOUT))
                .isEmpty();
    }

    /** The position is that of another topic, or an operator has reset it. */
    @ParameterizedTest
    @ValueSource(longs = {5, TopicRows.ACCEPTED})
    void aGroupWithAnyPositionMayMeetATopicThatAnotherHasApplied(long position) throws Exception {
        shop.execute("INSERT INTO #positions VALUES ('renamed', 'x', 0, 'refunds', " + position + ", 0)");

        shop.start(renamed(shop.pool));

        Shop.await(() -> shop.applied().size() == 2);
        assertThat(shop.applied()).containsExactly("a", "a");
    }

    @ParameterizedTest
    @ValueSource(strings = {"earliest", "latest"})
    void withTheOffsetsOfItsFormerGroupTheProcessorContinues(String reset) throws Exception {
        shop.order("b");
        copyOffsets(0);

        shop.start(
                renamed(shop.pool).consumerProperty("auto.offset.reset", reset).formerGroups(shop.name::equals));

        shop.assertPaid("a", "b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"no offsets", "later offsets", "member", "unsent outputs", "other topic id", "moved"})
    void aHandoverThatCouldRepeatOrSkipARecordIsRefused(String fault) throws Exception {
        var builder = renamed(shop.pool).formerGroups(shop.name::equals);
        if (!fault.equals("no offsets")) {
            copyOffsets(fault.equals("later offsets") ? 2 : 0);
        }
        String step = "give the group renamed the offsets";
        switch (fault) {
            case "later offsets" -> builder.consumerProperty("auto.offset.reset", "latest");
            case "member" -> {
                shop.start(shop::pay);
                shop.order("b");
                shop.assertPaid("a", "b");
                step = "stop the instances of " + shop.name;
            }
            case "unsent outputs" -> {
                shop.resetOffset(0);
                step = "start and stop " + shop.name;
            }
            case "other topic id" -> {
                shop.execute("UPDATE #positions SET topic_id = 'AAAAAAAAAAAAAAAAAAAAAg'");
                step = "a deleted topic or to another cluster";
            }
            case "moved" -> {
                shop.execute("UPDATE #positions SET topic_id = 'AAAAAAAAAAAAAAAAAAAAAg'");
                shop.execute("INSERT INTO #positions VALUES ('renamed', 'AAAAAAAAAAAAAAAAAAAAAw', 0, '"
                        + shop.payments.name() + "', 5, 0)");
                step = "until renamed has applied a record in this cluster";
            }
            default -> {}
        }

        assertThat(problems(builder, Shop.TIMEOUT))
                .singleElement()
                .asString()
                .startsWith("ERROR")
                .contains(step);
    }

    /** An instance of the former group applies "b" between the check and the handover. */
    @Test
    void aPositionThatMovesBeforeTheHandoverIsJudgedAgain() throws Exception {
        shop.order("b", "c");
        copyOffsets(0);
        AtomicBoolean armed = new AtomicBoolean(true);
        DataSource overtaken = connectingWith(() -> {
            if (ObservedDataSource.isCalledBy("handOver") && armed.getAndSet(false)) {
                shop.execute("UPDATE #positions SET next_offset = 3 WHERE next_offset >= 0");
                shop.execute("INSERT INTO #applied VALUES ('b')");
            }
            return shop.pool.getConnection();
        });

        Processor processor = shop.start(renamed(overtaken).formerGroups(shop.name::equals));

        Shop.await(() -> processor.stopReason().isPresent() || shop.applied().contains("c"));
        assertThat(shop.applied()).containsExactlyInAnyOrder("a", "b");
        assertThat(Shop.stopMessage(processor)).contains("start and stop " + shop.name);
    }

    /** The renamed group has never seen a record of a quiet topic, so only the former group has its positions. */
    @Test
    void afterTheHandoverAQuietTopicMayBeRecreated() throws Exception {
        Topic<String, String> quiet = shop.topic("orders-quiet");
        shop.create(quiet, 1, Map.of());
        shop.execute("INSERT INTO #positions VALUES ('" + shop.name + "', 'AAAAAAAAAAAAAAAAAAAAAg', 0, '" + quiet.name()
                + "', 7, 0)");
        copyOffsets(0);
        shop.order("b");
        Processor first = shop.start(renamed(shop.pool).formerGroups(shop.name::equals));
        shop.assertPaid("a", "b");
        first.close();
        shop.write(quiet, 0, List.of("c"));

        Processor second = shop.start(renamed(shop.pool)
                .on(quiet, JdbcTransform.of(shop.database, shop::pay))
                .formerGroups(shop.name::equals));

        Shop.await(() -> second.stopReason().isPresent() || shop.applied().size() > 2);
        assertThat(second.stopReason()).isEmpty();
        shop.assertPaid("a", "b", "c");
    }

    /** The old group may also have a position in a topic that the renamed group does not read. */
    @ParameterizedTest
    @CsvSource({"true, false", "false, false", "true, true"})
    void theOldGroupStopsAfterTheHandover(boolean hasNewRecord, boolean hasOtherTopic) throws Exception {
        if (hasOtherTopic) {
            shop.execute("INSERT INTO #positions VALUES ('" + shop.name + "', 'x', 0, 'refunds', 5, 0)");
        }
        copyOffsets(0);
        Processor renamed = shop.start(renamed(shop.pool).lanes(2).formerGroups(shop.name::equals));
        Shop.await(() -> !shop.query("SELECT 1 FROM #positions WHERE group_id = 'renamed'")
                .isEmpty());
        String[] paid = hasNewRecord ? new String[] {"a", "b"} : new String[] {"a"};
        if (hasNewRecord) {
            shop.order(1, List.of("b"));
        }
        shop.assertPaid(paid);

        assertThat(Shop.stopMessage(shop.start(shop::pay))).contains("group " + shop.name, "formerGroups");

        assertThat(renamed.stopReason()).isEmpty();
        shop.assertPaid(paid);
    }

    @Test
    void theOldGroupContinuesWithTheTopicsThatItHasKept() throws Exception {
        Topic<String, String> refunds = shop.topic("refunds");
        shop.create(refunds, 1, Map.of());
        var kept = ExactlyOnceProcessor.builder(servers, shop.name)
                .on(refunds, JdbcTransform.of(shop.database, shop::pay));
        shop.write(refunds, 0, List.of("b"));
        Processor beforeSplit = shop.start(kept);
        shop.assertPaid("a", "b");
        beforeSplit.close();
        copyOffsets(0);
        shop.order("c");
        shop.start(renamed(shop.pool).formerGroups(shop.name::equals));
        shop.assertPaid("a", "b", "c");

        shop.write(refunds, 0, List.of("d"));
        shop.start(kept);

        shop.assertPaid("a", "b", "c", "d");
    }

    /** Each group finishes a retry, and the renamed one reads the retry topic from its beginning. */
    @Test
    void aGroupWithRetriesCanBeRenamedAndReturnToItsOldId() throws Exception {
        shop.create(shop.topic("retry"), 1, Map.of());
        payAfterOneRetry(shop.name, "none", "a", "b");
        copyInputOffset(shop.name, "renamed");

        payAfterOneRetry("renamed", shop.name, "a", "b", "c");
        shop.admin
                .alterConsumerGroupOffsets(shop.name, offsetsOf("renamed"))
                .all()
                .get();

        payAfterOneRetry(shop.name, "renamed", "a", "b", "c", "d");
    }

    /** The old group keeps its positions in the deleted topic, so it does not look new. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aGroupWhoseInputWasOnceRecreatedReturnsOnlyWithTheStepsOfARename(boolean takesSteps) throws Exception {
        shop.execute("INSERT INTO #positions VALUES ('" + shop.name + "', 'AAAAAAAAAAAAAAAAAAAAAg', 0, '"
                + shop.orders.name() + "', 7, 0)");
        copyOffsets(0);
        shop.order("b");
        Processor renamed = shop.start(renamed(shop.pool).formerGroups(shop.name::equals));
        shop.assertPaid("a", "b");
        renamed.close();
        shop.order("c");

        if (!takesSteps) {
            assertThat(Shop.stopMessage(shop.start(shop::pay))).contains("has taken over", "formerGroups");
            assertThat(shop.applied()).containsExactlyInAnyOrder("a", "b");
            return;
        }
        shop.admin
                .alterConsumerGroupOffsets(shop.name, offsetsOf("renamed"))
                .all()
                .get();
        Processor returned = shop.start(shop.processor(shop.database, shop::pay).formerGroups("renamed"::equals));

        Shop.await(() -> returned.stopReason().isPresent() || shop.applied().size() > 2);
        assertThat(returned.stopReason()).isEmpty();
        shop.assertPaid("a", "b", "c");
    }

    /** The last group reads the retry topic from its beginning, where it meets a retry of the first one. */
    @Test
    void aGroupWithRetriesCanBeRenamedTwice() throws Exception {
        shop.create(shop.topic("retry"), 1, Map.of());
        payAfterOneRetry(shop.name, "none", "a", "b");
        copyInputOffset(shop.name, "renamed");
        payAfterOneRetry("renamed", shop.name, "a", "b", "c");
        copyInputOffset("renamed", "third");

        payAfterOneRetry("third", "renamed", "a", "b", "c", "d");
    }

    @Test
    void aRenamedGroupPassesAForeignRecordInItsRetryTopic() throws Exception {
        shop.create(shop.topic("retry"), 1, Map.of());
        shop.write(shop.topic("retry"), 0, List.of("no retry"));
        payAfterOneRetry(shop.name, "none", "a", "b");
        copyInputOffset(shop.name, "renamed");

        payAfterOneRetry("renamed", shop.name, "a", "b", "c");
    }

    private void copyInputOffset(String from, String to) throws Exception {
        shop.admin
                .alterConsumerGroupOffsets(
                        to, Map.of(shop.firstPartition, offsetsOf(from).get(shop.firstPartition)))
                .all()
                .get();
    }

    /** Orders the last of the values. */
    private void payAfterOneRetry(String group, String former, String... values) throws Exception {
        AtomicBoolean fails = new AtomicBoolean(true);
        shop.order(values[values.length - 1]);
        try (Processor processor = shop.start(ExactlyOnceProcessor.builder(servers, group)
                .on(shop.orders, JdbcTransform.of(shop.database, (connection, order, outputs) -> {
                    if (fails.getAndSet(false)) {
                        throw new IllegalStateException("not yet");
                    }
                    shop.pay(connection, order, outputs);
                }))
                .consumerProperty("fetch.max.wait.ms", 20)
                .maxAttempts(1)
                .retryTopic(shop.topic("retry").name(), Duration.ofMillis(10))
                .deadLetterTopic(shop.deadLetters.name())
                .formerGroups(former::equals))) {
            Shop.await(
                    () -> processor.stopReason().isPresent() || shop.applied().size() >= values.length);
            assertThat(processor.stopReason()).isEmpty();
            shop.assertPaid(values);
        }
    }

    private Map<TopicPartition, OffsetAndMetadata> offsetsOf(String group) {
        return committedOffsets(shop.admin, group);
    }

    private void copyOffsets(long added) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>(offsetsOf(shop.name));
        offsets.replaceAll((partition, old) -> new OffsetAndMetadata(old.offset() + added));
        shop.admin.alterConsumerGroupOffsets("renamed", offsets).all().get();
    }

    @Test
    void aFormerGroupStopsTheProcessorEvenIfTheDatabaseIsAwayAtTheStart() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        DataSource late = connectingWith(() -> {
            if (attempts.incrementAndGet() <= 2) {
                throw new SQLException("refused", "08001");
            }
            return shop.pool.getConnection();
        });

        Processor processor = shop.start(renamed(late).formerGroups(shop.name::equals));

        Shop.await(() -> processor.stopReason().isPresent() || shop.applied().size() > 1);
        assertThat(shop.applied()).containsExactly("a");
        assertThat(Shop.stopMessage(processor)).contains("group renamed", "group-id=" + shop.name);
    }

    @Test
    void onlyAppliedRecordsOfTheSameTopicCount() throws Exception {
        var strict = renamed(shop.pool).formerGroups(any -> true);
        shop.execute("INSERT INTO #positions VALUES ('renamed', 'x', 0, '" + shop.orders.name() + "', -1, 0),"
                + " ('renamed', 'y', 0, 'refunds', 5, 0)");
        assertThat(problems(strict, Shop.TIMEOUT)).singleElement().asString().startsWith("ERROR");

        shop.execute("UPDATE #positions SET topic_name = 'refunds' WHERE group_id <> 'renamed'");
        assertThat(problems(strict, Shop.TIMEOUT)).isEmpty();
    }

    @Test
    void thePreflightCheckDoesNotWaitForADatabaseThatHangs() {
        CountDownLatch ended = new CountDownLatch(1);
        DataSource hanging = connectingWith(() -> {
            ended.await();
            throw new SQLException("refused", "08001");
        });
        try {
            assertThat(problems(renamed(hanging), Duration.ofMillis(50)))
                    .singleElement()
                    .asString()
                    .contains("WARNING", "not answered in time");
        } finally {
            ended.countDown();
        }
    }

    private ProcessorBuilder<?> renamed(DataSource source) {
        return ExactlyOnceProcessor.builder(servers, "renamed")
                .on(shop.orders, JdbcTransform.of(shop.database(source), shop::pay))
                .consumerProperty("fetch.max.wait.ms", 20)
                .consumerProperty("heartbeat.interval.ms", 100);
    }

    private static List<PreflightProblem> problems(ProcessorBuilder<?> builder, Duration timeout) {
        return builder.build().preflight(timeout, List.of()).stream()
                .filter(problem -> problem.message().contains("positions"))
                .toList();
    }

    private static DataSource connectingWith(Callable<Connection> connect) {
        return (DataSource) Proxy.newProxyInstance(
                Shop.class.getClassLoader(),
                new Class<?>[] {DataSource.class},
                (proxy, method, arguments) -> connect.call());
    }
}
