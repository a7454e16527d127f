package io.github.kafkatxn.check;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Chooses the scenarios, and compares their outcomes with that of a clean run. */
final class Search {
    private final Function<Scenario, Future<Outcome>> play;
    private final Pattern only;
    private final Consumer<String> progress;
    private final List<String> missed = new ArrayList<>();
    private int faults;

    Search(Function<Scenario, Future<Outcome>> play, Pattern only, Consumer<String> progress) {
        this.play = play;
        this.only = only;
        this.progress = progress;
    }

    Verdict verdict() throws InterruptedException {
        try {
            return counterexample()
                    .map(story -> result(Verdict.Kind.NOT_EXACTLY_ONCE, story))
                    .orElseGet(() -> result(Verdict.Kind.PASSED, "All runs have committed the same outputs."));
        } catch (UndecidedException e) {
            return result(Verdict.Kind.UNDECIDED, String.valueOf(e.getMessage()));
        }
    }

    private Verdict result(Verdict.Kind kind, String explanation) {
        return new Verdict(kind, explanation, faults, List.copyOf(missed));
    }

    private Optional<String> counterexample() throws InterruptedException, UndecidedException {
        progress.accept("Two runs without a fault");
        Future<Outcome> second = play.apply(Scenario.CLEAN);
        Outcome clean = await(Scenario.CLEAN, play.apply(Scenario.CLEAN));
        Outcome again = await(Scenario.CLEAN, second);
        Set<Scenario.Request> requests = new LinkedHashSet<>();
        for (Outcome outcome : List.of(clean, again)) {
            if (outcome.end() == Outcome.End.OUTPUTS_WITHOUT_OFFSETS) {
                return Optional.of("A restart commits more outputs, but no further offsets. This needs no fault."
                        + outcome.story() + list("Output", outcome.outputs()));
            }
            requireFinished(Scenario.CLEAN, outcome);
            requests.addAll(outcome.requests());
        }
        if (!clean.outputs().equals(again.outputs())) {
            throw new UndecidedException(
                    "Two runs without a fault differ. Leave out times and random ids with compareValuesBy."
                            + list("Only in the first", clean.without(again))
                            + list("Only in the second", again.without(clean)));
        }
        if (clean.outputs().isEmpty()) {
            throw new UndecidedException("A run without a fault has no outputs. Check the names of the output topics.");
        }
        return tryFaults(
                clean,
                Scenario.all(requests).stream()
                        .filter(scenario -> only.matcher(scenario.name()).matches())
                        .toList());
    }

    private Optional<String> tryFaults(Outcome clean, List<Scenario> scenarios)
            throws InterruptedException, UndecidedException {
        String stall = null;
        List<Future<Outcome>> runs = scenarios.stream().map(play).toList();
        for (Scenario scenario : scenarios) {
            Outcome outcome = await(scenario, runs.get(faults++));
            progress.accept(faults + "/" + scenarios.size() + " " + scenario.name());
            if (!outcome.faultHappened()) {
                missed.add(scenario.name());
            }
            if (stall == null && outcome.end() == Outcome.End.FINISHED_AFTER_RESTART) {
                stall = "In the run " + scenario.name()
                        + ", inputs wait until a restart. If the application has skipped them, a later input in their partition would lose them."
                        + outcome.story();
            }
            List<String> extra = outcome.without(clean);
            if (extra.isEmpty()) {
                requireFinished(scenario, outcome);
            }
            String differences = list(outcome.isFinished() ? "Lost" : "Not yet written", clean.without(outcome))
                    + list("Extra", extra);
            if (!differences.isEmpty()) {
                if (!outcome.faultHappened()) {
                    throw new UndecidedException("The run " + scenario.name()
                            + " differs, although its fault never happened." + outcome.story() + differences);
                }
                return Optional.of("A fault changes the committed outputs." + outcome.story() + differences
                        + "\nRepeat it with -Dcheck.only=" + scenario.name());
            }
        }
        if (stall != null) {
            throw new UndecidedException(stall);
        }
        if (missed.size() == faults) {
            throw new UndecidedException("No fault that matches " + only + " has happened.");
        }
        return Optional.empty();
    }

    private static void requireFinished(Scenario scenario, Outcome outcome) throws UndecidedException {
        if (!outcome.isFinished()) {
            throw new UndecidedException("In the run " + scenario.name()
                    + ", the application does not commit all inputs." + outcome.story());
        }
    }

    private static Outcome await(Scenario scenario, Future<Outcome> run)
            throws InterruptedException, UndecidedException {
        try {
            return run.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof UndecidedException undecided) {
                throw new UndecidedException(
                        "The run " + scenario.name() + " has no result. " + undecided.getMessage());
            }
            throw new IllegalStateException("The run " + scenario.name() + " has failed", e);
        }
    }

    private static String list(String label, List<String> outputs) {
        return outputs.stream().map(output -> "\n" + label + ": " + output).collect(Collectors.joining());
    }
}
