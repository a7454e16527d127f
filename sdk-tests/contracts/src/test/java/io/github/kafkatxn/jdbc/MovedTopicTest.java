package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.WithThreeNodes;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.Topic;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The database has positions of the orders under the topic id "old". */
@WithThreeNodes
@Tag("exhaustive")
@SuppressWarnings("NullAway.Init")
class MovedTopicTest {
    private static final String FINDING = "applied its records only under";

    private Shop shop;

    @BeforeEach
    void openShop(ReferenceCluster kafka) throws Exception {
        shop = new Shop(kafka.bootstrapServers(), "jdbc:h2:mem:moved;DB_CLOSE_DELAY=-1");
        storePosition(shop.orders, "old", 7);
    }

    @AfterEach
    void closeShop() {
        shop.close();
    }

    /** Only the partition 1 has a record to apply, and only the partition 0 shows the move. */
    @ParameterizedTest
    @ValueSource(strings = {"earliest", "none"})
    void translatedOffsetsStopEachStartUntilTheOperatorAcceptsTheMove(String reset) throws Exception {
        shop.execute("INSERT INTO #outputs VALUES ('" + shop.name + "', 'old', 0, 7, X'00')");
        storePosition(shop.orders, currentId(), -1);
        shop.order("a");
        shop.order(1, List.of("b"));
        shop.resetOffset(1);
        setOffset(shop.orders, 1, 0);

        String message = refusal(processor(reset));
        assertThat(message)
                .contains(
                        "another cluster",
                        "under old.",
                        "outputs from that time: 1.",
                        "no cluster",
                        "before the restore point");
        assertThat(refusal(processor(reset).lanes(2))).contains("another cluster");

        runStatements(message);
        shop.start(processor(reset));
        shop.assertPaid("b");
        assertThat(shop.query("SELECT next_offset FROM #outputs WHERE topic_id = 'old'"))
                .containsExactly("7");
    }

    /** Each worker has a record to apply while another one still checks the topic. */
    @Test
    void noneOfFourWorkersBooksARecordUntilTheOperatorAcceptsTheMove() throws Exception {
        Topic<String, String> refunds = shop.topic("refunds");
        shop.create(refunds, 4, Map.of());
        storePosition(refunds, "old-refunds", 2);
        for (int partition = 0; partition < 4; partition++) {
            shop.write(refunds, partition, List.of("passed" + partition, "next" + partition));
            setOffset(refunds, partition, 1);
        }
        JdbcTransform<String, String> refund = JdbcTransform.of(shop.database, shop::pay);

        runStatements(refusal(processor("earliest").on(refunds, refund).parallelism(4)));

        Processor accepted =
                shop.start(processor("earliest").on(refunds, refund).parallelism(4));
        Shop.await(() -> shop.applied().size() >= 4);
        accepted.close();
        assertThat(shop.applied()).containsExactlyInAnyOrder("next0", "next1", "next2", "next3");
    }

    @Test
    void oneStopAlsoNamesAMovedTopicThatIsIdle(ReferenceCluster kafka) throws Exception {
        Topic<String, String> refunds = shop.topic("refunds");
        shop.create(refunds, 1, Map.of());
        storePosition(refunds, "old-refunds", 1);
        kafka.produce(refunds.name(), null, "refunded");
        setOffset(refunds, 0, 1);
        shop.order("a", "b");
        shop.resetOffset(1);
        JdbcTransform<String, String> refund = JdbcTransform.of(shop.database, shop::pay);

        runStatements(refusal(processor("earliest").on(refunds, refund)));

        shop.start(processor("earliest").on(refunds, refund));
        shop.assertPaid("b");
        kafka.produce(refunds.name(), null, "c");
        shop.assertPaid("b", "c");
    }

