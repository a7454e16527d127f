package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;

class PartitionQueueTest extends CoreFixture {
    private final PartitionQueue queue = assign();

    /** A broker has lost records, and the reset has moved the position to the committed offset. */
    @Test
    void aStartOffsetIsCommittedEvenIfTheLaneHasCommittedItBefore() {
        core.input().startAt(queue, 7, now);
        commit();
        assertThat(core.status().progress(queue)).isEqualTo(new PartitionQueue.Progress(7, 7, 0, false));

        core.input().startAt(queue, 7, now);

        assertThat(core.status().progress(queue).hasUncommittedStart()).isTrue();
        assertCommits(7);
    }

    /** An interceptor that drops all records can also drop the position of the poll. */
    @Test
    void aStartOffsetIsCommittedAfterAPollWithoutAPosition() {
        core.input().startAt(queue, 7, now);
        core.input().polled(queue, List.of(), null, now);

        assertCommits(7);
    }

    /** Retention has deleted the next records, and older records still wait for their transform. */
    @Test
    void aResetDoesNotCommitAnOffsetBeyondUnprocessedRecords() {
        poll(queue, 1);
        core.input().startAt(queue, 1_000, now);

        assertCommits(0);
    }

    @Test
    void aResetReplacesThePositionOfTheLastPoll() {
        poll(queue, 1);
        transformNext();
        assertCommits(1);

        core.input().startAt(queue, 1_000, now);

        assertCommits(1_000);
    }

    @Test
    void aPositionAfterMarkersWaitsBrieflyForARecord() {
        core.input().polled(queue, List.of(), new OffsetAndMetadata(3), now);
        now += millis(100);

        assertThat(core.producers().turnAt(0)).isEqualTo(now);
        assertCommits(3);
        assertThat(core.producers().turnAt(1)).isEqualTo(Times.NEVER);
    }

    @Test
    void thePositionIsTheFirstUncommittedRecord() {
        assertThat(core.status().positions()).isEmpty();
        core.input().idleAt(queue, 0);
        assertThat(core.status().positions()).containsEntry(queue.partition, 0L);
        List<BufferedRecord> records = poll(queue, 3);
        assertThat(core.status().mustCommit()).isFalse();
        transformNext();
        assertThat(core.status().mustCommit()).isTrue();

        commit();

        assertThat(core.status().positions()).containsEntry(queue.partition, 1L);
        assertThat(core.status().isEmpty()).isFalse();
        assertThat(records).map(core.status()::hasOutputs).containsExactly(true, false, false);
    }

    /** With auto.offset.reset=latest, the partition without an offset could otherwise skip records. */
    @Test
    void startOffsetsInDoubtAreNotCommittedIfOneOfThemIsMissing() {
        core.input().startAt(queue, 7, now);
        core.input().startAt(assign(), 9, now);
        TransactionContents inDoubt = fill();
        core.producers().handOver(inDoubt, now, now);

        assertThat(isProved(inDoubt, Map.of(queue.partition, new OffsetAndMetadata(7))))
                .isFalse();
    }

    @Test
    void aRecordCannotSkipAState() {
        BufferedRecord record = poll(queue, 1).get(0);

        assertThatThrownBy(() -> record.moveTo(RecordState.SENT))
                .hasMessage("in-0 offset 0 cannot move from WAITING to SENT");
    }

    @Test
    void aTransactionCannotEndBeforeThePreviousOne() {
        poll(queue, 2);
        transformNext();
        core.producers().handOver(fill(), now, now);
        transformNext();
        TransactionContents second = begin();

        assertThatIllegalStateException()
                .isThrownBy(() -> core.producers().handOver(second, now, now))
                .withMessageContaining("before the previous one");
        assertThatIllegalStateException()
                .isThrownBy(() -> core.producers().notCommitted(1, now))
                .withMessageContaining("before the previous one");
    }

    private void assertCommits(long offset) {
        assertThat(commit().offsets()).isEqualTo(Map.of(queue, new OffsetAndMetadata(offset)));
    }
}
