package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.core.failure.Fate;
import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WaitingRecordsTest extends CoreFixture {
    private final PartitionQueue queue = assign();
    private final BufferedRecord record = poll(queue, 1).get(0);

    @Test
    void theDelayDuringAnOutageDoublesUpToTwoSeconds() {
        for (long longest : new long[] {50, 100, 200, 400, 800, 1_600, 2_000, 2_000}) {
            assertThat(delayAfter(OUTAGE)).isBetween(millis(longest / 2), millis(longest));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void resumingStartsTheWaitForAnOutageAgainOnlyAfterAPause(boolean paused) {
        failNext(OUTAGE, 0);
        now += millis(3_600_001);
        core.setPaused(paused, now);
        assertThat(core.status().isPaused()).isEqualTo(paused);
        core.setPaused(false, now);

        assertThat(failNext(OUTAGE, 0).map(StopReason::kind).orElse(null)).isEqualTo(paused ? null : Kind.GAVE_UP);
        assertThat(core.status().isLeaving(queue)).isEqualTo(!paused);
    }

    @ParameterizedTest
    @CsvSource({"a, a, true", "a, b, true", "created, b, false", "created, created, true"})
    void aRecordWaitsAMinuteForATopicAndAnotherMinuteOnlyIfThatTopicWasCreated(
            String first, String second, boolean stops) {
        assertThat(failNext(new Verdict.Outage(new MissingTopicException(first, null)), 0))
                .isEmpty();

        Optional<StopReason> reason = failNext(new Verdict.Outage(new MissingTopicException(second, null)), 60_000);

        assertThat(reason.map(StopReason::kind).orElse(null)).isEqualTo(stops ? Kind.CONFIGURATION : null);
    }

    @Test
    void theThirdAttemptWaitsLongerUntilSuchAWaitHasNotHelped() {
        assertThat(List.of(delayAfter(AGAIN), delayAfter(AGAIN))).containsExactly(0L, millis(300));
        now += millis(300);
        core.workers()
                .transformed(core.workers().nextTask(now), new Result(List.of(), 0, new Fate.DeadLetter(1, FAILURE)));
        poll(queue, 1);

        assertThat(List.of(delayAfter(AGAIN), delayAfter(AGAIN))).containsExactly(0L, 0L);
    }

    @Test
    void theThirdAttemptDoesNotWaitLongerIfAnotherRecordHasSucceeded() {
        failNext(new Verdict.TryAgain(Duration.ofMillis(10)), 0);
        poll(queue, 1);
        transformAll();

        assertThat(delayAfter(AGAIN)).isZero();
    }

    @Test
    void aRecordStillWaitsIfAPausePreventsItsDatabaseTransaction() {
        now += delayAfter(OUTAGE);

        core.workers().applied(core.workers().nextTask(now), List.of(), now);

        assertThat(core.workers().delayedRecords()).isOne();
        assertThat(core.workers().outageSince(record)).isPresent();
    }

    @Test
    void aDeadLetterEndsTheOutageOfItsRecordUntilTheDatabaseFailsToStoreIt() {
        transformAll();
        PartitionQueue database = assign("in", PartitionRules.DATABASE);
        BufferedRecord named = poll(database, 1).get(0);
        failNext(OUTAGE, 0);
        core.status().requestDeadLetter(named);
        assertThat(core.status().blocker(database, now)).map(Blocker::reason).contains(WaitReason.OUTAGE);

        core.workers().gaveUp(core.workers().nextTask(now), new Result(List.of(), 1, new Fate.DeadLetter(0, FAILURE)));
        assertThat(core.status().blocker(database, now)).isEmpty();

        failNext(OUTAGE, 0);
        assertThat(core.status().blocker(database, now)).map(Blocker::reason).contains(WaitReason.OUTAGE);
    }

    @Test
    void onlyTheFirstInterruptIsFree() {
        failNext(new Verdict.Interrupted(), 0);

        assertThat(core.workers().nextTask(now).history).isEqualTo(new History(0, true, null, null, null, false));
    }

    @Test
    void onlyTheRevocationOfItsOwnPartitionEndsTheWaitOfARecord() {
        long since = now;
        failNext(OUTAGE, 0);

        core.input().leave(List.of(assign()));
        assertThat(core.workers().outageSince(record)).hasValue(since);

        core.input().leave(List.of(queue));
        assertThat(core.workers().hasOutage()).isFalse();
    }

    @Test
    void aRecordThatFailsBehindAnotherShowsTheBeginningOfItsFailureOnceItIsTheOldest() {
        transformAll();
        core.workers().describeFailure(poll(queue, 1).get(0), "the cause" + "!".repeat(1_000));
        failNext(new Verdict.TryAgain(Duration.ofHours(1), true), 0);
        assertThat(core.workers().lastFailure(queue)).isEmpty();

        commit();

        Blocker blocker = core.status().blocker(queue, now).orElseThrow();
        assertThat(blocker.reason()).isEqualTo(WaitReason.RETRY);
        assertThat(blocker.failure()).startsWith("the cause").hasSize(200);
    }

    private long delayAfter(Verdict verdict) {
        failNext(verdict, 0);
        return core.workers().nextTaskAt() - now;
    }
}
