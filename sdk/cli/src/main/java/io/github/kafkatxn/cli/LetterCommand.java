package io.github.kafkatxn.cli;

import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.LetterHint;
import io.github.kafkatxn.deadletter.LetterProblems;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A command about the dead letters of a group. */
@SuppressWarnings("NullAway.Init") // picocli sets the required flag.
abstract class LetterCommand extends GroupCommand {
    @Option(
            names = "--dead-letter-topic",
            required = true,
            paramLabel = "TOPIC",
            order = 2,
            description = "The dead-letter topic of the processor. Required.")
    String deadLetterTopic;

    @Option(
            names = "--state-topic",
            paramLabel = "TOPIC",
            order = 80,
            description = "The topic that records replays and discards, if the application has named one. Default: the"
                    + " dead-letter topic, followed by -state.")
    private @Nullable String stateTopic;

    @Option(
            names = "--former-group",
            paramLabel = "ID",
            order = 81,
            description = "An id that the group has had before; its dead letters count too. Repeatable.")
    private List<String> formerGroups = new ArrayList<>();

    DeadLetters.Builder builder(Brokers brokers) {
        DeadLetters.Builder builder =
                brokers.deadLetters(group, deadLetterTopic).formerGroups(Set.copyOf(formerGroups)::contains);
        return stateTopic == null ? builder : builder.stateTopic(stateTopic);
    }

    /** Prints the hints and the problems to standard error, and returns the exit code. */
    static int finish(Terminal terminal, LetterProblems problems, List<LetterHint> hints) {
        hints.forEach(hint -> terminal.note("hint: " + hint.message()));
        for (LetterProblems.Problem problem : problems.first()) {
            terminal.note("problem: " + problem.topic() + "-" + problem.partition() + "@" + problem.offset()
                    + (problem.id() == null ? "" : " (id " + problem.id() + ")") + ": " + problem.reason());
        }
        if (problems.count() > problems.first().size()) {
            terminal.note("problem: and " + (problems.count() - problems.first().size()) + " more");
        }
        return problems.count() == 0 ? Exit.OK : Exit.INCOMPLETE;
    }
}
