package io.github.kafkatxn.cli;

import io.github.kafkatxn.deadletter.DeadLetters;
import io.github.kafkatxn.deadletter.DeadLetters.Handled;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.deadletter.LetterHint;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "replay",
        description = "Sends dead letters to the processor again, each exactly once.",
        footer = {
            "",
            "A replay into a topic that the group does not read would never be processed. So the tool refuses such"
                    + " a target; start the processor with that topic first. It also refuses an input topic as"
                    + " --replay-topic or --retry-topic, but that check can miss an empty topic.",
            "",
            "The tool records each replay and discard in the state topic. If that topic was deleted or damaged, or"
                    + " if you change it on purpose, see 'letters accept-lost-state --help'."
        })
final class ReplayCommand extends ChangeCommand {
    @Option(
            names = "--replay-topic",
            paramLabel = "TOPIC",
            order = 10,
            description = "Send the dead letters to the replay topic of the processor.")
    private @Nullable String replayTopic;

    @Option(
            names = "--retry-topic",
            paramLabel = "TOPIC",
            order = 11,
            description = "Without a replay topic: send them to the first retry topic of the processor.")
    private @Nullable String retryTopic;

    @Option(
            names = "--to-input-topics",
            order = 12,
            description = "Send them to their input topics instead. Every other group that reads these topics then"
                    + " processes them again.")
    private boolean toInputTopics;

    @Option(
            names = "--force",
            order = 32,
            description = "Replay although the brokers do not confirm that the group reads the target.")
    private boolean force;

    @Override
    void checkFlags() {
        super.checkFlags();
        require(
                toInputTopics == (target() == null),
                "Name the target either with --replay-topic or --retry-topic, or with --to-input-topics");
    }

    @Override
    DeadLetters letters(Brokers brokers) {
        DeadLetters.Builder builder = builder(brokers);
        if (replayTopic != null) {
            builder.replayTopic(replayTopic);
        }
        if (retryTopic != null) {
            builder.retryTopic(retryTopic);
        }
        if (toInputTopics) {
            // The headers of a letter alone must not choose a topic.
            String named = selection.inputTopic;
            builder.inputTopics(
                    named != null ? Set.of(named) : brokers.topicsOf(group).all());
        }
        return builder.build();
    }

    @Override
    Handled change(DeadLetters letters, LetterFilter filter) {
        return toInputTopics ? letters.replayToInputTopics(filter) : letters.replay(filter);
    }

    @Override
    String describe(long count, boolean done) {
        return (done ? "Replayed " : "replay ") + Formats.count(count, "dead letter") + " to "
                + (toInputTopics ? "the input topics" : target());
    }

    @Override
    boolean needsPlan() {
        return !force;
    }

    @Override
    void checkPlan(Handled plan) {
        for (LetterHint hint : plan.hints()) {
            if (hint.kind() == LetterHint.Kind.UNCONFIRMED_TARGET && !force) {
                throw new Failure(Exit.REFUSED, hint.message() + ". Nothing was replayed; --force replays anyway");
            }
        }
    }

    private @Nullable String target() {
        return replayTopic != null ? replayTopic : retryTopic;
    }
}
