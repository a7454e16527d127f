package io.github.kafkatxn.processor.internal.ledger.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.processor.internal.ledger.core.OffsetRanges.Range;
import io.github.kafkatxn.processor.internal.ledger.core.ResetDetector.Verdict;
import java.time.Duration;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** The bounds and rare answers that {@link LedgerSimulationTest} does not check. */
class LedgerViewTest {

    @Test
    void memoryAndTheUntrimmedPartDoNotGrowWithTheAgeOfTheGroup() {
        LedgerView view = new LedgerView(0);
        for (int record = 0; record < 100_000; record++) {
            if (record % 100 == 0) {
                view.raiseFloor(record);
            }
            Claim claim = view.claim(new Uuid(1, record), OffsetRanges.of(record));
            view.read(record, claim);

            assertThat(view.check(claim, record)).isEqualTo(ClaimCheck.CLEAR);
            assertThat(view.size()).isLessThanOrEqualTo(100);
            assertThat(view.position() - view.cut()).isLessThanOrEqualTo(100);
        }
    }

    @Test
    void theAbortedClaimsOfARecordThatKeepsFailingAreTrimmed() {
        LedgerView view = new LedgerView(0);
        for (int attempt = 0; attempt < 50; attempt++) {
            view.read(attempt, view.claim(new Uuid(1, attempt), OffsetRanges.of(7)));
            assertThat(view.standing(7)).isEqualTo(new Standing.Contested(attempt));
            view.lookedUp(attempt, attempt + 1, Set.of());
        }

        assertThat(view.standing(7)).isEqualTo(new Standing.Free());
        assertThat(view.size()).isZero();
        assertThat(view.cut()).isEqualTo(49);
    }

    /** A topic that was created again has other claims at the same offsets. */
    @Test
    void anotherClaimAtTheOffsetOfTheOwnOneAllowsNoCommit() {
        LedgerView view = new LedgerView(0);
        view.read(0, Claim.withoutView(new Uuid(1, 1), OffsetRanges.of(1)));

        assertThat(view.check(view.claim(new Uuid(1, 2), OffsetRanges.of(2)), 0))
                .isEqualTo(ClaimCheck.UNCERTAIN);
    }

    @Test
    void rangesContainExactlyTheirOffsets() {
        OffsetRanges offsets = OffsetRanges.of(9, 3, 4, 7);

        assertThat(offsets.ranges()).containsExactly(new Range(3, 4), new Range(7, 7), new Range(9, 9));
        assertThat(offsets.overlaps(OffsetRanges.of(2, 5, 6, 8, 10))).isFalse();
        assertThat(offsets.overlaps(OffsetRanges.of(6, 7, 8))).isTrue();
        assertThatThrownBy(() -> OffsetRanges.of(3, 4, 3)).hasMessage("the offset 3 occurs twice");
    }

    @Test
    void onlyAStartOffsetThatStaysBelowTheFloorIsAReset() {
        ResetDetector detector = new ResetDetector();

        assertThat(detector.reported(4, 5, seconds(0))).isEqualTo(Verdict.ASK_AGAIN);
        assertThat(detector.reported(5, 5, seconds(20))).isEqualTo(Verdict.FINISHED);
        assertThat(detector.reported(4, 5, seconds(40))).isEqualTo(Verdict.ASK_AGAIN);
        assertThat(detector.reported(4, 5, seconds(100))).as("after a silence").isEqualTo(Verdict.ASK_AGAIN);
        assertThat(detector.reported(-1, 5, seconds(129))).isEqualTo(Verdict.ASK_AGAIN);
        assertThat(detector.reported(4, 5, seconds(130))).isEqualTo(Verdict.RESET);
    }

    private static long seconds(int seconds) {
        return Duration.ofSeconds(seconds).toNanos();
    }
}
