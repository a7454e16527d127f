package io.github.kafkatxn.contract.producer.poll;

import static io.github.kafkatxn.contract.producer.poll.Payer.GROUP;
import static io.github.kafkatxn.contract.producer.poll.Payer.LONG_POLL;
import static io.github.kafkatxn.contract.producer.poll.Payer.MORE_ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.POLL;
import static io.github.kafkatxn.contract.producer.poll.Payer.UNREADABLE;
import static io.github.kafkatxn.contract.producer.poll.Payer.pay;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.producer.poll.Payer.Mishap;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A consumer loses partitions or its membership during a transaction. The program neither stops nor repeats a record.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
class PollRebalanceTest extends PollFixture {
    /** The coordinator has removed the member, and its next heartbeat has not yet shown that. */
    @Test
    void aRefusedQuestionForThePositionsOfAMemberDoesNotEndThePoll() {
        FaultRule refused = kafka.faults().on(ApiKey.OFFSET_FETCH).answerWith(Errors.UNKNOWN_MEMBER_ID);

        payer.start("consumer").assertPays();

        assertThat(refused.hits()).isOne();
    }

    /**
     * With {@code group.protocol=consumer}, a poll can take the records of one partition, and fail for the next one.
     */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theRecordsOfAPollThatFailsForALostPartitionComeAgain(boolean hasOffset) {
        AtomicBoolean armed = new AtomicBoolean();
        payer.start("assign").wrapConsumer((method, result) -> {
            if (result instanceof ConsumerRecords<?, ?> records && !records.isEmpty() && armed.getAndSet(false)) {
                throw new IllegalStateException("No current assignment for partition " + MORE_ORDERS);
            }
        });
        if (hasOffset) {
            payer.orderAndPay("a");
        } else {
            payer.order("a");
        }
        armed.set(true);
        payer.order("b");

        payer.assertPays("a", "b");
        assertThat(armed).isFalse();
        assertThat(payer.errors).isEmpty();
    }

    @Test
    void anotherFailureOfAPollReachesTheProgram() {
        payer.start("assign").consumer.unsubscribe();

        assertThatIllegalStateException().isThrownBy(payer::step).withMessageContaining("not subscribed");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLetterIsNotCommittedAfterItsPartitionIsLost(boolean beforeTheSeek) {
        payer.start("assign").order(UNREADABLE);
        try (var transaction = payer.begin()) {
            assertThatThrownBy(() -> payer.awaitRecords(transaction))
                    .isInstanceOf(RecordDeserializationException.class);
            transaction.send(new ProducerRecord<>("payments", "letter"));
            if (!beforeTheSeek) {
                payer.consumer.seek(ORDERS, 1);
            }
            payer.consumer.assign(List.of(MORE_ORDERS));

            assertThat(error(transaction.commit()).action()).isEqualTo(Action.ABORT_AND_REPLAY);
        }

        assertThat(payer.payments()).isEmpty();
    }

    @Test
    void aLetterWithASeekToTheEndIsCommitted() {
        payer.start("assign").order(UNREADABLE);
        try (var transaction = payer.begin()) {
            assertThatThrownBy(() -> payer.awaitRecords(transaction))
                    .isInstanceOf(RecordDeserializationException.class);
            transaction.send(new ProducerRecord<>("payments", "letter"));
            payer.consumer.seekToEnd(List.of(ORDERS));
            transaction.commit().orElseThrow();
        }

        assertThat(payer.payments()).containsExactly("letter");
    }

    /**
     * The member stalls directly after its poll, so its first answer about the group has the commit of its successor.
     */
    @Test
    void theCommitOfAnotherMemberIsNotTakenForAReplay() {
        payer.start("classic").afterFirstRecords(() -> {
            removeMembers();
            payWithOther();
        });
        payer.order("a");
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            payer.rebalance(transaction);
            payer.consumer.position(ORDERS);
        }

        payer.assertPays("a");
    }

