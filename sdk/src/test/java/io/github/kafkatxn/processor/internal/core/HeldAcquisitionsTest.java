package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import io.github.kafkatxn.processor.internal.rules.RateLimit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

/** When a member of a share group that has records acquires further ones, and when it releases some. */
class HeldAcquisitionsTest extends CoreFixture {
    private byte[] value = new byte[0];

    @Test
    void aRecordThatWaitsForItsNextAttemptLeavesItsWorkerToOthers() {
        acquire(1);
        assertThat(room()).isZero();

        failAll();

        assertThat(room()).isEqualTo(2);
    }

    @Test
    void aSlowRecordLeavesRoomOnlyForTheIdleWorkers() {
        core = newCore(4);
        acquire(3);
        IntStream.range(0, 3).forEach(worker -> core.workers().nextTask(now));
        assertThat(room()).as("beside quick records").isZero();

        now += millis(5_000);
        assertThat(room()).isEqualTo(1);
        acquire(1);
        core.workers().nextTask(now);

        assertThat(room()).isZero();
    }

    @Test
    void outputsThatAreNotCommittedLeaveNoRoom() {
        acquire(1);
        failAll();
        acquire(1);
        transformAll();
        assertThat(room()).isZero();

        commitAndAcknowledge();

        assertThat(room()).isPositive();
    }

    @Test
    void anOutageOfEverythingGathersALimitedNumberOfRecords() {
        int gathered = gatherFailures(false);

        assertThat(gathered).isEqualTo(AcquisitionRoom.MOST_WITHOUT_SUCCESS + 1);
    }

    @Test
    void successesLetTheLaneHoldAsManyRecordsAsOnePollCanHave() {
        assertThat(gatherFailures(true)).isEqualTo(AcquisitionSize.largest(1) + 1);
    }

    @Test
    void largeRecordsLeaveNoRoom() {
        value = new byte[1 << 20];

        assertThat(gatherFailures(true)).isBetween(16, 32);
    }

    @Test
    void aTrickleOfRecordsDoesNotDelayTheOpenTransaction() {
        core = newCore(8);
        acquire(2);
        core.workers().nextTask(now);
        transformNext();
        TransactionContents transaction = begin();
        core.producers().nextStep(transaction, now);

        now += millis(60);
        acquire(1);

        assertThat(core.producers().nextStep(transaction, now)).isInstanceOf(SendStep.End.class);
    }

    @Test
    void slowTransformsKeepTheWorkOfOneSecond() {
        List<BufferedRecord> records = acquire(2_000);

        List<BufferedRecord> surplus = surplusWhileEachTakes(100, 32);

        assertThat(surplus).hasSizeBetween(1_950, 1_965).endsWith(records.get(1_999));
        assertThat(surplus).allMatch(record -> core.input().isLost(record.queue));
        assertThat(transformAll()).isNotEmpty().doesNotContainAnyElementsOf(surplus);
        assertThat(core.input().acquisitionSize(now)).isEqualTo(1);
    }

    @Test
    void recordsThatWaitALittleLongerThanPlannedStay() {
        acquire(60);

        assertThat(surplusWhileEachTakes(100, 60)).isEmpty();
    }

    /** Otherwise almost each record would lose a delivery, because the next poll acquires as many again. */
    @Test
    void theSmallestAcquisitionStaysUnderALowRateLimit() {
        core = newCore(16, new RateLimit(1), Integer.MAX_VALUE, false);
        acquire(core.input().acquisitionSize(now));

        int started = 0;
        for (int step = 0; step < 200; step++, now += millis(100)) {
            assertThat(core.input().takeSurplus(record -> true, now)).isEmpty();
            started += transformAll().size();
        }

        assertThat(started).isEqualTo(16);
    }

    @Test
    void noRecordIsReleasedDuringAnOutage() {
        acquire(2_000);
        failNext(new Verdict.Outage(FAILURE), 0);
        core.workers().nextTask(now);

        for (int second = 0; second < 60; second++) {
            assertThat(core.input().takeSurplus(record -> true, now += millis(1_000)))
                    .isEmpty();
        }
    }

    private List<BufferedRecord> surplusWhileEachTakes(long millis, int transforms) {
        List<BufferedRecord> surplus = new ArrayList<>();
        for (int i = 0; i < transforms; i++) {
            Task task = core.workers().nextTask(now);
            now += millis(millis);
            surplus.addAll(core.input().takeSurplus(record -> true, now));
            core.workers().transformed(task, outputs(1));
        }
        return surplus;
    }

    /** {@return how many failing records the lane acquires} Another record can succeed after each poll. */
    private int gatherFailures(boolean withSuccesses) {
        int gathered = 0;
        for (int room = 1; room > 0; room = room()) {
            gathered += acquire(room).size();
            failAll();
            if (withSuccesses) {
                acquire(1);
                transformAll();
                commitAndAcknowledge();
            }
        }
        return gathered;
    }

    private int room() {
        return core.input().acquisitionRoom(now);
    }

    private void failAll() {
        for (Task task = core.workers().nextTask(now);
                task != null;
                task = core.workers().nextTask(now)) {
            core.workers().failed(task, new Verdict.TryAgain(Duration.ofMinutes(1), true), Set.of(), now);
        }
    }

    private void commitAndAcknowledge() {
        core.input().remove(List.copyOf(commit().partitions()));
        now++;
    }

    private List<BufferedRecord> acquire(int count) {
        List<BufferedRecord> records = IntStream.range(0, count)
                .mapToObj(offset -> new BufferedRecord(
                        assign("in", PartitionRules.SHARED_RECORD), new ConsumerRecord<>("in", 0, offset, null, value)))
                .toList();
        core.input().acquired(records, now);
        return records;
    }
}
