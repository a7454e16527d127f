package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TransactionsTest extends CoreFixture {
    private final PartitionQueue queue = assign();
    private final PartitionQueue other = assign();

    /** The transaction has offset 5 for both partitions. The deletion of a topic removes the offset of the group. */
    @ParameterizedTest
    @CsvSource({"5, 5, true", "5, 4, false", "5, 6, false", "6, 6, false", "5, , true", ", , false"})
    void aTransactionInDoubtIsCommittedIfTheGroupHasItsOffsets(Long first, Long second, boolean committed) {
        poll(queue, 5);
        poll(other, 5);
        transformAll();
        TransactionContents inDoubt = handOver();

        assertThat(isProved(inDoubt, offsetsOfGroup(first, second))).isEqualTo(committed);
    }

    @Test
    void aPartitionWithoutRecordsDoesNotShowThatRecordsWereCommitted() {
        poll(queue, 5);
        transformAll();
        core.input().polled(other, List.of(), new OffsetAndMetadata(3), now);
        TransactionContents inDoubt = handOver();

        assertThat(inDoubt.offsets()).containsOnlyKeys(queue, other);
        assertThat(isProved(inDoubt, offsetsOfGroup(null, 3L))).isFalse();
    }

    @Test
    void aLostPartitionCannotCommitAfterALateRevocation() {
        poll(queue, 1);
        transformAll();
        TransactionContents transaction = handOver();
        assertThat(core.input().mayCommit(transaction.offsets().keySet())).isTrue();

        core.input().remove(List.of(queue));
        core.input().leave(List.of(queue));

        assertThat(core.input().mayCommit(transaction.offsets().keySet())).isFalse();
    }

    @Test
    void aRecordIsReadyToSendFromTheEndOfAllEarlierTransformsUntilAProducerTakesIt() {
        core = newCore(2);
        List<BufferedRecord> records = poll(assign(), 3);
        Task first = core.workers().nextTask(now);
        transformNext();
        assertThat(core.producers().readyToSend()).isEmpty();

        core.workers().transformed(first, outputs(1));
        assertThat(core.producers().readyToSend()).isEqualTo(records.subList(0, 2));

        fill();
        assertThat(core.producers().readyToSend()).isEmpty();
    }

    /** A signal for each record would cost more than its transform. */
    @Test
    void onlyTheOutputsThatAnIdleProducerNeedsWakeIt() {
        poll(queue, 2);
        assertThat(signals(this::transformNext)).isTrue();
        assertThat(signals(this::transformNext)).isFalse();

        fill();
        poll(queue, 1);
        assertThat(signals(this::transformNext)).isFalse();
    }

    @Test
    void aProducerCannotTakeTheTurnTwice() {
        core.input().startAt(queue, 7, now);
        begin();

        assertThatIllegalStateException()
                .isThrownBy(() -> core.producers().takeTurn(0, now))
                .withMessage("a producer cannot move from FILLING to FILLING");
    }

    private boolean signals(Runnable event) {
        long before = core.changes();
        event.run();
        return core.changes() != before;
    }

    private TransactionContents handOver() {
        TransactionContents transaction = fill();
        assertThat(core.producers().handOver(transaction, now, now)).isTrue();
        return transaction;
    }

    private Map<TopicPartition, OffsetAndMetadata> offsetsOfGroup(Long first, Long second) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        if (first != null) {
            offsets.put(queue.partition, new OffsetAndMetadata(first));
        }
        if (second != null) {
            offsets.put(other.partition, new OffsetAndMetadata(second));
        }
        return offsets;
    }
}
