package io.github.kafkatxn.soak;

import static io.github.kafkatxn.soak.OutputCheck.Harm.DOUBLED;
import static io.github.kafkatxn.soak.OutputCheck.Harm.STALLED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.soak.OutputCheck.Harm;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("exhaustive") // Only that level builds this module.
class VerdictTest {
    private static final ProgramCopy ANY = new ProgramCopy(SoakProgram.LOOP, 0);

    @Test
    void aSixthOfTheControlsOrdersIsWorse() {
        assertThat(reasons(List.of(orders(8)), List.of(orders(48)))).containsExactly("too few orders");
        assertThat(reasons(List.of(orders(3)), List.of(orders(18)))).containsExactly("too few orders");
    }

    @Test
    void fourFifthsOfTheControlsOrdersAreEnough() {
        assertThat(reasons(List.of(orders(480)), List.of(orders(600)))).isEmpty();
        assertThat(reasons(List.of(orders(479)), List.of(orders(600)))).containsExactly("too few orders");
    }

    @Test
    void twoOrdersOfEachAccountDecideNothing() {
        assertThat(reasons(List.of(orders(8)), List.of(orders(20)))).isEmpty();
        assertThat(reasons(List.of(orders(7)), List.of(orders(20)))).containsExactly("too few orders");
    }

    @Test
    void theOrdersOfAverageCopiesAreCompared() {
        List<CopyResult> control = List.of(orders(100), orders(100), orders(100));

        assertThat(reasons(List.of(orders(70), orders(100)), control)).isEmpty();
        assertThat(reasons(List.of(orders(50), orders(100)), control)).containsExactly("too few orders");
    }

    @Test
    void aStallThatTheControlExcusesIsNoLackOfOrders() {
        assertThat(reasons(List.of(harmed(STALLED), orders(100)), List.of(harmed(STALLED), orders(100))))
                .isEmpty();
        assertThat(reasons(List.of(harmed()), List.of(orders(100)))).isEmpty();
    }

    @Test
    void aStalledControlDoesNotLowerTheExpectedOrders() {
        assertThat(reasons(List.of(orders(60)), List.of(harmed(STALLED), orders(100))))
                .containsExactly("too few orders");
        assertThat(reasons(List.of(orders(60)), List.of(harmed(STALLED)))).isEmpty();
    }

    @Test
    void anInstanceWithoutAnInputIsWorseEvenIfTheControlHasOneToo() {
        assertThat(reasons(List.of(leastInputs(1), leastInputs(0)), List.of(leastInputs(0))))
                .containsExactly("an instance without an input");
        assertThat(reasons(List.of(leastInputs(1)), List.of(leastInputs(3)))).isEmpty();
    }

    @Test
    void aHarmIsNamed() {
        assertThat(reasons(List.of(harmed(DOUBLED, STALLED)), List.of(harmed(STALLED))))
                .containsExactly("doubled");
    }

    private static List<String> reasons(List<CopyResult> own, List<CopyResult> control) {
        return new Verdict(SoakSetup.ONE, own, control).reasons();
    }

    private static CopyResult orders(int count) {
        return new CopyResult(ANY, Set.of(), OptionalInt.of(count), OptionalInt.empty(), 0);
    }

    private static CopyResult leastInputs(int count) {
        return new CopyResult(ANY, Set.of(), OptionalInt.of(100), OptionalInt.of(count), 0);
    }

    /** A copy that does not work, since this event or an earlier one. */
    private static CopyResult harmed(Harm... newHarms) {
        return new CopyResult(ANY, Set.of(newHarms), OptionalInt.empty(), OptionalInt.empty(), 0);
    }
}
