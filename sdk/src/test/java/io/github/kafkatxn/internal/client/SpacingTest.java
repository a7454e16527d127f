package io.github.kafkatxn.internal.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs transactions against a model of the brokers, on a simulated clock. */
class SpacingTest {
    private static final long MS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long NEVER = TimeUnit.SECONDS.toNanos(15);

    private final Spacing spacing = new Spacing();

    /** The clock overflows during each test. */
    private long now = Long.MAX_VALUE - 100 * MS;

    private long coordinatorFreeAt = now;

    // The brokers. A leader holds a request while the coordinator is busy.
    private long end = MS;
    private long completion = 4 * MS;
    private long hold = Spacing.HOLD;
    private long response = 2 * MS;
    private long responseOfFirstLeader;
    private int bytes = 1_000;

    /** How long each leader has waited in the last transaction. */
    private final List<Long> waits = new ArrayList<>();

    @Test
    void afterSomeHoldsNoLeaderCollides() {
        List<Long> times = run(200, 3);

        assertThat(times.get(1)).isEqualTo(63 * MS);
        assertThat(times.get(3)).isEqualTo((6 + 3 * 2 + 1) * MS);
        assertThat(mean(times.subList(10, 200))).isLessThan(13.5 * MS);
    }

    @Test
    void nothingWaitsBeforeATransactionOfVersion2HasEnded() {
        for (int i = 0; i < 50; i++) {
            for (String leader : List.of("0", "1")) {
                assertThat(spacing.untilTurn(leader, now)).isZero();
                spacing.sent(leader, bytes, now);
            }
            now += 60 * MS;
            spacing.answered("0", now);
            spacing.answered("1", now);
        }

        assertThat(spacing.waits()).isFalse();
        assertThat(spacing.untilWakeUp(now)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void nothingWaitsForBrokersWithShortHolds() {
        hold = MS;

        assertThat(run(100, 3)).allMatch(time -> time <= 9 * MS);
    }

    @Test
    void oneLongStallBeginsNoWaits() {
        hold = MS;
        run(10, 3);
        response = NEVER;

        run(1, 3);

        assertThat(spacing.waits()).isFalse();
    }

    @Test
    void largeRequestsAreNoEvidenceOfHolds() {
        bytes = Spacing.SMALL_BYTES + 1;

        assertThat(run(20, 3).subList(1, 20)).containsOnly(63 * MS);
    }

    @ParameterizedTest(name = "{0} leaders that need {1} ms, and EndTxn needs {2} microseconds")
    @CsvSource({"12, 25, 300", "12, 25, 1500", "12, 100, 1500", "3, 25, 1000", "1, 25, 2000", "50, 500, 2000"})
    void slowLeadersThatHoldNothingHardlyBecomeSlower(int leaders, long millis, long endMicros) {
        hold = 0;
        response = millis * MS;
        end = TimeUnit.MICROSECONDS.toNanos(endMicros);

        List<Long> times = run(500, leaders);

        assertThat(mean(times)).isLessThan(1.1 * (response + end));
        assertThat(times.stream().filter(time -> time > response + end)).hasSizeLessThan(50);
    }

    @ParameterizedTest(name = "each fourth transaction has {0} leaders, {1} bytes and responses of {2} ms")
    @CsvSource({"0, 0, 0", "12, 100000, 60", "1, 1000, 2"})
    void otherTransactionsInBetweenDoNotKeepUselessWaits(int leaders, int bytesOfOther, long millis) {
        hold = 0;
        long withoutWaits = 3 * (60 * MS + end) + millis * MS + end;
        long start = now;

        for (int round = 0; round < 200; round++) {
            bytes = 1_000;
            response = 60 * MS;
            run(3, 12);
            bytes = bytesOfOther;
            response = millis * MS;
            run(1, leaders);
        }

        assertThat((now - start) / 200.0).isLessThan(1.15 * withoutWaits);
    }

    @Test
    void largeTransactionsInBetweenDoNotKeepShortUselessWaitsEither() {
        hold = 0;
        response = 25 * MS;
        int withWaits = 0;

        for (int number = 1; number <= 500; number++) {
            bytes = number % 4 == 0 ? Spacing.SMALL_BYTES + 1 : 1_000;
            withWaits += transaction(1) > response + end ? 1 : 0;
        }

        assertThat(withWaits).isLessThan(75);
    }

    @ParameterizedTest(name = "each fourth transaction has {0} leaders, {1} bytes and responses of {2} ms")
    @CsvSource({"0, 0, 0", "3, 100000, 60", "3, 1000, 500"})
    void otherTransactionsInBetweenDoNotEndUsefulWaits(int leaders, int bytesOfOther, long millis) {
        List<Long> times = new ArrayList<>();

        for (int round = 0; round < 200; round++) {
            bytes = 1_000;
            response = 2 * MS;
            times.addAll(run(3, 3));
            bytes = bytesOfOther;
            response = millis * MS;
            run(1, leaders);
        }

        assertThat(mean(times)).isLessThan(20.0 * MS);
    }

    @Test
    void oneSlowLeaderAmongQuickOnesHardlyBecomesSlower() {
        hold = 0;
        responseOfFirstLeader = 50 * MS;

        assertThat(mean(run(500, 3))).isLessThan(1.05 * 51 * MS);
    }

    @Test
    void theWaitsBeginSoonAfterALongColdStart() {
        hold = 0;
        response = 30 * MS;
        run(1_000, 3);
        hold = Spacing.HOLD;
        response = 2 * MS;

        List<Long> times = run(100, 3);

        assertThat(mean(times.subList(SpacingPeriods.REST + 2, 100))).isLessThan(15.0 * MS);
    }

    @Test
    void theWaitsEndAfterTheHoldsHaveEnded() {
        run(2_000, 3);
        hold = 0;

        run(SpacingPeriods.LONGEST, 3);

        assertThat(run(100, 3)).containsOnly(response + end);
    }

    @Test
    void aFrozenLeaderDelaysTheOthersOnlyByAGap() {
        run(5, 3);
        responseOfFirstLeader = NEVER;

        run(1, 2);

        assertThat(waits.get(1) - waits.get(0)).isPositive().isLessThanOrEqualTo(Spacing.LONGEST_GAP);
    }

    @Test
    void noLeaderWaitsLongerThanABrokerHolds() {
        run(5, 3);
        response = NEVER;

        run(1, 100);

        assertThat(waits).last().isEqualTo(Spacing.LONGEST_WAIT);
    }

    @Test
    void aLeaderThatGetsNoRequestInItsTurnDelaysTheOthersOnlyByAGap() {
        run(5, 3);
        now += NEVER;

        assertThat(spacing.untilTurn("0", now)).isZero();

        assertThat(spacing.untilTurn("1", now)).isPositive();
        assertThat(spacing.untilTurn("1", now + Spacing.LONGEST_GAP)).isZero();
    }

    @Test
    void onlyTheFirstRequestToALeaderWaits() {
        run(5, 3);
        now += NEVER;
        assertThat(spacing.untilTurn("0", now)).isZero();
        spacing.sent("0", bytes, now);

        assertThat(spacing.untilTurn("1", now)).isPositive();
        assertThat(spacing.untilTurn("0", now)).isZero();
    }

    @Test
    void distantBrokersGetGapsButNoPause() {
        end = 21 * MS;
        response = 22 * MS;
        completion = 0;

        run(10, 3);

        assertThat(waits).containsExactly(0L, Spacing.LONGEST_GAP, 2 * Spacing.LONGEST_GAP);
        assertThat(spacing.untilWakeUp(now)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void thePauseOutlastsACoordinatorInAnotherZone() {
        end = 5 * MS;
        response = 10 * MS;
        completion = 13 * MS;

        assertThat(mean(run(300, 1))).isLessThan(31.0 * MS);
    }

    @ParameterizedTest(name = "a round trip of {0} ms, and {1} leaders")
    @CsvSource({"4, 2, 25", "8, 2, 31", "6, 3, 37", "10, 3, 41"})
    void thePauseStaysShortIfOnlyTheClientIsDistant(long roundTrip, int leaders, double meanMillis) {
        end = (roundTrip + 1) * MS;
        response = (roundTrip + 2) * MS;
        completion = Math.max(0, 4 - roundTrip) * MS;

        assertThat(mean(run(2_000, leaders))).isLessThan(meanMillis * MS);
    }

    @Test
    void thePauseFollowsTheCoordinator() {
        completion = 3 * MS;
        run(300, 1);
        assertThat(waits.get(0)).isBetween(2 * MS, 4 * MS + MS / 10);

        completion = 7 * MS;
        assertThat(mean(run(300, 1))).isLessThan(12.0 * MS);
    }

    @Test
    void onlyACoordinatorThatOutlastsThePauseIsWoken() {
        run(10, 3);
        assertThat(spacing.waits()).isTrue();
        assertThat(spacing.untilWakeUp(now)).isEqualTo(Long.MAX_VALUE);

        completion = 19 * MS;
        run(3, 3);

        long pause = spacing.untilTurn("0", now);
        for (int third = 1; third <= 2; third++) {
            assertThat(spacing.untilWakeUp(now)).isEqualTo(pause * third / 3);
            spacing.wokeUp();
        }
        assertThat(spacing.untilWakeUp(now)).isEqualTo(Long.MAX_VALUE);
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void theCoordinatorIsWokenOnceIfTheFirstRequestStaysUnanswered(boolean answered) {
        run(10, 3);
        now += NEVER;
        assertThat(spacing.untilTurn("0", now)).isZero();

        spacing.sent("0", bytes, now);

        assertThat(spacing.untilWakeUp(now)).isEqualTo(Spacing.HOLD / 2);
        if (answered) {
            spacing.answered("0", now + response);
        } else {
            spacing.wokeUp();
        }
        assertThat(spacing.untilWakeUp(now + Spacing.HOLD)).isEqualTo(Long.MAX_VALUE);
    }

    private static double mean(List<Long> times) {
        return times.stream().mapToLong(Long::longValue).average().orElseThrow();
    }

    /** {@return the duration of each transaction} */
    private List<Long> run(int transactions, int leaders) {
        return LongStream.range(0, transactions)
                .mapToObj(number -> transaction(leaders))
                .toList();
    }

    private long transaction(int leaders) {
        long start = now;
        waits.clear();
        List<String> waiting = new ArrayList<>(
                IntStream.range(0, leaders).mapToObj(String::valueOf).toList());
        Map<String, Long> responses = new HashMap<>();
        while (!waiting.isEmpty() || !responses.isEmpty()) {
            long step = Long.MAX_VALUE;
            for (String leader : List.copyOf(waiting)) {
                long wait = spacing.untilTurn(leader, now);
                if (wait == 0) {
                    waiting.remove(leader);
                    waits.add(now - start);
                    spacing.sent(leader, bytes, now);
                    responses.put(leader, responseTime(leader));
                } else {
                    step = Math.min(step, wait);
                }
            }
            for (long time : responses.values()) {
                step = Math.min(step, time - now);
            }
            now += step;
            for (String leader : List.copyOf(responses.keySet())) {
                if (responses.remove(leader, now)) {
                    spacing.answered(leader, now);
                }
            }
        }
        now += end;
        spacing.ended(end, now);
        coordinatorFreeAt = now + completion;
        return now - start;
    }

    /** The coordinator needs a millisecond to add the partitions of a leader, and refuses other leaders meanwhile. */
    private long responseTime(String leader) {
        long accepted = now;
        while (hold > 0 && accepted - coordinatorFreeAt < 0) {
            accepted += hold;
        }
        coordinatorFreeAt = accepted + MS;
        return accepted + Math.max(response, leader.equals("0") ? responseOfFirstLeader : 0);
    }
}
