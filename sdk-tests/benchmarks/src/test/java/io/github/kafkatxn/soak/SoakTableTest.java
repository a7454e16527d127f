package io.github.kafkatxn.soak;

import static io.github.kafkatxn.soak.SoakProgram.LOOP;
import static io.github.kafkatxn.soak.SoakProgram.PLAIN;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("exhaustive") // Only that level builds this module.
class SoakTableTest {
    private final Map<ProgramCopy, OutputCheck> checks = new LinkedHashMap<>();

    /** The number of the event, and of its only order. */
    private int event;

    SoakTableTest() {
        SoakOptions.parse("programs=loop:2,plain:4").copies().forEach(copy -> checks.put(copy, new OutputCheck(copy)));
    }

    @Test
    void aHarmedControlAloneIsNoFailure() {
        doubles(PLAIN, 0);
        assertThat(isWorse(SoakSetup.ONE)).isFalse();

        doubles(PLAIN, 0);
        assertThat(isWorse(SoakSetup.THREE)).isFalse();
    }

    @Test
    void theSharesOfTheCopiesAreCompared() {
        doubles(LOOP, 0);
        doubles(PLAIN, 0);
        assertThat(isWorse(SoakSetup.ONE)).isTrue();

        doubles(LOOP, 0);
        doubles(PLAIN, 0, 1);
        assertThat(isWorse(SoakSetup.ONE)).isFalse();
    }

    @Test
    void aControlExcusesOnlyTheSameKindOfHarm() {
        check(LOOP, 0).stopped("fenced");
        doubles(PLAIN, 0, 1, 2, 3);

        assertThat(isWorse(SoakSetup.ONE)).isTrue();
    }

    @Test
    void aControlExcusesOnlyCopiesWithItsReplicas() {
        doubles(LOOP, 1);
        doubles(PLAIN, 0, 2, 3);
        assertThat(isWorse(SoakSetup.MIXED)).isTrue();

        doubles(LOOP, 1);
        doubles(PLAIN, 1);
        assertThat(isWorse(SoakSetup.MIXED)).isFalse();
    }

    @Test
    void withThreeReplicasAControlExcusesNothing() {
        doubles(LOOP, 0);
        doubles(PLAIN, 0, 1, 2, 3);
        assertThat(isWorse(SoakSetup.THREE)).isTrue();

        doubles(LOOP, 0);
        doubles(PLAIN, 0, 1, 2, 3);
        assertThat(isWorse(SoakSetup.OFFSETS)).isFalse();
    }

    @Test
    void theTableCountsCopies() {
        doubles(LOOP, 0);
        check(LOOP, 1).read(new OrderHalf(0, true), 1, 41_600);
        check(PLAIN, 0).stopped("fenced");

        assertThat(endEvent(SoakSetup.ONE).markdown().lines().skip(2))
                .containsExactly(
                        "| loop | 1, 1 | 2 | 0 | 1 | 0 | 0 | 0 | 42 s | 20 | 20 | 1 | WORSE: doubled |",
                        "| plain | 1, 1 | 4 | 0 | 0 | 0 | 0 | 1 | 0 s | 20 | - | 1 | control |");
    }

    @Test
    void aControlsHarmExcusesNoneInAnotherEvent() {
        doubles(PLAIN, 0, 1, 2, 3);
        assertThat(endEvent(SoakSetup.ONE).worsePrograms()).isEmpty();

        doubles(LOOP, 0);
        assertThat(endEvent(SoakSetup.ONE).worsePrograms()).containsExactly("loop (replicas 1, 1) is WORSE: doubled");
        assertThat(endEvent(SoakSetup.ONE).worsePrograms()).isEmpty();
    }

    private void doubles(SoakProgram program, int... numbers) {
        for (int number : numbers) {
            OutputCheckTest.read(check(program, number), event, event + 1, _ -> true);
            OutputCheckTest.read(check(program, number), event, event + 1, _ -> true);
        }
    }

    private OutputCheck check(SoakProgram program, int number) {
        return checks.get(new ProgramCopy(program, number));
    }

    private boolean isWorse(SoakSetup setup) {
        return !endEvent(setup).worsePrograms().isEmpty();
    }

    private SoakTable endEvent(SoakSetup setup) {
        event++;
        return new SoakTable(
                setup,
                checks.values().stream()
                        .map(check -> check.endEvent(20, 20, OptionalInt.of(1)))
                        .toList());
    }
}
