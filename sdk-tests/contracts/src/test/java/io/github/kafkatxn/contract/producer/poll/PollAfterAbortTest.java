package io.github.kafkatxn.contract.producer.poll;

import static io.github.kafkatxn.contract.producer.poll.Payer.MORE_ORDERS;
import static io.github.kafkatxn.contract.support.ClusterProbe.awaitMarkers;
import static io.github.kafkatxn.contract.support.ClusterProbe.committedOffsets;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.internal.commit.OffsetRenewal.Schedule;
import io.github.kafkatxn.internal.commit.RenewalSchedules;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * After an abort, a member restores the offsets that its group has lost. The code owns the consumer, so a lower offset
 * can also be its choice. {@code UndoneOffsetsTest} has the cases that loops and processors share.
 */
class PollAfterAbortTest extends PollFixture {
    /** Without its leader epoch, the next consumer would not notice a truncation. */
    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void theFirstOffsetOfAPartitionReturnsWithItsLeaderEpoch(String protocol) {
        payer.withTwoInputs().start(protocol).orderAndPay("a");
        payQuietOrderWithoutMarker();

        abortWithOffsets(1);

        assertThat(offsets().get(MORE_ORDERS)).satisfies(offset -> {
            assertThat(offset.offset()).isOne();
            assertThat(offset.leaderEpoch()).isPresent();
        });
    }

    @Test
    void afterARenewalWhoseQuestionFailsTheNextOneRestoresTheOffset() {
        String group = "payers-that-renew-again-at-once";
        RenewalSchedules.shorten(group, new Schedule(Duration.ZERO, Duration.ofHours(1)));
        payer.properties.put("group.id", group);
        payer.withTwoInputs().start("classic").orderAndPay("a");
        payQuietOrderWithoutMarker();
        payer.consumer.pause(Set.of(MORE_ORDERS)); // A fetch could give the partition a next offset.
        FaultRule refused = kafka.faults()
                .on(ApiKey.OFFSET_FETCH)
                .topic(MORE_ORDERS.topic())
                .everyTime()
                .answerWith(Errors.UNKNOWN_SERVER_ERROR);
        abortWithOffsets(1);
        assertThat(refused.hits()).isPositive();
        refused.remove();
        assertThat(committedOffsets(payer.admin, group)).doesNotContainKey(MORE_ORDERS);

        payer.orderAndPay("b");

        assertThat(committedOffsets(payer.admin, group).get(MORE_ORDERS))
                .extracting(OffsetAndMetadata::offset)
                .isEqualTo(1L);
    }

    @Test
    void aReplayThatTheCodeHasCommittedStays() {
        payer.withTwoInputs().start("classic");
        payQuietOrder();
        payer.consumer.pause(Set.of(MORE_ORDERS));
        payer.consumer.seek(MORE_ORDERS, 0);
        awaitMarkers(payer.admin);
        payer.consumer.commitSync(Map.of(MORE_ORDERS, new OffsetAndMetadata(0)));

        abortWithOffsets(1);

        assertThat(offsets().get(MORE_ORDERS).offset()).isZero();
    }

    /**
     * A former coordinator reports an offset below the last commit of the producer, although the code has skipped more.
     */
    @Test
    void anOldAnswerDoesNotMoveTheGroupBack() {
        payer.withTwoInputs().start("classic");
        payQuietOrder();
        payer.orderAndPay("a");
        awaitMarkers(payer.admin);
        payer.consumer.pause(Set.of(MORE_ORDERS));
        kafka.produce(MORE_ORDERS.topic(), "key", "skipped");
        payer.consumer.seek(MORE_ORDERS, 2);
        payer.consumer.commitSync(Map.of(MORE_ORDERS, new OffsetAndMetadata(2)));
        FaultRule old = kafka.faults()
                .on(ApiKey.OFFSET_FETCH)
                .everyTime()
                .changeAnswer(
                        OffsetFetchResponseData.class,
                        answer -> answer.groups().getFirst().topics().stream()
                                .flatMap(topic -> topic.partitions().stream())
                                .filter(partition -> partition.committedOffset() == 2)
                                .forEach(partition -> partition.setCommittedOffset(0)));

        abortWithOffsets(1);

        assertThat(old.hits()).isPositive();
        old.remove();
        assertThat(offsets().get(MORE_ORDERS).offset()).isEqualTo(2);
    }

    /** The consumer is paused, so it still stands at the offset of the deleted topic. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theOffsetOfADeletedTopicDoesNotReturn(boolean recreated) {
        payer.withTwoInputs().start("classic");
        payQuietOrder();
        payer.consumer.pause(Set.of(MORE_ORDERS));
        payer.orderAndPay("a");
        awaitMarkers(payer.admin);
        get(payer.admin.deleteTopics(List.of(MORE_ORDERS.topic())).all());
        if (recreated) {
            kafka.createTopics("more-orders:1");
        }

        abortWithOffsets(1);

        assertThat(offsets()).doesNotContainKey(MORE_ORDERS);
        assertThat(payer.errors).hasSize(1);
    }

    @Test
    void manyAbortsInARowRenewTheOffsetsOnlyOnce() {
        payer.withTwoInputs().start("classic");
        payQuietOrder();
        kafka.requests().clear();

        abortWithOffsets(6);

        assertThat(renewals()).isOne();
    }

    @Test
    void anAbortWithoutOffsetsRenewsNothing() {
        payer.withTwoInputs().start("classic");
        payQuietOrder();
        kafka.requests().clear();
        payer.order("a");
        try (var transaction = payer.begin()) {
            Payer.pay(transaction, payer.awaitRecords(transaction));
        }

        payer.orderAndPay("b");

        assertThat(renewals()).isZero();
    }

    /** {@return how many transactions have sent the offset of the quiet topic} Each one has an epoch of its own. */
    private long renewals() {
        return kafka.requests().on(ApiKey.TXN_OFFSET_COMMIT).topic(MORE_ORDERS.topic()).list().stream()
                .map(each -> ((TxnOffsetCommitRequestData) each.request()).producerEpoch())
                .distinct()
                .count();
    }

    private void payQuietOrderWithoutMarker() {
        awaitMarkers(payer.admin);
        FaultRule skipped = kafka.faults()
                .on(ApiKey.WRITE_TXN_MARKERS)
                .topic("__consumer_offsets")
                .answerWith(Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT);
        payQuietOrder();
        skipped.awaitHit();
    }

    private void payQuietOrder() {
        kafka.produce(MORE_ORDERS.topic(), "key", "quiet");
        payer.repeatUntil(payer::step, () -> payer.payments().contains("quiet"));
    }

    /** Pays one order, after so many transactions that have failed although the coordinator has their offsets. */
    private void abortWithOffsets(int times) {
        awaitMarkers(payer.admin);
        kafka.faults()
                .on(ApiKey.TXN_OFFSET_COMMIT)
                .times(times)
                .changeAnswer(
                        TxnOffsetCommitResponseData.class,
                        answer -> answer.topics()
                                .forEach(topic -> topic.partitions()
                                        .forEach(each -> each.setErrorCode(Errors.TRANSACTION_ABORTABLE.code()))));
        payer.orderAndPay("after the abort");
    }

    private Map<TopicPartition, OffsetAndMetadata> offsets() {
        return committedOffsets(payer.admin, Payer.GROUP);
    }
}
