package io.github.kafkatxn.contract.producer.poll;

import static io.github.kafkatxn.contract.producer.poll.Payer.GROUP;
import static io.github.kafkatxn.contract.producer.poll.Payer.LONG_POLL;
import static io.github.kafkatxn.contract.producer.poll.Payer.ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.POLL;
import static io.github.kafkatxn.contract.producer.poll.Payer.UNREADABLE;
import static io.github.kafkatxn.contract.producer.poll.Payer.pay;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.producer.poll.Payer.Mishap;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** After a transaction that is not committed, the next poll returns exactly the records that are not committed. */
@SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
class PollRecoveryTest extends PollFixture {
    @ParameterizedTest
    @CsvSource({
        "classic, ABORT",
        "classic, DOUBT_COMMITTED",
        "consumer, DOUBT_NOT_COMMITTED",
        "consumer, DOUBT_COMMITTED",
        "assign, DOUBT_NOT_COMMITTED"
    })
    void aFaultHitsTheFirstAndALaterTransaction(String membership, Mishap fault) {
        payer.start(membership).strike(fault);
        payer.orderAndPay("a", "b");
        payer.strike(fault);
        payer.orderAndPay("c", "d");

        payer.assertPays("a", "b", "c", "d");
        assertThat(payer.errors)
                .hasSize(2)
                .allSatisfy(error -> assertThat(error.nextStep())
                        .contains("Transaction.poll")
                        .doesNotContain("rewind", "seek"));
    }

    @ParameterizedTest
    @EnumSource
    void aWrappedConsumerRecoversToo(Mishap fault) {
        payer.start("assign").wrapConsumer();
        payer.orderAndPay("a");
        payer.strike(fault);
        payer.orderAndPay("b", "c");

        payer.assertPays("a", "b", "c");
    }

    @Test
    void recordsComeAgainAfterAnExceptionBeforeTheFirstSend() {
        payer.start("assign").order("a", "b");
        try (var transaction = payer.begin()) {
            payer.awaitRecords(transaction);
        }

        payer.assertPays("a", "b");
    }

    /** Only the offsets behind markers wait for the next commit. */
    @Test
    void theOffsetsOfACommittedDoubtAreNotSentAgain() {
        payer.start("assign").order("a");
        payer.meet(Mishap.DOUBT_COMMITTED);
        kafka.awaitLagZero(GROUP, "orders");
        payer.consumer.pause(List.of(ORDERS));
        kafka.requests().clear();

        payer.step();

        assertThat(kafka.requests().on(ApiKey.TXN_OFFSET_COMMIT).list()).isEmpty();
    }

    @Test
    @Tag("exhaustive")
    void aPollWithoutTheCommittedOffsetsReturnsNothingAndTheNextOneSeeks() {
        payer.start("assign").order("a");
        try (var transaction = payer.begin()) {
            payer.awaitRecords(transaction);
        }
        payer.order("b");
        FaultRule outage =
                kafka.faults().on(ApiKey.OFFSET_FETCH).everyTime().answerWith(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        try (var transaction = payer.begin()) {
            assertThat(transaction.poll(payer.consumer, POLL)).isEmpty();
            transaction.commit().orElseThrow();
        }
        outage.remove();

        payer.assertPays("a", "b");
    }

    @ParameterizedTest
    @CsvSource({"1, b c d e f", "4, e f"})
    void aFailureKeepsTheSeekThatPrecededItsPoll(long offset, String afterTheSeek) {
        payer.start("assign").orderAndPay("a", "b", "c");
        payer.order("d", "e", "f");
        payer.consumer.seek(ORDERS, offset);
        payer.strike(Mishap.ABORT);

        payer.assertPays(("a b c " + afterTheSeek).split(" "));
    }

    @Test
    void aFailureOfTheFirstTransactionKeepsTheSeekOfAReplay() {
        payer.start("assign").order("a", "b", "c");
        payer.consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(3)));
        payer.consumer.seek(ORDERS, 1);
        payer.strike(Mishap.ABORT);

