package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.commit.CommitProof;
import io.github.kafkatxn.internal.group.FirstStart;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;

class CommitInDoubtTest extends CoreFixture {
    private final PartitionQueue queue = assign();

    @Test
    void theOffsetFromBeforeAResetDoesNotProveACommit() {
        core.input().startAt(queue, 0, now);
        poll(queue, 3);

        assertOnlyItsOwnOffsetProvesTheCommit(handOver(), 3);
    }

    @Test
    void theLastCommitOfTheLaneDoesNotProveTheNextOneAfterATruncation() {
        BufferedRecord beforeTruncation = poll(queue, 1).get(0);
        core.input().startAt(queue, 0, now);
        core.input()
                .polled(
                        queue,
                        List.of(new BufferedRecord(queue, beforeTruncation.input)),
                        new OffsetAndMetadata(1),
                        now);
        transformNext();
        commit();

        assertOnlyItsOwnOffsetProvesTheCommit(handOver(), 1);
    }

    /** A former coordinator may still have an offset from before the reset. */
    @Test
    void anOffsetBelowAFormerPositionHasAMarkAlsoAfterTheNextCommit() {
        core.input().outOfRange(queue, 3);
        core.input().startAt(queue, 0, now);
        commit();
        poll(queue, 3);

        assertOnlyItsOwnOffsetProvesTheCommit(handOver(), 3);
    }

    @Test
    void anOrdinaryOffsetHasNoMetadata() {
        poll(queue, 3);

        assertThat(handOver().offsets()).containsExactly(Map.entry(queue, new OffsetAndMetadata(3)));
    }

    @Test
    void aRevokedPartitionWaitsForTheCommitThatHasItsPosition() {
        poll(assign(), 1);
        core.input().polled(queue, List.of(), new OffsetAndMetadata(7), now);
        TransactionContents transaction = handOver();

        core.input().leave(List.of(queue));

        assertThat(core.status().isWorkingOn(queue)).isTrue();
        core.producers().committed(transaction, now);
        assertThat(core.status().isWorkingOn(queue)).isFalse();
    }

    private void assertOnlyItsOwnOffsetProvesTheCommit(TransactionContents transaction, long offset) {
        OffsetAndMetadata sent = new FirstStart(2).mark(transaction.offsets().get(queue));
        assertThat(sent.offset()).isEqualTo(offset);
        CommitProof proof = new CommitProof("processor", true);
        assertThat(proof.judge(transaction.witnesses(), Map.of(queue.partition, new OffsetAndMetadata(offset)), false))
                .isEqualTo(CommitProof.Finding.NEEDS_PROBE);
        assertThat(proof.judge(transaction.witnesses(), Map.of(queue.partition, sent), false))
                .isEqualTo(CommitProof.Finding.COMMITTED);
        assertThat(FirstStart.of(Map.of(0, sent), 5)).isEqualTo(new FirstStart(2));
    }

    private TransactionContents handOver() {
        transformAll();
        TransactionContents transaction = fill();
        assertThat(core.producers().handOver(transaction, now, now)).isTrue();
        return transaction;
    }
}
