package io.github.kafkatxn.cli;

import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.DeadLetters.Handled;
import io.github.kafkatxn.deadletter.LetterFilter;
import picocli.CommandLine.Command;

@Command(name = "discard", description = "Records that dead letters are never replayed. This cannot be undone.")
final class DiscardCommand extends ChangeCommand {
    @Override
    DeadLetters letters(Brokers brokers) {
        return builder(brokers).build();
    }

    @Override
    Handled change(DeadLetters letters, LetterFilter filter) {
        return letters.discard(filter);
    }

    @Override
    String describe(long count, boolean done) {
        return (done ? "Discarded " : "discard ") + Formats.count(count, "dead letter");
    }
}
