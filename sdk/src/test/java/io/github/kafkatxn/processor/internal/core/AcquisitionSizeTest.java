package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** How many records a member of a share group acquires, and when it commits them. */
class AcquisitionSizeTest extends CoreFixture {
    private int workers = 1;
    private long nextOffset;
    private byte[] value = new byte[0];

    @Test
    void theSizeDoublesWhileTheTransformsAreQuick() {
        assertThat(IntStream.range(0, 13).map(poll -> process(0, 0)))
                .containsExactly(1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1_024, 2_000, 2_000);
    }

    @Test
    void theSizeSettlesAtTheWorkOfOneSecond() {
        workers = 4;
        core = newCore(workers);

        assertThat(IntStream.range(0, 6).map(poll -> process(100, 0))).containsExactly(4, 8, 16, 32, 40, 40);
    }

    @Test
    void slowTransformsShrinkTheSizeAtOnceToOneRecordForEachWorker() {
        workers = 3;
        core = newCore(workers);
        IntStream.range(0, 5).forEach(poll -> process(0, 0));

        assertThat(process(5_000, 0)).isEqualTo(96);
        assertThat(core.input().acquisitionSize(now)).isEqualTo(3);
    }

    @Test
    void slowCommitsDoNotShrinkTheSize() {
        assertThat(IntStream.range(0, 4).map(poll -> process(0, 3_000))).containsExactly(1, 2, 4, 8);
    }

    @Test
    void theSizeAlsoDoublesIfAMarkerFollowsEachJob() {
        assertThat(IntStream.range(0, 8).map(poll -> processAmongGaps(2, 0)))
                .containsExactly(1, 2, 4, 8, 16, 32, 64, 128);
    }

    @Test
    void gapsDoNotRaiseTheSizeAboveTheJobsOfOneSecond() {
        assertThat(IntStream.range(0, 8).map(poll -> processAmongGaps(2, 100)))
                .containsExactly(1, 2, 4, 8, 10, 10, 10, 10);
    }

    @Test
    void theJobsOfOtherMembersDoNotProveALargeSize() {
        for (long offset = 0; offset < 3_000; offset += 300) {
            acquire(LongStream.of(offset));
            finish(0, 0);
        }

        assertThat(core.input().acquisitionSize(now)).isEqualTo(4);
    }

    @Test
    void smallPollsDoNotProveALargeSize() {
        for (int poll = 0; poll < 10; poll++) {
            acquire(3);
            finish(0, 0);
        }

        assertThat(core.input().acquisitionSize(now)).isEqualTo(6);
    }

    /** Otherwise the members of a rolling restart pass all waiting records on, with one more delivery each time. */
    @Test
    void aSizeThatThePollsDoNotUseExpires() {
        IntStream.range(0, 12).forEach(poll -> process(0, 0));

        for (int poll = 0; poll < 30; poll++) {
            core.input().acquisitionSize(now += millis(100));
        }

        assertThat(core.input().acquisitionSize(now)).isEqualTo(1);
    }

    @Test
    void largeRecordsLimitTheSize() {
        value = new byte[1 << 20];

        assertThat(IntStream.range(0, 7).map(poll -> process(0, 0))).containsExactly(1, 2, 4, 8, 15, 15, 15);
    }

    @Test
    void afterALossTheSizeBeginsAgain() {
        IntStream.range(0, 5).forEach(poll -> process(0, 0));

        core.input().acquisitionLost();

        assertThat(core.input().acquisitionSize(now)).isEqualTo(1);
    }

    @Test
    void theTransactionWaitsForRunningTransformsButNotForTheInterval() {
        acquire(2);
        transformNext();
        TransactionContents transaction = begin();
        core.producers().nextStep(transaction, now);
        now += millis(20);
        assertThat(core.producers().nextStep(transaction, now)).isInstanceOf(SendStep.Wait.class);
        long changes = core.changes();

        transformNext();

        assertThat(core.changes()).as("the signal for the producer").isNotEqualTo(changes);
        assertThat(core.producers().nextStep(transaction, now)).isInstanceOf(SendStep.Send.class);
        assertThat(core.producers().nextStep(transaction, now)).isInstanceOf(SendStep.End.class);
    }

    @Test
    void theLargestAcquisitionFitsIntoOneTransaction() {
        acquire(AcquisitionSize.largest(1));
        transformAll();

        assertThat(commit().records()).hasSize(AcquisitionSize.largest(1));
    }

    @Test
    void aRecordThatHasFailedIsNotUntried() {
        acquire(2);
        failNext(OUTAGE, 0);
        assertThat(core.input().canFinishRecords()).isTrue();

        transformNext();

        assertThat(core.input().canFinishRecords()).isFalse();
    }

    /** {@return the size of one poll} The lane then transforms and commits its records. */
    private int process(long transformMillis, long commitMillis) {
        int size = core.input().acquisitionSize(now);
        acquire(size);
        finish(transformMillis, commitMillis);
        return size;
    }

    /** As {@link #process}, in a partition whose jobs have this distance. */
    private int processAmongGaps(int distance, long transformMillis) {
        int size = core.input().acquisitionSize(now);
        acquire(LongStream.range(nextOffset, nextOffset + size).filter(offset -> offset % distance == 0));
        nextOffset += size;
        finish(transformMillis, 0);
        return size;
    }

    private void acquire(int count) {
        acquire(LongStream.range(0, count));
    }

    private void acquire(LongStream offsets) {
        core.input()
                .acquired(
                        offsets.mapToObj(offset -> new BufferedRecord(
                                        queueOfJob(), new ConsumerRecord<>("in", 0, offset, null, value)))
                                .toList(),
                        now);
    }

    private PartitionQueue queueOfJob() {
        var queue = new PartitionQueue(new TopicPartition("in", 0), null, PartitionRules.SHARED_RECORD);
        core.input().assigned(queue);
        return queue;
    }

    private void finish(long transformMillis, long commitMillis) {
        for (Task first = core.workers().nextTask(now);
                first != null;
                first = core.workers().nextTask(now)) {
            List<Task> running = new ArrayList<>(List.of(first));
            while (running.size() < workers && core.workers().nextTaskAt() <= now) {
                running.add(core.workers().nextTask(now));
            }
            now += millis(transformMillis);
            running.forEach(task -> core.workers().transformed(task, outputs(1)));
        }
        core.input().remove(List.copyOf(commit(0, commitMillis).partitions()));
    }
}
