package io.github.kafkatxn.processor.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.TransformOrder;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.core.failure.Fate;
import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class DeadLetterGuardTest extends GuardFixture {
    @Test
    void aSuccessGivesTheSuspendedRecordsTheirAttemptsAgain() {
        PartitionQueue queue = assign();
        List<BufferedRecord> records = poll(queue, 5);
        for (int i = 0; i < 5; i++) {
            failNext(AGAIN, 0);
            giveUpNext();
        }
        assertThat(letters).isEqualTo(records.subList(0, 2));
        assertThat(core.workers().suspendedRecords()).isEqualTo(3);
        assertThat(core.workers().hasOutage()).isTrue();

        poll(queue, 1);
        transformNext();

        assertThat(core.workers().suspendedRecords()).isZero();
        assertThat(core.workers().nextTask(now).history.failedAttempts()).isZero();
    }

    @Test
    void aFailureThatOutlastsASuccessDoesNotCountButOneSuccessVouchesOnlyForTheLimit() {
        PartitionQueue queue = assign();
        failOnce(poll(queue, 7));
        poll(queue, 1);
        transformNext();

        giveUpAll(7);

        assertThat(letters).as("two have outlasted the success, and two count").hasSize(4);
    }

    @Test
    void aSuccessThatBeganBeforeTheFirstAttemptVouchesForNothing() {
        PartitionQueue queue = assign();
        poll(queue, 1);
        Task early = core.workers().nextTask(now++);
        failOnce(poll(queue, 5));
        core.workers().transformed(early, outputs(1));

        giveUpAll(5);

        assertThat(letters).hasSize(2);
    }

    /** The example in the Javadoc of {@link DeadLetterGuard}. */
    @Test
    void threeTimesTheLimitInheritFromAnOwnFailureOfTheirKey() {
        ownFailureWithRecordsBehind(12);

        giveUpAll(13);

        assertThat(letters).as("one own failure, six heirs, and two that count").hasSize(9);
        assertThat(minutesOfLetters(3)).as("offsets 9 to 11").containsExactly(1L, 1L, 3L);
    }

    @Test
    void theLastRecordsOfAPartitionWaitUntilAFailingKeyNeedsTheirSuccess() {
        PartitionQueue queue = assign();
        failOnce(poll(queue, 13, KEY, null).subList(0, 1));
        poll(queue, 10);
        assertThat(transformAll())
                .as("one of ten is kept for every two that wait")
                .hasSize(4);

        long firstRelease = now + millis(60_000);
        while (letters.size() < 13) {
            now = Math.max(now, core.workers().nextTaskAt());
            Task task = core.workers().nextTask(now++);
            if (task != null && task.first.input.key() == null) {
                core.workers().transformed(task, outputs(1));
            } else if (task != null) {
                giveUp(task, FAILURE);
            }
            assertThat(now).isLessThan(firstRelease);
        }
    }

    @Test
    void aRecordWithAnotherExceptionInheritsNothing() {
        ownFailureWithRecordsBehind(12);
        giveUpAll(1);

        for (int i = 0; i < 12; i++) {
            giveUpNext(new ArithmeticException());
        }

        assertThat(letters).hasSize(3);
    }

    @Test
    void recordsThatASuccessHasOvertakenLeaveAfterAnotherAttemptWithinTheLimitOfHeirs() {
        core = newCore(20, 2);
        poll(assign(), 13);
        List<Task> slow =
                Stream.generate(() -> core.workers().nextTask(now++)).limit(12).toList();
        transformNext();
        now++;

        slow.forEach(task -> giveUp(task, FAILURE));
        assertThat(letters).hasSize(2);
        assertThat(core.workers().suspendedRecords())
                .as("the others run again at once")
                .isZero();
        giveUpAll(10);

        assertThat(letters).hasSize(8);
    }

    @Test
    void neitherAnotherTopicNorAnEarlierTransformEndsTheRun() {
        poll(assign(), 4);
        Task early = core.workers().nextTask(now++);
        giveUpNext();
        giveUpNext();
        core.workers().transformed(early, outputs(1));
        giveUpNext();
        pollOtherTopic(1);
        transformNext();

        assertThat(core.workers().suspendedRecords()).isOne();
    }

    @Test
    void anAttemptThatBeganBeforeTheRecoveryCountsForTheOldRun() {
        poll(assign(), 4);
        giveUpNext();
        giveUpNext();
        Task slow = core.workers().nextTask(now++);
        transformNext();

        giveUp(slow, FAILURE);

        assertThat(letters).hasSize(2);
    }

    @Test
    void movesThatCountWaitAboveTheLimit() {
        core = newCore(1, 2, true, "retry");
        poll(assign(), 5);

        giveUpAll(5);

        assertThat(blames()).containsExactly(true, true);
        assertThat(core.workers().suspendedRecords()).isEqualTo(3);
    }

    @Test
    void otherMovesNeverWaitAndOnlyTheFirstAfterASuccessTakeTheBlameAlong() {
        core = newCore(1, 2, false, "retry");
        poll(assign(), 6);
        giveUpAll(2);
        transformNext();

        giveUpAll(3);

        assertThat(blames()).containsExactly(false, false, true, true, false);
    }

    @Test
    void theBlameOfAMoveHoldsOnlyForItsException() {
        core = newCore(1, 2, true, "retry");
        pollBlamedRetries(10);

        giveUpAll(5);
        for (int i = 0; i < 5; i++) {
            giveUpNext(new ArithmeticException());
        }

        assertThat(fates).hasSize(7).allMatch(Fate.DeadLetter.class::isInstance);
    }

    @Test
    void blamedRetriesWaitWhileAllRecordsOfTheirTopicFail() {
        core = newCore(1, 2, true, "retry");
        PartitionQueue input = assign();
        poll(input, 3);
        giveUpAll(3);
        pollBlamedRetries(10);

        giveUpAll(20);
        assertThat(fates).as("the moves of the first two records").hasSize(2);

        poll(input, 1);
        transformNext();
        giveUpAll(11);
        assertThat(fates).filteredOn(Fate.DeadLetter.class::isInstance).hasSize(10);
    }

    @Test
    void blamedRetriesDoNotHoldEachOther() {
        core = newCore(1, 2, true, "retry");
        poll(assign(), 3);
        giveUpAll(3);
        pollBlamedRetries(10);
        long secondRelease = now + millis(180_000);

        while (fates.size() < 13) {
            giveUpNext();
            assertThat(now).isLessThan(secondRelease);
        }
    }

    @Test
    void suspendedRecordsAreTriedInTurnAndNotAllAtOnce() {
        List<BufferedRecord> records = poll(assign(), 5);
        giveUpAll(5);
        long start = now;

        List<BufferedRecord> tried = Stream.generate(this::giveUpNext).limit(10).toList();

        assertThat(tried.subList(0, 4)).containsExactly(records.get(2), records.get(3), records.get(4), records.get(2));
        assertThat(now - start).isEqualTo(millis(50 + 100 + 200 + 400 + 800 + 1_600 + 4 * 2_000));
    }

    @ParameterizedTest
    @EnumSource(names = {"KEY", "PARTITION"})
    void withoutNewRecordsTheOldestOnesAreReleasedAfterEachGrowingInterval(TransformOrder order) {
        core = newCore(2, 3);
        List<BufferedRecord> records = poll(assign("in", PartitionRules.ofRecords(order)), 20);

        assertThat(minutesOfLetters(12)).containsExactly(0L, 0L, 0L, 1L, 1L, 1L, 3L, 3L, 3L, 7L, 7L, 7L);
        assertThat(letters).isEqualTo(records.subList(0, 12));
    }

    @Test
    void whileSeveralTopicsWaitEachReleaseIsForOneRecord() {
        poll(assign(), 10);
        pollOtherTopic(10);

        assertThat(minutesOfLetters(10)).containsExactly(0L, 0L, 0L, 0L, 1L, 1L, 3L, 3L, 7L, 7L);
    }

    @Test
    void theRestOfAReleaseIsNotUsedWhileAnotherTopicWaits() {
        PartitionQueue queue = assign();
        poll(queue, 3);
        minutesOfLetters(3);
        pollOtherTopic(3);
        giveUpAll(3);

        poll(queue, 1);
        giveUpAll(1);

        assertThat(core.workers().suspendedRecords()).isEqualTo(2);
    }

    @Test
    void aSuccessEndsTheRestOfARelease() {
        PartitionQueue queue = assign();
        poll(queue, 3);
        minutesOfLetters(3);
        poll(queue, 2);
        Task slow = core.workers().nextTask(now++);
        transformNext();

        giveUp(slow, FAILURE);

        assertThat(letters).hasSize(3);
    }

    @Test
    void replaysNeitherWaitNorCount() {
        pollRetries("replays", 30, null);
        giveUpAll(30);
        assertThat(letters).hasSize(30);

        poll(assign(), 3);
        giveUpAll(3);

        assertThat(letters).hasSize(32);
    }

    @Test
    void aReplayPassesWaitingRecordsAndTakesTheBlameToItsRetryTopic() {
        core = newCore(1, 2, true, "retry");
        poll(assign(), 3);
        giveUpAll(3);

        pollRetries("replays", 5, null);
        giveUpAll(5);

        assertThat(blames()).hasSize(7).containsOnly(true);
        assertThat(core.workers().suspendedRecords()).isOne();
    }

    @Test
    void aFailedReplayLeavesTheEvidenceOfASuccessToOtherRecords() {
        pollRetries("replays", 2, null);
        PartitionQueue queue = assign();
        failNext(new Verdict.TryAgain(Duration.ofHours(1), true), 1);
        failNext(new Verdict.TryAgain(Duration.ofHours(1), true), 1);
        failOnce(poll(queue, 4));
        poll(queue, 1);
        transformNext();

        giveUpAll(4);

        assertThat(letters).as("two have outlasted the success, and two count").hasSize(4);
    }

    @Test
    void aLostPartitionHasNoSuspendedRecords() {
        PartitionQueue queue = assign();
        poll(queue, 3).forEach(record -> giveUpNext());
        commit();
        assertThat(core.status().blocker(queue, now))
                .get()
                .extracting(Blocker::reason)
                .isEqualTo(WaitReason.TOO_MANY_DEAD_LETTERS);

        core.input().remove(List.of(queue));

        assertThat(core.workers().suspendedRecords()).isZero();
        assertThat(core.workers().nextTaskAt()).isEqualTo(Times.NEVER);
    }

    @Test
    void movesLettersAndHeirsTogetherBlameAtMostFourTimesTheLimit() {
        core = newCore(1, 2, false, "retry");
        ownFailureWithRecordsBehind(8);
        poll(assign(), 4);
        giveUpAll(2);
        giveUpWithoutRetryTopics(2);
        assertThat(fates).hasSize(4);
        fates.clear();

        giveUpAll(9);

        assertThat(blames())
                .filteredOn(blamed -> blamed)
                .as("the own failure, and four heirs")
                .hasSize(5);
    }

    @Test
    void blamedMovesUseTheLimitOfTheRetriesWithoutBlame() {
        core = newCore(1, 2, false, "retry");
        poll(assign(), 3);
        transformNext();
        giveUpAll(2);
        pollRetries("retry", 1, null);

        giveUpNext();

        assertThat(letters).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSuccessThatBeganAtTheSameTimeOvertakesNothing(boolean endsFirst) {
        poll(assign(), 4);
        Task good = core.workers().nextTask(now);
        Task failing = core.workers().nextTask(now++);
        if (endsFirst) {
            core.workers().transformed(good, outputs(1));
        }
        core.workers().failed(failing, new Verdict.TryAgain(Duration.ofSeconds(1), true), Set.of(), now);
        if (!endsFirst) {
            core.workers().transformed(good, outputs(1));
        }

        giveUpAll(3);

        assertThat(letters).hasSize(2).doesNotContain(failing.first);
    }

    @Test
    void anEarlySuccessResumesOnlyTheSuspendedRecordThatItHasOvertaken() {
        core = newCore(3, 2);
        poll(assign(), 5);
        Task overtaken = core.workers().nextTask(now++);
        Task good = core.workers().nextTask(now++);
        giveUpAll(3);
        giveUp(overtaken, FAILURE);

        core.workers().transformed(good, outputs(1));

        assertThat(core.workers().delayedRecords()).isOne();
        assertThat(core.workers().nextTask(now).first).isSameAs(overtaken.first);
        assertThat(core.workers().nextTask(now)).isNull();
    }

    @Test
    void aSuspendedRecordThatAnOperatorGivesUpStartsOnlyOnce() {
        BufferedRecord suspended = poll(assign(), 3).get(2);
        giveUpAll(3);

        core.status().requestDeadLetter(suspended);

        assertThat(core.workers().nextTask(now).first).isSameAs(suspended);
        assertThat(core.workers().nextTaskAt()).isEqualTo(Times.NEVER);
    }

    @Test
    void aSuspendedRecordOutlastsTheLossOfAnotherPartitionAndTheDeletionOfItsTopic() {
        BufferedRecord suspended = poll(assign(), 3).get(2);
        giveUpAll(3);

        core.input().remove(List.of(assign()));
        core.input().forgetTopic("in");

        assertThat(core.workers().suspendedRecords()).isOne();
        assertThat(core.workers().delayedRecords()).isOne();
        assertThat(giveUpNext()).isSameAs(suspended);
        assertThat(letters).hasSize(2);
    }

    @Test
    void aForgottenTopicLosesItsCountAndLeavesTheOthersAlone() {
        poll(assign(), 2);
        giveUpAll(2);
        pollOtherTopic(3);
        giveUpAll(3);

        core.input().forgetTopic("in");
        poll(assign(), 1);
        giveUpNext();

        assertThat(letters).hasSize(5);
        assertThat(core.workers().suspendedRecords()).isOne();
    }

    @Test
    void aRecordThatLeavesDoesNotShortenTheWaitOfASuspendedOne() {
        poll(assign(), 3);
        giveUpAll(3);
        long due = core.workers().nextTaskAt();
        pollRetries("replays", 1, null);

        giveUpNext();

        assertThat(core.workers().nextTaskAt()).isEqualTo(due).isGreaterThan(now);
    }
}
