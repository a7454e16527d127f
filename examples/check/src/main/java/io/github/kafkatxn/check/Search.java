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
    private final List<String> expected;
    private final Pattern only;
    private final Consumer<String> progress;
    private final List<String> missed = new ArrayList<>();
    private List<String> cleanOutputs = List.of();
    private int faults;

    Search(Function<Scenario, Future<Outcome>> play, List<String> expected, Pattern only, Consumer<String> progress) {
        this.play = play;
        this.expected = expected;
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
        return new Verdict(kind, explanation, faults, List.copyOf(missed), cleanOutputs);
    }

    private Optional<String> counterexample() throws InterruptedException, UndecidedException {
        progress.accept("Two runs without a fault");
        Future<Outcome> second = play.apply(Scenario.CLEAN);
        Outcome clean = await(Scenario.CLEAN, play.apply(Scenario.CLEAN));
        cleanOutputs = clean.outputs();
        Outcome again = await(Scenario.CLEAN, second);
        Set<Scenario.Request> requests = new LinkedHashSet<>();
        for (Outcome outcome : List.of(clean, again)) {
            if (outcome.end() == Outcome.End.OUTPUTS_WITHOUT_OFFSETS) {
                cleanOutputs = outcome.outputs();
                return Optional.of("A restart commits more outputs, but no further offsets. This needs no fault."
                        + outcome.story());
            }
            requireFinished(Scenario.CLEAN, outcome);
            requests.addAll(outcome.requests());
        }
        if (!cleanOutputs.equals(again.outputs())) {
            throw new UndecidedException(
                    "Two runs without a fault differ. Leave out times and random ids with compareValuesBy."
                            + " Outputs must not depend on the size of a poll either."
                            + list("Only in the first", without(cleanOutputs, again.outputs()))
                            + list("Only in the second", without(again.outputs(), cleanOutputs)));
        }
        if (cleanOutputs.isEmpty()) {
            throw new UndecidedException("A run without a fault has no outputs. Check the names of the output topics.");
        }
        String unexpected =
                list("Lost", without(expected, cleanOutputs)) + list("Extra", without(cleanOutputs, expected));
        if (!expected.isEmpty() && !unexpected.isEmpty()) {
            requireSameOutputsWithSmallPolls();
            return Optional.of("A run without a fault does not commit the expected outputs." + unexpected);
        }
        return tryFaults(Scenario.all(requests).stream()
                .filter(scenario -> only.matcher(scenario.name()).matches())
                .toList());
    }

    private Optional<String> tryFaults(List<Scenario> scenarios) throws InterruptedException, UndecidedException {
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
            List<String> extra = without(outcome.outputs(), cleanOutputs);
            if (extra.isEmpty()) {
                requireFinished(scenario, outcome);
            }
            String differences =
                    list(outcome.isFinished() ? "Lost" : "Not yet written", without(cleanOutputs, outcome.outputs()))
                            + list("Extra", extra);
            if (!differences.isEmpty()) {
                if (!outcome.faultHappened()) {
                    throw new UndecidedException("The run " + scenario.name()
                            + " differs, although its fault never happened." + outcome.story() + differences);
                }
                runs.forEach(run -> run.cancel(false)); // Otherwise the next run would wait for all of them.
                requireSameOutputsWithSmallPolls();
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

    /** A fault changes the sizes of polls. If that alone changes the outputs, a difference proves nothing. */
    private void requireSameOutputsWithSmallPolls() throws InterruptedException, UndecidedException {
        progress.accept("A run without a fault, with one input in each poll");
        Outcome small = await(Scenario.SMALL_POLLS, play.apply(Scenario.SMALL_POLLS));
        requireFinished(Scenario.SMALL_POLLS, small);
        if (!small.outputs().equals(cleanOutputs)) {
            throw new UndecidedException("The outputs depend on the size of a poll, or on the order between partitions."
                    + list("Only with larger polls", without(cleanOutputs, small.outputs()))
                    + list("Only with one input in each poll", without(small.outputs(), cleanOutputs)));
        }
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

    /** {@return the outputs that the first list has more often than the second} */
    private static List<String> without(List<String> outputs, List<String> others) {
        List<String> rest = new ArrayList<>(outputs);
        others.forEach(rest::remove);
        return rest;
    }

    private static String list(String label, List<String> outputs) {
        return outputs.stream().map(output -> "\n" + label + ": " + output).collect(Collectors.joining());
    }
}