    /** The coordinator accepts offsets without a member, and the position is again behind the polled record. */
    @Test
    void aConsumerThatHasBecomeAnotherMemberFailsTheTransaction() {
        payer.start("assign").order("a");
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            payer.consumer.unsubscribe();
            try (var other = new Payer(kafka, "other").start("assign")) {
                other.consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(1)));
            }
            payer.consumer.subscribe(List.of("orders"));
            payer.repeatUntil(
                    () -> payer.consumer.poll(POLL),
                    () -> !payer.consumer.assignment().isEmpty());
            assertThat(payer.consumer.position(ORDERS)).isOne();

            assertThat(error(transaction.commit()).action()).isEqualTo(Action.ABORT_AND_REPLAY);
        }
    }

    /** The consumer keeps its member id, and continues behind "a". Only its generation shows the rebalance. */
    @Test
    void aRebalanceWithinOnePollFailsTheTransaction() {
        payer.start("classic").order("a");
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            int generation = payer.consumer.groupMetadata().generationId();
            payer.onAssign(() -> {
                if (payer.consumer.groupMetadata().generationId() == generation + 1) {
                    payer.consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(1)));
                    kafka.produce("payments", null, "a"); // As another member has done meanwhile.
                    payer.order("b");
                }
            });
            payer.consumer.enforceRebalance();
            pay(transaction, transaction.poll(payer.consumer, LONG_POLL));

            assertThat(transaction.commit().isSuccess()).isFalse();
        }

        payer.recreate();
        payer.assertPays("a", "b");
    }

    @Test
    void aCommitSyncAfterARebalanceRepeatsNoRecordOfAnotherMember() {
        payer.start("classic").order("a");
        try (var transaction = payer.begin()) {
            payer.awaitRecords(transaction);
            removeMembers();
            payWithOther();
            payer.rebalance(transaction);
            payer.consumer.position(ORDERS);
        }

        assertCommitSyncKeeps(1);
    }

    /** Without a group, the metadata of the consumer stays the same while its partition has another owner. */
    @Test
    void aCommitSyncAfterALostLetterRepeatsNoRecordOfAnotherOwner() {
        payer.start("assign").order("a", UNREADABLE);
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            assertThatThrownBy(() -> payer.awaitRecords(transaction))
                    .isInstanceOf(RecordDeserializationException.class);
            payer.consumer.assign(List.of(MORE_ORDERS));
            transaction.poll(payer.consumer, POLL);
            setOffset(2);
            payer.consumer.assign(List.of(ORDERS));
            payer.consumer.position(ORDERS);
        }

        assertCommitSyncKeeps(2);
    }

    private void assertCommitSyncKeeps(long offset) {
        payer.consumer.commitSync();
        assertThat(payer.consumer.committed(Set.of(ORDERS)).get(ORDERS).offset())
                .isEqualTo(offset);
    }

    /** Without the rebalance, the lower offset would look like a commit that has lost its marker. */
    @Test
    void aResetWhileTheMemberWasAwayIsObeyedAfterTheFailure() {
        payer.start("classic").orderAndPay("a");
        kafka.awaitLagZero(GROUP, "orders");
        payer.order("b");
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            removeMembers();
            setOffset(0);
            payer.onAssign(() -> payer.consumer.pause(payer.inputs));
            payer.rebalance(transaction);
        }
        payer.consumer.resume(payer.inputs);

        payer.assertPays("a", "a", "b");
    }

    /** The replay ends at the offset that the earlier member has committed, which must not count as unchanged. */
    @Test
    void aDoubtAboutTheReplayAfterAResetDoesNotStop() {
        payer.start("classic").orderAndPay("a");
        kafka.awaitLagZero(GROUP, "orders");
        payer.consumer.unsubscribe();
        payer.repeatUntil(
                () -> {},
                () -> get(payer.admin.describeConsumerGroups(List.of(GROUP)).all())
                        .get(GROUP)
                        .members()
                        .isEmpty());
        setOffset(0);
        payer.consumer.subscribe(List.of("orders"));

        payer.meet(Mishap.DOUBT_COMMITTED);

        payer.assertPays("a", "a");
    }

    private void removeMembers() {
        get(payer.admin
                .removeMembersFromConsumerGroup(GROUP, new RemoveMembersFromConsumerGroupOptions())
                .all());
    }

    private void setOffset(long offset) {
        get(payer.admin
                .alterConsumerGroupOffsets(GROUP, Map.of(ORDERS, new OffsetAndMetadata(offset)))
                .all());
    }

    private void payWithOther() {
        try (var other = new Payer(kafka, "other").start("assign")) {
            other.repeatUntil(other::step, () -> !other.payments().isEmpty());
        }
        kafka.awaitLagZero(GROUP, "orders");
    }

    @Test
    void markersFromBeforeARebalanceFailNoLaterTransaction() {
        payer.properties.put("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
        payer.start("classic").orderAndPay("a");
        kafka.produceAborted("orders", null, new byte[1], Map.of());
        try (var transaction = payer.begin()) {
            payer.repeatUntil(() -> transaction.poll(payer.consumer, POLL), () -> payer.consumer.position(ORDERS) == 3);
            payer.rebalance(transaction);
        }

        payer.assertPays("a");
        assertThat(payer.errors).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"classic, true", "consumer, true", "classic, false"})
    void onlyAFailureOfThisProducerLeavesTheListenerUnwrapped(String protocol, boolean own) {
        AtomicReference<Transaction<String, String>> failing = new AtomicReference<>();
        Runnable commit = () -> {
            Transaction<String, String> transaction = failing.getAndSet(null);
            if (transaction != null) {
                transaction.fail(new Exception("an outage"));
                transaction.commit().orElseThrow();
            }
        };
        payer.start(protocol).onRevoke(commit);
        payer.orderAndPay("a");

        try (var audit = new Payer(kafka, "audit").start("assign");
                var ofAudit = audit.begin();
                var transaction = payer.begin()) {
            failing.set(own ? transaction : ofAudit);
            payer.inputs = List.of(MORE_ORDERS);
            payer.onRevoke(commit);

            assertThatThrownBy(() -> payer.awaitRecords(transaction))
                    .isInstanceOf(own ? TxnException.class : KafkaException.class);
        }
    }
}
