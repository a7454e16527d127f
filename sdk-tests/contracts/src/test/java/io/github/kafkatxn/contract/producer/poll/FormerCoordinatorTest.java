package io.github.kafkatxn.contract.producer.poll;

import static io.github.kafkatxn.contract.producer.poll.Payer.GROUP;
import static io.github.kafkatxn.contract.producer.poll.Payer.ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.POLL;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.producer.poll.Payer.Mishap;
import io.github.kafkatxn.producer.Consumers;
import io.github.kafkatxn.result.TxnException;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The consumer reports lower offsets than the producer has committed. Only a reset of the group may cause a replay. */
@WithKafka(nodes = 2)
class FormerCoordinatorTest extends PollFixture {
    private Runnable step;

    @ParameterizedTest
    @CsvSource({"true, ABORT", "true, DOUBT_COMMITTED", "false, DOUBT_COMMITTED"})
    void theOffsetsOfAFormerCoordinatorRepeatNoRecord(boolean rewinds, Mishap fault) {
        start("classic", rewinds);
        pay("a");
        FaultRule stale = replaceCoordinatorUnnoticed();
        pay("b");
        payer.strike(fault);
        pay("c");
        pay("d");

        assertThat(payer.payments()).containsExactly("a", "b", "c", "d");
        assertThat(stale.hits()).isPositive();
    }

    /** No commit lies between the move and the doubt, so the old answer is not below any known commit. */
    @Test
    void aDoubtAboutTheFirstCommitAtTheNewCoordinatorRepeatsNoRecord() {
        start("classic", true);
        pay("a");
        replaceCoordinatorUnnoticed();
        payer.strike(Mishap.DOUBT_COMMITTED);
        pay("b");
        pay("c");

        assertThat(payer.payments()).containsExactly("a", "b", "c");
    }

    /** Only the new coordinator knows of the commit, and it cannot answer yet. */
    @ParameterizedTest
    @EnumSource(names = {"COORDINATOR_LOAD_IN_PROGRESS", "COORDINATOR_NOT_AVAILABLE"})
    void aPollAsksAgainIfTheLastWriterIsLoading(Errors error) {
        assertWaitsForTheWriter(question -> question.answerWith(error));
    }