        payer.assertPays("b", "c");
    }

    @Test
    void aDoubtAboutAReplayUpToTheCommittedOffsetStops() {
        payer.start("assign").orderAndPay("a");
        payer.consumer.seek(ORDERS, 0);
        payer.strike(Mishap.DOUBT_COMMITTED);
        payer.repeatUntil(payer::step, () -> !payer.errors.isEmpty());

        assertThatIllegalStateException().isThrownBy(payer::step).withMessageContainingAll("cannot tell", "orders-0");
        assertThat(payer.payments()).containsExactly("a", "a");
    }

    @Test
    void anAbortOfSuchAReplayIsNoDoubtAlthoughAnEarlierCommitWas() {
        payer.start("assign").order("a");
        payer.meet(Mishap.DOUBT_COMMITTED);
        payer.orderAndPay("b");
        payer.consumer.seek(ORDERS, 1);

        payer.meet(Mishap.ABORT);

        payer.assertPays("a", "b", "b");
    }

    @Test
    void recordsThatAnotherTransactionOfTheProducerHasCommittedDoNotComeAgain() {
        payer.start("assign").orderAndPay("a");
        payer.order("b");
        ConsumerRecords<String, String> records;
        try (var transaction = payer.begin()) {
            records = payer.awaitRecords(transaction);
        }
        try (var transaction = payer.begin()) {
            pay(transaction, records);
            transaction.sendOffsetsToTransaction(records.nextOffsets(), payer.consumer.groupMetadata());
            transaction.commit().orElseThrow();
        }

        payer.assertPays("a", "b");
    }

    /** A static member that joins again keeps its epoch, so only its positions show the rebalance. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aConsumerThatLosesItsPositionBetweenTwoPollsFailsTheTransaction(boolean pollsAgain) {
        payer.start("assign").order("a");
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            payer.consumer.assign(List.of(new TopicPartition("payments", 0)));
            payer.consumer.assign(List.of(ORDERS));
            if (pollsAgain) {
                pay(transaction, payer.awaitRecords(transaction));
            }

            assertThat(error(transaction.commit()).action()).isEqualTo(Action.ABORT_AND_REPLAY);
        }

        payer.assertPays("a");
    }

    /** The member stays the same, so the coordinator would accept the offsets. */
    @Test
    void aResetWithinOnePollFailsTheTransaction() {
        payer.properties.put("max.partition.fetch.bytes", 1); // Each fetch has one order.
        payer.start("assign").order("a", "b");
        kafka.faults()
                .on(ApiKey.FETCH)
                .fromClients()
                .where(
                        FetchRequestData.class,
                        fetch -> fetch.topics().stream()
                                .flatMap(topic -> topic.partitions().stream())
                                .anyMatch(partition -> partition.fetchOffset() == 1))
                .changeAnswer(
                        FetchResponseData.class,
                        answer -> answer.responses().stream()
                                .flatMap(topic -> topic.partitions().stream())
                                .forEach(partition -> partition.setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code())));

        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            var again = transaction.poll(payer.consumer, LONG_POLL);
            assertThat(again).extracting(ConsumerRecord::value).containsExactly("a");
            pay(transaction, again);

            assertThat(error(transaction.commit()).action()).isEqualTo(Action.ABORT_AND_REPLAY);
        }

        payer.assertPays("a", "b");
    }

    /** The first records make the transaction ask for the offsets of the group. That question receives the wakeup. */
    @Test
    void aWakeupDirectlyAfterAPollReachesTheNextOne() {
        payer.start("assign").afterFirstRecords(payer.consumer::wakeup);
        payer.orderAndPay("a");

        assertThatThrownBy(payer::step).isInstanceOf(WakeupException.class);

        payer.assertPays("a");
    }

    @Test
    void aFailureObeysACommitThatHasFollowedItsPoll() {
        payer.start("assign").orderAndPay("a");
        payer.order("unwanted", "b");
        try (var transaction = payer.begin()) {
            payer.awaitRecords(transaction);
        }
        payer.consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(2)));

        payer.assertPays("a", "b");
    }

    /** With the metadata of the last poll, the coordinator would accept the offsets, and "a" would be paid twice. */
    @Test
    void theCommitUsesTheMemberOfTheFirstPoll() {
        payer.start("classic").order("a");
        try (var transaction = payer.begin()) {
            var first = payer.awaitRecords(transaction);
            get(payer.admin
                    .removeMembersFromConsumerGroup(GROUP, new RemoveMembersFromConsumerGroupOptions())
                    .all());
            try (var other = new Payer(kafka, "other").start("classic")) {
                other.repeatUntil(other::step, () -> !other.payments().isEmpty());
            }
            payer.order("b");
            var second = payer.awaitRecords(transaction);
            pay(transaction, first);
            pay(transaction, second);

            assertThat(error(transaction.commit()).action()).isEqualTo(Action.ABORT_AND_REPLAY);
        }

        payer.assertPays("a", "b");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void recordsThatFollowACommitInTheRebalanceListenerGoToTheNextTransaction(boolean answered) {
        var open = new AtomicReference<Transaction<String, String>>();
        payer.settings.callTimeout(Duration.ofSeconds(answered ? 30 : 2));
        payer.start("classic").order("a");
        FaultRule held = kafka.faults().on(ApiKey.END_TXN).holdAnswer();
        payer.consumer.subscribe(List.of("orders"), new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                if (answered) {
                    held.remove();
                }
                assertThat(open.get().commit().isSuccess()).isEqualTo(answered);
            }
        });
        open.set(payer.begin());
        open.get().send(new ProducerRecord<>("payments", "before"));

        assertThat(open.get().poll(payer.consumer, POLL.multipliedBy(1_200))).isEmpty();
        if (!answered) {
            held.release();
            retry(open.get()::commit).orElseThrow();
        }
        payer.assertPays("before", "a");
    }

    @Test
    void aFailedTransactionOfADirectPollIsReplayed() {
        payer.start("assign").orderAndPay("a");
        payer.order("b");
        payer.strike(Mishap.ABORT);
        var records = payer.await(() -> payer.consumer.poll(POLL));
        try (var transaction = payer.begin()) {
            pay(transaction, records);
            transaction.sendOffsetsToTransaction(records.nextOffsets(), payer.consumer.groupMetadata());
            assertThat(transaction.commit().isSuccess()).isFalse();
        }

        payer.assertPays("a", "b");
    }

    /** The exception ends the transaction, so "a" comes again. The exception must not come again too. */
    @Test
    void aProgramThatGathersRecordsAndCatchesOutsideMeetsAnUnreadableRecordOnce() {
        payer.start("assign").order("a", UNREADABLE, "b");
        List<Long> skipped = new ArrayList<>();

        payer.repeatUntil(
                () -> {
                    try (var transaction = payer.begin()) {
                        pay(transaction, payer.awaitRecords(transaction));
                        pay(transaction, payer.awaitRecords(transaction));
                        transaction.commit().orElseThrow();
                    } catch (RecordDeserializationException e) {
                        skipped.add(e.offset());
                        payer.consumer.seek(e.topicPartition(), e.offset() + 1);
                    }
                },
                () -> payer.payments().contains("b"));

        assertThat(skipped).containsExactly(1L);
        payer.assertPays("a", "b");
    }

    @ParameterizedTest
    @ValueSource(strings = {"commit", "fault", "close", "fail"})
    void theLetterOfAnUnreadableRecordIsCommittedOnceWithItsOffset(String firstEnd) {
        payer.start("assign").order(UNREADABLE);
        List<String> ends = new ArrayList<>(List.of(firstEnd));

        payer.repeatUntil(
                () -> {
                    try (var transaction = payer.begin()) {
                        try {
                            pay(transaction, transaction.poll(payer.consumer, POLL));
                        } catch (RecordDeserializationException e) {
                            String end = ends.isEmpty() ? "commit" : ends.remove(0);
                            if (end.equals("fault")) {
                                payer.strike(Mishap.DOUBT_NOT_COMMITTED);
                            }
                            if (end.equals("fail")) {
                                transaction.fail(new Exception("cannot write the letter"));
                            } else {
                                transaction.send(new ProducerRecord<>("payments", "letter"));
                            }
                            payer.consumer.seek(e.topicPartition(), e.offset() + 1);
                            if (end.equals("close")) {
                                return;
                            }
                        }
                        transaction.commit().orElseThrow();
                    } catch (TxnException e) {
                        payer.follow(e);
                    }
                },
                () -> !payer.payments().isEmpty());

        payer.consumer.close();
        payer.newConsumer("assign");
        payer.assertPays("letter");
        assertThat(payer.errors).map(TxnError::action).doesNotContain(Action.STOP);
    }
}
