package io.github.kafkatxn.contract.producer.acknowledgements;

import static io.github.kafkatxn.cluster.ShareRecord.State.ACQUIRED;
import static io.github.kafkatxn.cluster.ShareRecord.State.TX_PENDING;
import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.GROUP;
import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.IN;
import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.IN_1;
import static io.github.kafkatxn.contract.producer.acknowledgements.ShareCluster.IN_2;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.share.ShareAcknowledgements;
import io.github.kafkatxn.share.ShareGroupMetadata;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.errors.StaleMemberEpochException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Errors in the answers to share acknowledgements. The error names the partition, and the transaction can only be
 * aborted.
 */
@Timeout(180)
@Tag("exhaustive")
class ShareErrorsTest {

    /** An error code, and its category and action. */
    private record Expected(Errors code, ErrorCategory category, Action action) {}

    private static final List<Expected> PERMANENT_ERRORS = List.of(
            new Expected(Errors.INVALID_RECORD_STATE, ErrorCategory.ABORTABLE, Action.ABORT_AND_REPLAY),
            new Expected(Errors.STALE_MEMBER_EPOCH, ErrorCategory.ABORTABLE, Action.ABORT_AND_REPLAY),
            new Expected(Errors.GROUP_ID_NOT_FOUND, ErrorCategory.ABORTABLE, Action.ABORT_AND_REPLAY),
            new Expected(Errors.TRANSACTION_ABORTABLE, ErrorCategory.ABORTABLE, Action.ABORT_AND_REPLAY),
            new Expected(Errors.UNKNOWN_MEMBER_ID, ErrorCategory.APPLICATION_RECOVERABLE, Action.ABORT_AND_REPLAY),
            new Expected(Errors.UNKNOWN_SERVER_ERROR, ErrorCategory.APPLICATION_RECOVERABLE, Action.ABORT_AND_REPLAY),
            new Expected(Errors.GROUP_AUTHORIZATION_FAILED, ErrorCategory.INVALID_CONFIGURATION, Action.STOP),
            new Expected(Errors.TOPIC_AUTHORIZATION_FAILED, ErrorCategory.INVALID_CONFIGURATION, Action.STOP),
            new Expected(
                    Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, ErrorCategory.INVALID_CONFIGURATION, Action.STOP),
            new Expected(Errors.UNSUPPORTED_VERSION, ErrorCategory.INVALID_CONFIGURATION, Action.STOP),
            new Expected(Errors.INVALID_PRODUCER_EPOCH, ErrorCategory.APPLICATION_RECOVERABLE, Action.RECREATE),
            new Expected(Errors.PRODUCER_FENCED, ErrorCategory.APPLICATION_RECOVERABLE, Action.RECREATE),
            new Expected(Errors.INVALID_PRODUCER_ID_MAPPING, ErrorCategory.APPLICATION_RECOVERABLE, Action.RECREATE),
            new Expected(Errors.INVALID_TXN_STATE, ErrorCategory.APPLICATION_RECOVERABLE, Action.RECREATE));

