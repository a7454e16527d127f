package io.github.kafkatxn.processor.internal.transform;

import io.github.kafkatxn.internal.topic.LibraryTopic;
import io.github.kafkatxn.internal.topic.TopicFacts;
import io.github.kafkatxn.internal.topic.TopicRole;
import io.github.kafkatxn.processor.internal.cluster.AdminQueries;
import io.github.kafkatxn.processor.internal.core.failure.NoAnswerException;
import io.github.kafkatxn.result.PreflightProblem;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * Checks the dead-letter topic of a loop, as the start of a processor does. A topic whose settings the loop may not
 * read passes. Not thread-safe.
 */
final class LetterTopicCheck {
    private final AdminQueries cluster;

    /** Null once the topic has passed, and without a dead-letter topic. */
    private @Nullable String unchecked;

    LetterTopicCheck(AdminQueries cluster, @Nullable String topic) {
        this.cluster = cluster;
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
            facts = TopicFacts.fetch(cluster.admin(), List.of(name), cluster.deadline())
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
