package io.github.kafkatxn.processor.internal.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.client.RecordSearch.Range;
import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.shell.Clock;
import io.github.kafkatxn.processor.internal.status.StatusSource;
import io.github.kafkatxn.processor.internal.status.StatusSource.State;
import io.github.kafkatxn.processor.internal.status.StuckPartitions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** When a processor searches for aborted records, and when it reports a stall. */
class ShareStallsTest implements Clock {
    private static final TopicPartition JOBS = new TopicPartition("jobs", 0);

    private final List<String> log = new ArrayList<>();
    private final List<PartitionStatus> ownJobs = new ArrayList<>();
    private Map<TopicPartition, Range> found = Map.of(JOBS, new Range(10, 3_011));
    private Map<TopicPartition, Long> behind = Map.of(JOBS, 5L);
    private State state = State.RUNNING;
    private int window = 2_000;
    private int searches;
    private long seconds;

    private final ShareStalls stalls = new ShareStalls(
            new StatusSource("workers", () -> state, () -> ownJobs),
            (partitions, _) -> {
                searches++;
                return CompletableFuture.completedFuture(found);
            },
            this,
            log::add);

    @Test
    void aStartOffsetThatStandsBeforeAbortedRecordsIsAStall() {
        pass(57);
        assertThat(searches).isZero();

        pass(600);

        assertThat(searches).isOne();
        assertThat(log).singleElement().asString().contains("jobs-0", "10 to 3010", "--to-offset 3011");
        assertThat(stalls.status()).singleElement().satisfies(status -> {
            assertThat(status.waiting().reason()).isEqualTo(WaitReason.ABORTED_RECORDS);
            assertThat(status.waiting().failure()).isEqualTo(log.get(0));
        });
        assertThat(StuckPartitions.longestSeconds(epochMillis(), stalls.status()))
                .isGreaterThan(600);
    }

    @Test
    void aStartOffsetThatStandsBeforeCommittedRecordsIsSearchedOnlyOnce() {
        found = Map.of(JOBS, new Range(2_006, 2_006));

        pass(600);

        assertThat(searches).isOne();
        assertNoStall();
    }

    @Test
    void anOpenTransactionIsAStallOnlyAfterItsAbort() {
        Map<TopicPartition, Range> afterAbort = found;
        found = Map.of();
        pass(300);
        assertNoStall();

        found = afterAbort;
        pass(66);

        assertThat(stalls.status()).hasSize(1);
    }

    @Test
    void aStartOffsetThatMovesIsNotSearched() {
        for (long start = 0; start < 10; start++) {
            behind = Map.of(JOBS, start);
            pass(57);
        }

        assertThat(searches).isZero();
    }

    @Test
    void aSlowJobOfThisInstanceAndAPauseAreNoStall() {
        ownJobs.add(new PartitionStatus(JOBS, 7, -1, null));
        pass(300);
        ownJobs.clear();
        state = State.PAUSED;
        pass(300);
        state = State.RUNNING;
        pass(57);

        assertThat(searches).isZero();
        assertNoStall();
    }

    @Test
    void aLargerWindowOrAMoveOfTheOffsetEndsTheStall() {
        pass(66);
        window = 4_000;
        pass(3);
        assertThat(stalls.status()).isEmpty();

        window = 2_000;
        pass(3);
        assertThat(stalls.status()).hasSize(1);
        behind = Map.of(JOBS, 3_011L);
        pass(3);

        assertThat(stalls.status()).isEmpty();
    }

    @Test
    void aStoppedProcessorReportsNoStall() {
        pass(66);
        state = State.STOPPED;

        assertThat(stalls.status()).isEmpty();
    }

    private void assertNoStall() {
        assertThat(log).isEmpty();
        assertThat(stalls.status()).isEmpty();
    }

    private void pass(int time) {
        for (long end = seconds + time; seconds < end; seconds += 3) {
            stalls.reported(behind, window);
        }
    }

    @Override
    public long nanos() {
        return 1 + seconds * 1_000_000_000;
    }

    @Override
    public long epochMillis() {
        return seconds * 1_000;
    }
}
