package io.github.kafkatxn.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The verdicts for outcomes that a real run reaches only after its time limits. */
class SearchTest {
    private static final Outcome CLEAN = outcome(Outcome.End.FINISHED, true, "x", "y");

    @Test
    void aMissingOutputIsLostOnlyIfAllInputsAreCommitted() throws InterruptedException {
        assertThat(withZombie(outcome(Outcome.End.FINISHED, true, "x")).toString())
                .startsWith("NOT_EXACTLY_ONCE")
                .contains("Lost: y", "-Dcheck.only=ZOMBIE:stage1:END_TXN:1");
        assertThat(withZombie(outcome(Outcome.End.UNFINISHED, true, "x")).kind())
                .isEqualTo(Verdict.Kind.UNDECIDED);
    }

    @Test
    void aDuplicateCountsEvenInAnUnfinishedRun() throws InterruptedException {
        assertThat(withZombie(outcome(Outcome.End.UNFINISHED, true, "x", "x")).toString())
                .startsWith("NOT_EXACTLY_ONCE")
                .contains("Extra: x")
                .doesNotContain("Lost");
    }

    @Test
    void aFaultThatNeverHappenedIsCountedAndNotBlamed() throws InterruptedException {
        assertThat(withZombie(outcome(Outcome.End.FINISHED, false, "x", "y")).toString())
                .startsWith("PASSED")
                .contains("Never happened: 1 [ZOMBIE:stage1:END_TXN:1]");
        assertThat(withZombie(outcome(Outcome.End.FINISHED, false, "x")).kind()).isEqualTo(Verdict.Kind.UNDECIDED);
    }

    @Test
    void anApplicationThatStallsUntilARestartDoesNotPass() throws InterruptedException {
        assertThat(withZombie(outcome(Outcome.End.FINISHED_AFTER_RESTART, true, "x", "y"))
                        .toString())
                .startsWith("UNDECIDED")
                .contains("until a restart");
    }

    @Test
    void aCheckWithoutFaultsOrOutputsDoesNotPass() throws InterruptedException {
        assertThat(verdict("misspelt", scenario -> CLEAN).kind()).isEqualTo(Verdict.Kind.UNDECIDED);
        assertThat(verdict(".*", scenario -> outcome(Outcome.End.FINISHED, true))
                        .kind())
                .isEqualTo(Verdict.Kind.UNDECIDED);
    }

    @Test
    void aVerdictShowsTheCleanOutputs() throws InterruptedException {
        assertThat(withZombie(CLEAN).toString()).startsWith("PASSED").endsWith("Outputs without a fault: 2\n  x\n  y");
    }

    @Test
    void theCleanRunMustHaveEachExpectedOutputAsOftenAsStated() throws InterruptedException {
        assertThat(verdict(".*", scenario -> CLEAN, "y", "x").kind()).isEqualTo(Verdict.Kind.PASSED);
        assertThat(verdict(".*", scenario -> CLEAN, "x", "x").toString())
                .startsWith("NOT_EXACTLY_ONCE")
                .contains("Lost: x", "Extra: y");
    }

    @Test
    void outputsThatDependOnThePollsAreNotBlamed() throws InterruptedException {
        Function<Scenario, Outcome> play =
                scenario -> scenario.equals(Scenario.CLEAN) ? CLEAN : outcome(Outcome.End.FINISHED, true, "z");

        assertThat(List.of(verdict(".*", play), verdict(".*", play, "z")))
                .allSatisfy(verdict -> assertThat(verdict.toString())
                        .startsWith("UNDECIDED")
                        .contains("Only with one input in each poll: z"));
    }

    private static Verdict withZombie(Outcome outcome) throws InterruptedException {
        return verdict(".*", scenario -> scenario.kind() == Scenario.Kind.ZOMBIE ? outcome : CLEAN);
    }

    private static Verdict verdict(String only, Function<Scenario, Outcome> play, String... expected)
            throws InterruptedException {
        return new Search(
                        play.andThen(CompletableFuture::completedFuture),
                        List.of(expected),
                        Pattern.compile(only),
                        line -> {})
                .verdict();
    }

    private static Outcome outcome(Outcome.End end, boolean faultHappened, String... outputs) {
        return new Outcome(
                List.of(outputs), end, faultHappened, List.of(new Scenario.Request(1, ApiKey.END_TXN, 1)), "");
    }
}
