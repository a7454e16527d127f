package io.github.kafkatxn.cli;

import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.DeadLetters.Handled;
import io.github.kafkatxn.deadletter.LetterFilter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A replay or a discard. It is a dry run unless {@code --execute} is given. */
abstract class ChangeCommand extends LetterCommand {
    @Mixin
    Selection selection = new Selection();

    @Option(
            names = "--all",
            order = 19,
            description = "All dead letters of the group. Required if no other flag selects any.")
    private boolean all;

    @Option(names = "--execute", order = 30, description = "Make the change. Without it, the command only counts.")
    private boolean execute;

    @Option(names = "--dry-run", order = 31, description = "Only count. This is the default.")
    private boolean dryRun;

    abstract DeadLetters letters(Brokers brokers);

    abstract Handled change(DeadLetters letters, LetterFilter filter);

    /** {@return "Discarded 2 letters" if the change is done, otherwise "discard 2 letters"} */
    abstract String describe(long count, boolean done);

    /** {@return whether {@link #checkPlan} needs a dry run before the change} */
    boolean needsPlan() {
        return false;
    }

    /** Throws a {@link Failure} if the result of the dry run forbids the change. */
    void checkPlan(Handled plan) {}

    @Override
    void checkFlags() {
        selection.check();
        selection.requireClearTimes();
        require(!(execute && dryRun), "Give either --execute or --dry-run");
        require(
                all == selection.isEmpty(),
                "Select the dead letters either with --all, or with --id, --input-topic, --exception, --since, --before or --key");
    }

    @Override
    final int run(Brokers brokers, Terminal terminal) {
        DeadLetters letters = letters(brokers);
        selection.explainTimes(terminal);
        selection.resolveException(letters.dryRun(), terminal);
        if (!execute || needsPlan()) {
            Handled plan = change(letters.dryRun(), selection.filter(terminal));
            checkPlan(plan);
            if (!execute) {
                return print(terminal, plan);
            }
        }
        try (StopSignal signal = new StopSignal()) {
            // The process ends when the signal is closed, so the report must come first.
            try {
                return print(terminal, change(letters, selection.filter(terminal, signal::check)));
            } catch (RuntimeException e) {
                return KafkaTxnCommand.report(terminal, Failure.of(e));
            }
        }
    }

    private int print(Terminal terminal, Handled handled) {
        if (json) {
            Json result = new Json().put("count", handled.count()).put("dryRun", !execute);
            LetterJson.withFindings(result, handled.problems(), handled.hints()).print(terminal);
        } else if (execute) {
            terminal.line(describe(handled.count(), true) + ".");
        } else {
            terminal.line("Dry run: --execute would " + describe(handled.count(), false) + ".");
        }
        terminal.flush();
        return finish(terminal, handled.problems(), handled.hints());
    }
}
