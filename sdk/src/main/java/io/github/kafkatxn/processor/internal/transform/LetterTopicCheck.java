package io.github.kafkatxn.processor.internal.transform;

import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.internal.topic.LibraryTopic;
import io.github.kafkatxn.internal.topic.TopicFacts;
import io.github.kafkatxn.internal.topic.TopicRole;
import io.github.kafkatxn.processor.internal.core.failure.NoAnswerException;
import io.github.kafkatxn.result.PreflightProblem;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * Checks the dead-letter topic of a loop, as the start of a processor does. A topic whose settings the loop may not
 * read passes. Not thread-safe.
 */
final class LetterTopicCheck {
    private final ClusterAdmin admin;
    private final Supplier<Deadline> deadline;

    /** Null once the topic has passed, and without a dead-letter topic. */
    private @Nullable String unchecked;

    /** @param admin the client of the loop, whose waits a wakeup ends */
    LetterTopicCheck(ClusterAdmin admin, Supplier<Deadline> deadline, @Nullable String topic) {
        this.admin = admin;
        this.deadline = deadline;
        this.unchecked = topic;
    }

    /**
     * {@return why the topic must not get a letter} Asks the brokers until the topic has passed once.
     *
     * @throws NoAnswerException if the topic is missing, or no broker describes it
     */
    Optional<String> refusal() {
        String name = unchecked;
        if (name == null) {
            return Optional.empty();
        }
        TopicFacts facts;
        try {
            facts = TopicFacts.fetch(admin, List.of(name), deadline.get())
                    .of(name)
                    .get();
        } catch (KafkaException e) {
            throw new NoAnswerException(name, e);
        }
        Optional<String> refusal = LibraryTopic.of(TopicRole.DEAD_LETTER, name, List.of()).errors(facts).stream()
                .map(PreflightProblem::message)
                .findFirst();
        unchecked = refusal.isPresent() ? name : null;
        return refusal;
    }
}
