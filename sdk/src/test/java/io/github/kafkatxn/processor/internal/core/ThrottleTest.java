package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.TransformOrder;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import io.github.kafkatxn.processor.internal.rules.RateLimit;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class ThrottleTest extends CoreFixture {
    private static final long SEED = 1;
    private static final long SECOND = millis(1_000);
    private static final Verdict REFUSAL = new Verdict.Outage(FAILURE, Duration.ofSeconds(5), true);

    private final RateLimit limit = new RateLimit(Double.POSITIVE_INFINITY);

    /**
     * Two lanes share the limit. Their workers wake up to 5 ms late, and may have no records for 150 ms of a second.
     */
    @ParameterizedTest
    @CsvSource({
        "0.5, false, 0",
        "7, false, 0",
        "7, true, 150",
        "50, false, 150",
        "100, true, 0",
        "5000, false, 150",
        "5000, true, 0"
    })
    void aBacklogReachesNineTenthsOfTheLimitAndNoSecondExceedsIt(double perSecond, boolean batches, int gapMillis) {
        System.out.println("seed " + SEED);
        SplittableRandom random = new SplittableRandom(SEED);
        limit.set(perSecond, now);
        List<LaneCore> lanes = List.of(lane(1), lane(1));
        for (LaneCore lane : lanes) {
            core = lane;
            poll(
                    assign(
                            "in",
                            batches
                                    ? PartitionRules.ofBatches(TransformOrder.KEY)
                                    : PartitionRules.ofRecords(TransformOrder.KEY)),
                    60_000);
        }
        now += 10 * SECOND;
        long end = now + 10 * SECOND;
        List<Long> starts = new ArrayList<>();
        int largestBatch = 0;

        while (now < end) {
            now += Math.max(0, millis(gapMillis) - now % SECOND);
            core = lanes.get(random.nextInt(2));
            int records = transformNext().size();
            starts.addAll(Collections.nCopies(records, now));
            largestBatch = Math.max(largestBatch, records);
            now = records > 0 ? now : core.workers().nextTaskAt() + random.nextLong(millis(5));
        }

        assertThat((double) starts.size()).isGreaterThanOrEqualTo(0.9 * 10 * perSecond);
        assertThat((double) largestBatch).isLessThanOrEqualTo(Math.max(1, perSecond / 20));
        int allowed = (int) perSecond + largestBatch;
        for (int i = allowed; i < starts.size(); i++) {
            assertThat(starts.get(i) - starts.get(i - allowed)).isGreaterThan(SECOND);
        }
    }

    @Test
    void aNewLimitAppliesToTheRecordThatWaits() {
        core = lane(1);
        limit.set(0.001, now);
        PartitionQueue queue = assign();
        poll(queue, 3);
        transformAll();
        assertThat(core.status().blocker(queue, now)).map(Blocker::reason).contains(WaitReason.RATE_LIMIT);

        limit.set(10, now);
        assertThat(core.workers().nextTaskAt()).isBetween(now + millis(100), now + millis(105));

        limit.set(Double.POSITIVE_INFINITY, now);
        assertThat(transformAll()).hasSize(2);
        assertThat(core.status().blocker(queue, now)).isEmpty();
    }

    @Test
    void recordsThatTheDatabaseHasNotAppliedDoNotCount() {
        core = lane(1);
        limit.set(1_000, now);
        poll(assign("in", PartitionRules.DATABASE), 200);

        core.workers().applied(core.workers().nextTask(now), List.of(outputs(1)), now);

        assertThat(core.workers().nextTaskAt()).isLessThan(now + millis(2));
    }

    @Test
    void aRefusalOfAllRecordsHoldsEveryLane() {
        LaneCore other = lane(1);
        core = other;
        PartitionQueue queue = assign();
        poll(queue, 1);
        core = lane(1);
        poll(assign(), 1);

        failNext(REFUSAL, 0);

        assertThat(other.workers().nextTask(now)).isNull();
        assertThat(other.workers().nextTaskAt()).isEqualTo(now + 5 * SECOND);
        assertThat(other.status().blocker(queue, now)).map(Blocker::reason).contains(WaitReason.OUTAGE);
        assertThat(other.workers().nextTask(now + 5 * SECOND)).isNotNull();
    }

    @Test
    void aRoundOfRefusalsHalvesTheRunningTransformsOnceAndSuccessesRaiseThemAgain() {
        core = lane(40);
        for (int i = 0; i < 100; i++) {
            poll(assign(), 20);
        }
        startAll().forEach(task -> core.workers().failed(task, REFUSAL, Set.of(), now));
        now += 5 * SECOND;

        List<Integer> rounds = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            List<Task> tasks = startAll();
            rounds.add(tasks.size());
            tasks.forEach(task -> core.workers().transformed(task, outputs(1)));
        }

        assertThat(rounds).startsWith(20).isSorted().endsWith(40);
    }

    /** Otherwise the same batch would exceed the allowance of the other system again, and be rolled back again. */
    @Test
    void theRecordsBeforeARefusedOneGetADatabaseTransactionOfTheirOwn() {
        core = lane(1);
        poll(assign("in", PartitionRules.DATABASE), 250);
        Task batch = core.workers().nextTask(now);

        core.workers().suspect(List.of(batch.records().get(100)));
        core.workers().failed(batch, REFUSAL, Set.of(), now);
        now += 5 * SECOND;

        assertThat(transformNext()).isEqualTo(batch.records().subList(0, 1));
        assertThat(transformNext()).isEqualTo(batch.records().subList(1, 100));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 20})
    void underALimitRetriesGetHalfOfTheStartsWhileOtherRecordsWait(int workers) {
        core = lane(workers);
        limit.set(5, now);
        for (int i = 0; i < 12; i++) {
            poll(assign("down", PartitionRules.ofRecords(TransformOrder.KEY)), 5);
        }
        for (int i = 0; i < 100; i++) {
            failNextOf("down");
        }
        poll(assign(), 100);

        assertThat(Stream.generate(() -> failNextOf("down")).limit(100))
                .filteredOn("in"::equals)
                .hasSize(50);
    }

    /** Runs the next task, which has an outage if it is of this topic. Returns its topic. */
    private String failNextOf(String topic) {
        Task task = awaitTask();
        String own = task.first.queue.partition.topic();
        now += millis(20);
        if (own.equals(topic)) {
            core.workers().failed(task, OUTAGE, Set.of(), now);
        } else {
            core.workers().transformed(task, outputs(1));
        }
        return own;
    }

    @ParameterizedTest
    @EnumSource(TransformOrder.class)
    void aRefusedBatchIsRepeatedAsItWas(TransformOrder order) {
        core = lane(1);
        List<BufferedRecord> records = poll(assign("in", PartitionRules.ofBatches(order)), 1_000);

        for (int from = 0; from < 1_000; from += 250) {
            failNext(REFUSAL, 1);
            failNext(REFUSAL, 1);
            now += 5 * SECOND;
            assertThat(transformNext()).isEqualTo(records.subList(from, from + 250));
        }
        assertThat(core.workers().hasOutage()).isFalse();
    }

    @Test
    void batchesOfOnePartitionThatAreRefusedTogetherCountOnceAndStayBatches() {
        core = lane(4);
        poll(assign("in", PartitionRules.ofBatches(TransformOrder.NONE)), 1_000);
        List<Task> refused = startAll();
        now++;

        refused.forEach(task -> core.workers().failed(task, REFUSAL, Set.of(), now));
        now += 5 * SECOND;

        assertThat(Stream.generate(() -> transformNext().size()).limit(5)).containsExactly(250, 250, 250, 250, 0);
    }

    @Test
    void everyThirdRefusalWithoutASuccessHalvesTheBatchesAndSuccessesLetThemGrow() {
        core = lane(1);
        poll(assign("in", PartitionRules.ofBatches(TransformOrder.KEY)), 5_000);
        List<Integer> refused = new ArrayList<>();

        for (int i = 0; i < 6; i++) {
            Task task = awaitTask();
            refused.add(task.size());
            core.workers().failed(task, REFUSAL, Set.of(), ++now);
        }
        now += 5 * SECOND;

        assertThat(refused).containsExactly(250, 250, 250, 125, 125, 125);
        assertThat(Stream.generate(() -> transformNext().size()).limit(20))
                .startsWith(62, 68)
                .isSorted()
                .endsWith(250);
    }

    @Test
    void smallBatchesThatSucceedDoNotKeepALargeOneFromBeingHalved() {
        core = lane(1);
        PartitionQueue backlog = assign("in", PartitionRules.ofBatches(TransformOrder.KEY));
        PartitionQueue trickle = assign("in", PartitionRules.ofBatches(TransformOrder.KEY));
        poll(backlog, 250);
        List<Integer> sizes = new ArrayList<>();

        for (int i = 0; i < 9; i++) {
            Task task = awaitTask();
            sizes.add(task.size());
            poll(trickle, 3);
            core.workers().failed(task, new Verdict.Outage(FAILURE, Duration.ZERO, true), Set.of(), ++now);
            assertThat(transformNext()).hasSize(3);
        }

        assertThat(sizes).containsExactly(250, 250, 250, 125, 125, 125, 62, 62, 62);
    }

    @Test
    void aRepeatedBatchThatFailsForAnotherReasonIsSplit() {
        core = lane(1);
        List<BufferedRecord> records = poll(assign("in", PartitionRules.ofBatches(TransformOrder.KEY)), 3);
        failNext(REFUSAL, 1);
        Task repeated = awaitTask();

        core.workers().split(repeated, repeated.records());

        assertThat(repeated.records()).isEqualTo(records);
        assertThat(transformNext()).containsExactly(records.get(0));
        assertThat(transformAll()).isEqualTo(records.subList(1, 3));
    }

    private Task awaitTask() {
        Task task = core.workers().nextTask(now);
        while (task == null) {
            now = core.workers().nextTaskAt();
            task = core.workers().nextTask(now);
        }
        return task;
    }

    /** Each of 40 workers asks for a task. */
    private List<Task> startAll() {
        return Stream.generate(() -> core.workers().nextTask(now))
                .limit(40)
                .filter(Objects::nonNull)
                .toList();
    }

    private LaneCore lane(int workers) {
        return newCore(workers, limit, Integer.MAX_VALUE, false);
    }
}