    @Test
    void aPermanentErrorNamesItsPartitionAndIsNotRetried() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            GroupMember.Batch batch = recordsOfThreePartitions(fixture, member);
            ShareAcknowledgements all = member.mergeAcknowledgements(batch);
            for (Expected expected : PERMANENT_ERRORS) {
                fixture.cluster.requests().clear();
                fixture.fault().topic("in").partition(1).answerWith(expected.code());
                Transaction<String, String> transaction = fixture.beginWithOutputsOf(batch);
                TxnError error = sendExpectingError(transaction, all, member.metadata());

                assertThat(error.category()).as("%s", expected).isEqualTo(expected.category());
                assertThat(error.action()).as("%s", expected).isEqualTo(expected.action());
                assertThat(error.partitions()).as("%s", expected).containsOnlyKeys(IN_1);
                assertThat(error.partitions().get(IN_1))
                        .isInstanceOf(expected.code().exception().getClass());
                assertThat(transaction.failure()).contains(error);
                assertThat(fixture.requests().stream().filter(request -> request.node() == 1))
                        .as("%s", expected)
                        .hasSize(1);
                assertThat(transaction.commit().error()).contains(error);
                transaction.abort().orElseThrow();
            }
            assertThat(fixture.retries()).isEmpty();
            assertThat(fixture.outputs()).isEmpty();
        }
    }

    @Test
    void aTransientErrorIsRetriedForItsPartitionOnly() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            GroupMember.Batch batch = recordsOfThreePartitions(fixture, member);
            ShareAcknowledgements all = member.mergeAcknowledgements(batch);
            for (Errors code : List.of(
                    Errors.NOT_LEADER_OR_FOLLOWER,
                    Errors.UNKNOWN_TOPIC_ID,
                    Errors.UNKNOWN_TOPIC_OR_PARTITION,
                    Errors.CONCURRENT_TRANSACTIONS,
                    Errors.COORDINATOR_LOAD_IN_PROGRESS,
                    Errors.COORDINATOR_NOT_AVAILABLE,
                    Errors.NOT_COORDINATOR,
                    Errors.REQUEST_TIMED_OUT)) {
                fixture.cluster.requests().clear();
                fixture.retries().clear();
                fixture.fault().topic("in").partition(1).times(2).answerWith(code);
                Transaction<String, String> transaction = fixture.beginWithOutputsOf(batch);
                transaction
                        .sendShareAcknowledgementsToTransaction(all, member.metadata())
                        .orElseThrow();
                transaction.abort().orElseThrow();
                fixture.statesAfterTransaction(GROUP, IN_1);

                assertThat(fixture.requests()).as("%s", code).hasSize(5);
                assertThat(fixture.retries())
                        .hasSize(2)
                        .allSatisfy(cause ->
                                assertThat(cause).isInstanceOf(code.exception().getClass()));
            }
        }
    }

    @Test
    void atTheDeadlineATransientErrorNamesItsPartition() {
        try (ShareCluster fixture = new ShareCluster(Map.of("max.block.ms", 5_000));
                GroupMember member = fixture.member(GROUP)) {
            GroupMember.Batch batch = recordsOfThreePartitions(fixture, member);
            ShareAcknowledgements all = member.mergeAcknowledgements(batch);
            fixture.fault().topic("in").partition(1).everyTime().answerWith(Errors.NOT_LEADER_OR_FOLLOWER);
            Transaction<String, String> transaction = fixture.beginWithOutputsOf(batch);
            TxnError error = sendExpectingError(transaction, all, member.metadata());

            assertThat(error.cause()).isInstanceOf(TimeoutException.class).hasMessageContaining("in-1");
            assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(error.partitions()).containsOnlyKeys(IN_1);
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    @Test
    void anExpiredAcquisitionLockIsReportedForItsPartition() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 2);
            GroupMember.Batch expired = member.pollRecords(2);
            fixture.clock.advance(Duration.ofSeconds(20));
            fixture.produce(IN_1, 2);
            GroupMember.Batch locked = member.pollRecords(2);
            FaultRule fetches = fixture.expireLocks(member, IN, Duration.ofSeconds(11));
            expired.records().addAll(locked.records());
            expired.acknowledgements().addAll(locked.acknowledgements());
            ShareAcknowledgements all = member.mergeAcknowledgements(expired);
            Transaction<String, String> transaction = fixture.beginWithOutputsOf(expired);
            TxnError error = sendExpectingError(transaction, all, member.metadata());

            assertThat(error.category()).isEqualTo(ErrorCategory.ABORTABLE);
            assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(error.partitions()).containsOnlyKeys(IN);
            assertThat(error.partitions().get(IN)).isInstanceOf(InvalidRecordStateException.class);
            fixture.assertAbortKeepsProducerUsable(transaction);
            fetches.release();
        }
    }

    /** After an abort the rest of the lock duration continues, and the lock can expire. */
    @Test
    void anAcquisitionLockDoesNotExpireDuringATransaction() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            fixture.clock.advance(Duration.ofSeconds(20));
            Transaction<String, String> aborted = fixture.begin();
            assertThat(member.send(aborted, batch)).isEmpty();
            fixture.clock.advance(Duration.ofSeconds(20));
            assertThat(fixture.states(GROUP, IN)).startsWith(TX_PENDING);
            aborted.abort().orElseThrow();
            assertThat(fixture.statesAfterTransaction(GROUP, IN)).startsWith(ACQUIRED);

            fixture.clock.advance(Duration.ofSeconds(5));
            Transaction<String, String> again = fixture.begin();
            assertThat(member.send(again, batch)).isEmpty();
            again.abort().orElseThrow();
            fixture.statesAfterTransaction(GROUP, IN);
            FaultRule fetches = fixture.expireLocks(member, IN, Duration.ofSeconds(6));
            Transaction<String, String> late = fixture.begin();
            assertThat(member.send(late, batch))
                    .get()
                    .satisfies(error ->
                            assertThat(error.partitions().get(IN)).isInstanceOf(InvalidRecordStateException.class));
            fetches.release();
        }
    }

    @Test
    void afterATransactionTimeoutTheMemberCanAcknowledgeAgain() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            Transaction<String, String> late = fixture.beginWithOutputsOf(batch);
            assertThat(member.send(late, batch)).isEmpty();
            fixture.clock.advance(Duration.ofSeconds(61));
            assertThat(fixture.statesAfterTransaction(GROUP, IN)).startsWith(ACQUIRED);
            assertThat(late.commit().isSuccess()).isFalse();
            try (TransactionalProducer<String, String> next =
                    fixture.producer.recreate().orElseThrow()) {
                Transaction<String, String> transaction =
                        next.beginTransaction().orElseThrow();
                assertThat(member.send(transaction, batch)).isEmpty();
                transaction.commit().orElseThrow();
            }

            assertThat(fixture.statesAfterTransaction(GROUP, IN)).isEmpty();
            assertThat(fixture.outputs()).isEmpty();
        }
    }

    @Test
    void aStaleMemberEpochAndAnUnknownMemberAreRejected() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            ShareGroupMetadata metadata = member.metadata();
            Transaction<String, String> stale = fixture.beginWithOutputsOf(batch);
            TxnError error = sendExpectingError(
                    stale,
                    batch.acknowledgements().get(0),
                    new ShareGroupMetadata(GROUP, metadata.memberId(), metadata.memberEpoch() - 1));
            assertThat(error.category()).isEqualTo(ErrorCategory.ABORTABLE);
            assertThat(error.partitions().get(IN)).isInstanceOf(StaleMemberEpochException.class);
            stale.abort().orElseThrow();

            Transaction<String, String> unknown = fixture.beginWithOutputsOf(batch);
            error = sendExpectingError(
                    unknown, batch.acknowledgements().get(0), new ShareGroupMetadata(GROUP, "unknown", 1));
            assertThat(error.partitions().get(IN)).isInstanceOf(UnknownMemberIdException.class);
            fixture.assertAbortKeepsProducerUsable(unknown);
        }
    }

    @Test
    void aFencedProducerCannotAcknowledge() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            Transaction<String, String> fenced = fixture.begin();
            try (TransactionalProducer<String, String> other = fixture.producer(Duration.ofSeconds(20))) {
                assertThat(member.send(fenced, batch))
                        .get()
                        .extracting(TxnError::action)
                        .isEqualTo(Action.RECREATE);
                assertThat(fixture.states(GROUP, IN)).startsWith(ACQUIRED);
                Transaction<String, String> transaction =
                        other.beginTransaction().orElseThrow();
                assertThat(member.send(transaction, batch)).isEmpty();
                transaction.commit().orElseThrow();
            }
            assertThat(fixture.statesAfterTransaction(GROUP, IN)).isEmpty();
        }
    }

    @Test
    void aRecreatedTopicIsReportedBeforeTheDeadline() {
        try (ShareCluster fixture = new ShareCluster(Duration.ofMinutes(10));
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            GroupMember.Batch batch = member.pollRecords(1);
            ShareCluster.get(fixture.admin.deleteTopics(List.of("in")).all());
            ShareCluster.get(fixture.admin
                    .createTopics(List.of(new NewTopic("in", 3, (short) 3)))
                    .all());
            Transaction<String, String> transaction = fixture.beginWithOutputsOf(batch);

            assertThat(member.send(transaction, batch)).get().satisfies(error -> {
                assertThat(error.message()).contains("topic recreated");
                assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            });
            fixture.assertAbortKeepsProducerUsable(transaction);
        }
    }

    @Test
    void emptyAcknowledgementsNeedNoRequest() {
        try (ShareCluster fixture = new ShareCluster();
                GroupMember member = fixture.member(GROUP)) {
            fixture.produce(IN, 1);
            member.pollRecords(1);
            ShareAcknowledgements none =
                    member.consumer().acknowledgementsForTransaction().orElseThrow();
            Transaction<String, String> transaction = fixture.begin();
            assertThat(none.isEmpty()).isTrue();
            transaction
                    .sendShareAcknowledgementsToTransaction(none, member.metadata())
                    .orElseThrow();
            assertThat(fixture.requests()).isEmpty();
            transaction.commit().orElseThrow();
            assertThat(transaction
                            .sendShareAcknowledgementsToTransaction(none, member.metadata())
                            .error())
                    .get()
                    .satisfies(error -> assertThat(error.message()).contains("has ended"));
        }
    }

    private static GroupMember.Batch recordsOfThreePartitions(ShareCluster fixture, GroupMember member) {
        fixture.produce(IN, 1);
        fixture.produce(IN_1, 1);
        fixture.produce(IN_2, 1);
        return member.pollRecords(3);
    }

    private static TxnError sendExpectingError(
            Transaction<String, String> transaction,
            ShareAcknowledgements acknowledgements,
            ShareGroupMetadata metadata) {
        return transaction
                .sendShareAcknowledgementsToTransaction(acknowledgements, metadata)
                .error()
                .orElseThrow();
    }
}