    @Test
    void aRecreatedTopicCausesOnlyAWarningAndDoesNotLookMovedAfterAReset(ReferenceCluster kafka) throws Exception {
        kafka.produceAborted(shop.orders.name(), null, new byte[1], Map.of());
        shop.resetOffset(2);
        shop.order("a");
        try (CapturedLog log = new CapturedLog()) {
            Processor first = shop.start(shop::pay);
            shop.assertPaid("a");
            first.close();
            assertThat(log.lines(FINDING)).singleElement().asString().contains("WARN", "records are applied again");
        }

        shop.order("skipped", "b");
        shop.resetOffset(5);
        String gap = refusal(processor("earliest"));
        assertThat(gap).contains("returned from another cluster");
        runStatements(gap);
        shop.start(shop::pay);
        shop.assertPaid("a", "b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"latest", "by_duration:PT1H"})
    void offsetsThatTheLaneMayHaveChosenCauseAWarning(String reset) throws Exception {
        shop.order("a", "b");
        shop.resetOffset(1);
        try (CapturedLog log = new CapturedLog()) {
            shop.start(processor(reset));
            shop.assertPaid("b");
            assertThat(log.lines(FINDING)).singleElement().asString().contains("WARN", "again or skipped");
        }
    }

    @Test
    void aRecordThatAnotherMemberAppliesDuringTheCheckIsNoMove() throws Exception {
        shop.order("a");
        shop.resetOffset(1);
        shop.order(1, List.of("b"));
        AtomicBoolean applied = new AtomicBoolean();
        DataSource overtaken = ObservedDataSource.of(shop.pool, step -> {
            if (step.equals("after rollback")
                    && ObservedDataSource.isCalledBy("formerTopicIds")
                    && !applied.getAndSet(true)) {
                storePosition(shop.orders, currentId(), 1);
            }
        });

        Processor processor = shop.start(shop.processor(shop.database(overtaken), shop::pay));

        Shop.await(() -> processor.stopReason().isPresent() || !shop.applied().isEmpty());
        assertThat(processor.stopReason()).isEmpty();
        assertThat(applied).isTrue();
    }

    /** The marks stay for good, so each later start meets them. */
    @Test
    void aStartAfterAnAcceptedMoveDescribesAllTopicsOnce(ReferenceCluster kafka) throws Exception {
        mark("old");
        List<String> tenants =
                IntStream.range(0, 30).mapToObj(i -> shop.name + "-tenant" + i).toList();
        kafka.createTopics(tenants.toArray(String[]::new));
        tenants.forEach(tenant -> kafka.produce(tenant, null, tenant));
        // Only the check for marks asks about the idle topic as often as there are topics.
        FaultRule described = kafka.faults()
                .on(ApiKey.DESCRIBE_TOPIC_PARTITIONS)
                .topic(shop.orders.name())
                .everyTime()
                .observe();

        shop.start(withTenants().parallelism(16));

        Shop.await(() -> shop.applied().size() == tenants.size());
        assertThat(described.hits()).isBetween(1, 10);
    }

    /** The lane has examined its inputs before the mark. The mark of another topic must still stop it. */
    @Test
    void aMarkThatAppearsLaterStopsTheFirstRecordOfAnotherTopic(ReferenceCluster kafka) throws Exception {
        mark("old");
        kafka.createTopics(shop.name + "-tenant0", shop.name + "-tenant1");
        kafka.produce(shop.name + "-tenant0", null, "a");
        Processor processor = shop.start(withTenants());
        shop.assertPaid("a");

        storePosition(shop.orders, currentId(), 0);
        mark(currentId());
        kafka.produce(shop.name + "-tenant1", null, "b");

        assertThat(Shop.stopMessage(processor)).contains("has moved away from the topics [" + shop.orders.name() + "]");
        assertThat(shop.applied()).containsExactly("a");
    }

    /** An answer without one of the inputs proves nothing for the next topic. */
    @ParameterizedTest
    @EnumSource(names = {"UNKNOWN_SERVER_ERROR", "UNKNOWN_TOPIC_OR_PARTITION"})
    void aMarkedTopicThatNoBrokerHasDescribedIsExaminedAgain(Errors error, ReferenceCluster kafka) throws Exception {
        kafka.createTopics(shop.name + "-tenant0", shop.name + "-tenant1");
        Processor processor = shop.start(withTenants());
        Shop.await(() -> kafka.state().offsets(shop.name).size() == 4);
        storePosition(shop.orders, currentId(), 0);
        mark(currentId());
        FaultRule unknown = kafka.faults()
                .on(ApiKey.DESCRIBE_TOPIC_PARTITIONS)
                .topic(shop.orders.name())
                .everyTime()
                .changeAnswer(
                        DescribeTopicPartitionsResponseData.class,
                        answer -> answer.topics().find(shop.orders.name()).setErrorCode(error.code()));
        kafka.produce(shop.name + "-tenant0", null, "a");
        shop.assertPaid("a");
        unknown.remove();

        kafka.produce(shop.name + "-tenant1", null, "b");

        Shop.await(() -> processor.stopReason().isPresent() || shop.applied().size() == 2);
        assertThat(shop.applied()).containsExactly("a");
    }

    /** An operator may accept a recreated topic as a move. The lane still knows its former id. */
    @Test
    void theMarkOfAnIdThatAnInputNoLongerHasStopsNothing(ReferenceCluster kafka) throws Exception {
        mark("old");
        kafka.createTopics(shop.name + "-tenant0", shop.name + "-tenant1");
        kafka.produce(shop.name + "-tenant0", null, "a");
        shop.start(withTenants());
        shop.assertPaid("a");
        String former = currentId();
        shop.admin.deleteTopics(Set.of(shop.orders.name())).all().get();
        shop.create(shop.orders, 2, Map.of());

        storePosition(shop.orders, former, 0);
        mark(former);
        kafka.produce(shop.name + "-tenant1", null, "b");

        shop.assertPaid("a", "b");
    }

    private ProcessorBuilder<?> withTenants() {
        var tenants = Topic.matching(shop.name + "-tenant\\d+", Serdes::String, Serdes::String);
        return processor("earliest").on(tenants, JdbcTransform.of(shop.database, shop::pay));
    }

    private void mark(String topicId) throws SQLException {
        shop.execute("UPDATE #positions SET lock_id = -1 WHERE topic_id = '" + topicId + "'");
    }

    private ProcessorBuilder<?> processor(String reset) {
        return shop.processor(shop.database, shop::pay).consumerProperty("auto.offset.reset", reset);
    }

    /** {@return the message of a processor that stops before it applies a record} */
    private String refusal(ProcessorBuilder<?> builder) throws Exception {
        List<String> before = shop.applied();
        Processor processor = shop.start(builder);
        Shop.await(() -> processor.stopReason().isPresent() || !shop.applied().equals(before));
        // Another worker could still book a record after the stop.
        processor.close();
        assertThat(shop.applied()).isEqualTo(before);
        return Shop.stopMessage(processor);
    }

    private void runStatements(String message) throws SQLException {
        var statements = Pattern.compile("(INSERT|UPDATE|DELETE) [^;]*").matcher(message);
        while (statements.find()) {
            shop.execute(statements.group());
        }
    }

    private String currentId() throws Exception {
        var topics = shop.admin
                .describeTopics(Set.of(shop.orders.name()))
                .allTopicNames()
                .get();
        return topics.values().iterator().next().topicId().toString();
    }

    private void storePosition(Topic<?, ?> topic, String id, long position) throws SQLException {
        shop.execute("INSERT INTO #positions VALUES ('%s', '%s', 0, '%s', %s, 0)"
                .formatted(shop.name, id, topic.name(), position));
    }

    private void setOffset(Topic<?, ?> topic, int partition, long offset) throws Exception {
        var offsets = Map.of(new TopicPartition(topic.name(), partition), new OffsetAndMetadata(offset));
        shop.admin.alterConsumerGroupOffsets(shop.name, offsets).all().get();
    }
}