    @Test
    @Tag("exhaustive")
    void aPollAsksAgainIfTheLastWriterHasAnOpenTransaction() {
        assertWaitsForTheWriter(question -> question.changeAnswer(
                OffsetFetchResponseData.class,
                answer ->
                        partitionsOf(answer).forEach(each -> each.setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code()))));
    }

    /** For a whole group, this error ends the question at once. For a partition, it takes five seconds. */
    @Test
    void aPollAsksAgainIfTheLastWriterReportsUnstableOffsetsForTheGroup() {
        assertWaitsForTheWriter(question -> question.answerWith(Errors.UNSTABLE_OFFSET_COMMIT));
    }

    private void assertWaitsForTheWriter(Function<Fault, FaultRule> refusal) {
        start("classic", false);
        pay("a");
        replaceCoordinatorUnnoticed();
        FaultRule refused = refusal.apply(questionsToCoordinator());
        payer.order("b");
        payer.meet(Mishap.DOUBT_COMMITTED);

        payer.repeatUntil(step, () -> refused.hits() > 0);
        refused.remove();

        payer.assertPays("a", "b");
    }

    /** That error can last, and the consumer has the right answer from the next coordinator. */
    @Test
    void aPollDoesNotWaitForALastWriterWithAnotherError() {
        start("classic", false);
        pay("a");
        payer.order("b");
        payer.meet(Mishap.DOUBT_COMMITTED);
        kafka.awaitLagZero(GROUP, "orders");
        FaultRule refused = questionsToCoordinator().clientId("writer").answerWith(Errors.UNKNOWN_TOPIC_OR_PARTITION);

        payer.assertPays("a", "b");
        assertThat(refused.hits()).isPositive();
    }

    /** The consumer asks the current coordinator, and the broker that has acknowledged the offsets lags behind. */
    @Test
    void theOldOffsetOfTheLastWriterRepeatsNoRecord() {
        start("classic", false);
        pay("a");
        payer.order("b");
        payer.meet(Mishap.DOUBT_COMMITTED);
        kafka.awaitLagZero(GROUP, "orders");

        FaultRule stale = questionsToCoordinator()
                .clientId("writer")
                .changeAnswer(
                        OffsetFetchResponseData.class,
                        answer -> partitionsOf(answer).forEach(each -> each.setCommittedOffset(1)));

        payer.assertPays("a", "b");
        assertThat(stale.hits()).isPositive();
    }

    /** The program leaves the seek to its next {@code Transaction.poll}. */
    @Test
    void aDoubtAboutADirectPollRepeatsNoRecord() {
        start("classic", false);
        pay("a");
        FaultRule stale = replaceCoordinatorUnnoticed();
        payer.order("b");
        payer.strike(Mishap.DOUBT_COMMITTED);

        var orders = payer.await(() -> payer.consumer.poll(POLL));
        try (var transaction = payer.begin()) {
            Payer.pay(transaction, orders);
            transaction.sendOffsetsToTransaction(orders.nextOffsets(), payer.consumer.groupMetadata());
            assertThat(error(retry(transaction::commit)).inDoubt()).isTrue();
        }
        payer.recreate();

        payer.assertPays("a", "b");
        assertThat(stale.hits()).isPositive();
    }

    @ParameterizedTest
    @CsvSource({"false, 1, offset 1", "false, -1, no offset", "true, 1, offset 1"})
    void aGroupThatLosesOffsetsDuringADoubtStopsTheProgram(boolean rewinds, long offset, String reported) {
        start("classic", rewinds);
        pay("a");
        pay("b");
        kafka.awaitLagZero(GROUP, "orders");
        questionsToCoordinator()
                .changeAnswer(
                        OffsetFetchResponseData.class,
                        answer -> partitionsOf(answer)
                                .forEach(each -> each.setCommittedOffset(offset).setErrorCode((short) 0)));
        payer.strike(Mishap.DOUBT_COMMITTED);

        assertThatThrownBy(() -> {
                    pay("c");
                    pay("d");
                })
                .hasMessageContainingAll(reported + " for orders-0", "has committed offset 2", "set the offsets");
        assertThat(payer.payments()).containsExactly("a", "b", "c");
    }

    @Test
    void aDoubtAfterTheProgramHasCommittedALowerOffsetDoesNotStop() {
        start("classic", false);
        pay("a");
        pay("b");
        kafka.awaitLagZero(GROUP, "orders");
        payer.consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(1)));
        payer.consumer.seek(ORDERS, 1);

        payer.meet(Mishap.DOUBT_NOT_COMMITTED);

        payer.assertPays("a", "b", "b");
    }

    @Test
    void aDoubtAboutATopicThatIsThenRecreatedDoesNotStop() {
        start("classic", false);
        pay("a");
        payer.order("b");
        payer.meet(Mishap.DOUBT_COMMITTED);
        kafka.awaitLagZero(GROUP, "orders");
        get(payer.admin.deleteTopics(List.of("orders")).all());
        kafka.createTopics("orders:1");
        payer.order("c", "d");

        payer.assertPays("a", "b", "c", "d");
    }

    private Fault questionsToCoordinator() {
        return kafka.faults()
                .on(ApiKey.OFFSET_FETCH)
                .node(kafka.leader(kafka.groupPartition(GROUP)))
                .everyTime();
    }

    private static Stream<OffsetFetchResponsePartitions> partitionsOf(OffsetFetchResponseData answer) {
        return answer.groups().stream()
                .flatMap(group -> group.topics().stream())
                .flatMap(topic -> topic.partitions().stream());
    }

    @Test
    void aMemberStopsIfNoBrokerConfirmsALowerOffset() {
        start("classic", true);
        pay("a");
        replaceCoordinatorUnnoticed();
        pay("b");
        kafka.faults()
                .on(ApiKey.OFFSET_FETCH)
                .node(kafka.leader(kafka.groupPartition(GROUP)))
                .answerWith(Errors.NOT_COORDINATOR);
        payer.strike(Mishap.ABORT);

        assertThatThrownBy(() -> pay("c")).hasMessageContainingAll("orders-0", "former group coordinator");
        assertThat(payer.payments()).containsExactly("a", "b");
    }

    @Test
    void aDoubtBesideAnOrdinaryMoveOfTheCoordinatorDoesNotStop() {
        start("classic", false);
        pay("a");
        payer.strike(Mishap.DOUBT_COMMITTED);
        pay("b");
        kafka.moveGroupCoordinator(GROUP, 1 - kafka.leader(kafka.groupPartition(GROUP)));
        pay("c");

        assertThat(payer.payments()).containsExactly("a", "b", "c");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theResetOfAnOperatorIsObeyed(boolean rewinds) {
        start("assign", rewinds);
        pay("a");
        pay("b");
        kafka.awaitLagZero(GROUP, "orders");
        get(payer.admin
                .alterConsumerGroupOffsets(GROUP, Map.of(ORDERS, new OffsetAndMetadata(1)))
                .all());
        payer.strike(Mishap.ABORT);
        pay("c");

        assertThat(payer.payments()).containsExactly("a", "b", "b", "c");
    }

    private void start(String membership, boolean rewinds) {
        payer.settings.property("client.id", "writer");
        payer.start(membership);
        step = rewinds ? this::stepWithRewind : payer::step;
    }

    private void pay(String order) {
        payer.order(order);
        payer.repeatUntil(step, () -> payer.payments().contains(order));
    }

    private void stepWithRewind() {
        var orders = payer.consumer.poll(POLL);
        var member = payer.consumer.groupMetadata();
        try (var transaction = payer.begin()) {
            Payer.pay(transaction, orders);
            transaction.sendOffsetsToTransaction(orders.nextOffsets(), member);
            retry(transaction::commit).orElseThrow();
        } catch (TxnException e) {
            payer.follow(e);
            Consumers.rewind(payer.consumer, orders, e.error(), () -> true);
        }
    }

    /** The former coordinator still accepts heartbeats, and reports the offset 1. */
    private FaultRule replaceCoordinatorUnnoticed() {
        kafka.awaitLagZero(GROUP, "orders");
        int former = kafka.leader(kafka.groupPartition(GROUP));
        Uuid id = kafka.state().offsets(GROUP).values().iterator().next().topicId();
        var old = new OffsetFetchResponseTopics()
                .setName("orders")
                .setTopicId(id)
                .setPartitions(List.of(new OffsetFetchResponsePartitions().setCommittedOffset(1)));
        FaultRule heartbeats = kafka.faults()
                .on(ApiKey.HEARTBEAT)
                .node(former)
                .everyTime()
                .changeAnswer(HeartbeatResponseData.class, answer -> answer.setErrorCode((short) 0));
        heartbeats.awaitHit();
        FaultRule stale = kafka.faults()
                .on(ApiKey.OFFSET_FETCH)
                .node(former)
                .everyTime()
                .changeAnswer(
                        OffsetFetchResponseData.class,
                        answer -> answer.groups()
                                .forEach(group -> group.setErrorCode((short) 0).setTopics(List.of(old))));
        kafka.moveGroupCoordinator(GROUP, 1 - former);
        return stale;
    }
}
