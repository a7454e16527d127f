package io.github.kafkatxn.contract.producer.poll;

import static io.github.kafkatxn.contract.producer.poll.Payer.MORE_ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.POLL;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.internal.commit.OffsetRenewal.Schedule;
import io.github.kafkatxn.internal.commit.RenewalSchedules;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A commit repeats the offsets of quiet partitions, and never overwrites a later one. In these tests, a renewal is
 * always due. {@code QuietPartitionTest} shows on Apache Kafka that it prevents the expiry.
 */
class PollRenewalTest extends PollFixture {
    private static final String QUIET = "quiet-payers";

    @BeforeEach
    void renewAlways() {
        RenewalSchedules.shorten(QUIET, new Schedule(Duration.ZERO, Duration.ZERO));
        payer.properties.put("group.id", QUIET);
    }

    @ParameterizedTest
    @CsvSource({"assign, true", "assign, false", "consumer, true", "classic, false"})
    void theCommitOrTheCloseRepeatsAnOffsetWithItsMetadata(String membership, boolean commits) {
        payer.order("paid before");
        reset(1);
        payer.start(membership);

        payer.repeatUntil(commits ? payer::step : this::pollAndClose, () -> commits() > 1);

        assertThat(offset().offset()).isOne();
        if (!membership.equals("consumer")) { // Its first empty poll already has a next offset.
            assertThat(offset().metadata()).isEqualTo("operator");
        }
        assertThat(payer.errors).isEmpty();
    }

    @Test
    void anOffsetBeforeMarkersThatNoCommitHasAddedIsRepeated() {
        payer.start("assign").orderAndPay("a");
        kafka.produceAborted("orders", null, new byte[1], Map.of());
        payer.repeatUntil(this::pollAndAbort, () -> payer.consumer.position(ORDERS) == 3);
        pollAndAbort();
        pollAndAbort();
        long earlier = commits();

        pollAndClose();

        assertThat(commits()).isEqualTo(earlier + 1);
        assertThat(offset().offset()).isOne();
    }

    @Test
    void afterARenewalTheNextOneWaitsForItsTime() {
        RenewalSchedules.shorten(QUIET, new Schedule(Duration.ZERO, Duration.ofDays(1)));
        reset(0);
        payer.start("assign").consumer.position(ORDERS);

        for (int i = 0; i < 3; i++) {
            payer.step();
        }

        assertThat(commits()).isOne();
    }

    @Test
    void aCloseWithRecordsStillAborts() {
        payer.withTwoInputs().start("assign").orderAndPay("a");
        kafka.produce(MORE_ORDERS.topic(), "key", "b");
        try (var transaction = payer.begin()) {
            payer.awaitRecords(transaction).forEach(order -> {});
        }

        payer.repeatUntil(payer::step, () -> payer.payments().contains("b"));
        assertThat(payer.payments()).containsExactly("a", "b");
    }

    @Test
    void aCloseWithASentRecordStillAborts() {
        payer.start("assign").orderAndPay("a");

        try (var transaction = payer.begin()) {
            assertThat(transaction.poll(payer.consumer, POLL)).isEmpty();
            var _ = transaction.send(new ProducerRecord<>("payments", "never committed"));
        }

        payer.assertPays("a");
    }

    @Test
    void theOldOffsetOfAFormerCoordinatorIsNotRepeated() {
        payer.start("classic").orderAndPay("a", "b");
        kafka.awaitLagZero(QUIET, "orders");
        FaultRule stale = kafka.faults()
                .on(ApiKey.OFFSET_FETCH)
                .everyTime()
                .changeAnswer(
                        OffsetFetchResponseData.class,
                        answer -> answer.groups().stream()
                                .flatMap(group -> group.topics().stream())
                                .flatMap(topic -> topic.partitions().stream())
                                .forEach(partition -> partition.setCommittedOffset(1)));

        payer.repeatUntil(payer::step, () -> stale.hits() > 0);
        stale.remove();

        assertThat(offset().offset()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 7})
    void aResetOfARunningConsumerStays(long target) {
        payer.start("assign").orderAndPay("a", "b");
        kafka.awaitLagZero(QUIET, "orders");

        reset(target);
        payer.step();

        assertThat(offset().offset()).isEqualTo(target);
        assertThat(payer.errors).isEmpty();
    }

    @Test
    void aResetBetweenTheQuestionAndTheRenewalStays() {
        AtomicInteger questions = new AtomicInteger(-1);
        payer.start("assign").wrapConsumer((method, result) -> {
            if (method.equals("committed") && questions.decrementAndGet() == 0) {
                reset(1);
            }
        });
        payer.orderAndPay("a", "b");
        kafka.awaitLagZero(QUIET, "orders");

        questions.set(2);
        payer.step();
        payer.step();

        assertThat(offset().offset()).isOne();
        assertThat(payer.errors).map(TxnError::action).containsExactly(Action.ABORT_AND_REPLAY);
    }

    @Test
    void theCommitOfAnotherMemberDuringARenewalStays() {
        AtomicInteger questions = new AtomicInteger(-1);
        payer.start("classic").wrapConsumer((method, result) -> {
            if (method.equals("committed") && questions.decrementAndGet() == 0) {
                get(payer.admin
                        .removeMembersFromConsumerGroup(QUIET, new RemoveMembersFromConsumerGroupOptions())
                        .all());
                try (var other = new Payer(kafka, "other")) {
                    other.properties.put("group.id", QUIET);
                    other.start("classic").orderAndPay("b");
                }
            }
        });
        payer.orderAndPay("a");
        kafka.awaitLagZero(QUIET, "orders");

        questions.set(2);
        payer.step();

        assertThat(offset().offset()).isEqualTo(2);
        payer.assertPays("a", "b");
    }

    @Test
    void aQuestionWithoutAnAnswerFailsNoRecord() {
        payer.withTwoInputs().start("assign").orderAndPay("a");
        payer.consumer.position(MORE_ORDERS);
        // An empty response that arrives beside records gives its partition a next offset, so it would not be quiet.
        payer.consumer.pause(Set.of(MORE_ORDERS));
        FaultRule refused = kafka.faults().on(ApiKey.OFFSET_FETCH).everyTime().answerWith(Errors.UNKNOWN_SERVER_ERROR);

        payer.assertPays("a");

        assertThat(refused.hits()).isPositive();
        assertThat(payer.errors).isEmpty();
    }

    private void pollAndClose() {
        try (var transaction = payer.begin()) {
            assertThat(transaction.poll(payer.consumer, POLL)).isEmpty();
        }
    }

    private void pollAndAbort() {
        var transaction = payer.begin();
        transaction.poll(payer.consumer, POLL);
        transaction.abort().orElseThrow();
    }

    private void reset(long offset) {
        get(payer.admin
                .alterConsumerGroupOffsets(QUIET, Map.of(ORDERS, new OffsetAndMetadata(offset, "operator")))
                .all());
    }

    private OffsetAndMetadata offset() {
        return payer.consumer.committed(Set.of(ORDERS)).get(ORDERS);
    }

    private long commits() {
        return kafka.requests().on(ApiKey.END_TXN).transactionalId("payer").list().stream()
                .filter(end -> ((EndTxnRequestData) end.request()).committed())
                .count();
    }
}
