package io.github.kafkatxn.processor.internal.core;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * An output topic does not exist. The record waits at most one minute for it, then the processor stops. If its input
 * topic was deleted too, the record becomes a dead letter instead.
 *
 * <p>Such a record comes from a retry topic or the replay topic. The processor continues after its dead letter. An
 * operator can discard that letter, or create the output topic and replay it.
 */
public final class MissingTopicException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * How long the processor waits at most for a missing topic. It does not stop at once, because the topic may be
     * created a little after the processor has started.
     */
    private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);

    final String topic;
    final boolean lacksInput;

    public MissingTopicException(String topic, @Nullable Throwable cause) {
        this(topic, "The output topic " + topic + " does not exist. Create it, or correct the name", cause);
    }

    private MissingTopicException(String topic, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.topic = topic;
        this.lacksInput = false;
    }

    /**
     * {@return the same failure for a dead-letter topic} The message names the retention, because a running loop
     * accepts a new topic with the brokers' default.
     */
    public MissingTopicException ofDeadLetters() {
        return new MissingTopicException(
                topic,
                "The dead-letter topic " + topic + " does not exist. Create it with retention.ms=-1, or correct"
                        + " the name. If the dead letters must expire, replace -1 with a time of your choice",
                getCause());
    }

    /**
     * Creates the exception for a record from a retry topic or the replay topic, if both its output topic and its
     * original input topic are deleted.
     */
    public MissingTopicException(MissingTopicException output, String inputTopic) {
        super(
                "Neither the output topic " + output.topic + " nor the input topic " + inputTopic
                        + " of this record exists. To process it, create the output topic again",
                output.getCause());
        this.topic = output.topic;
        this.lacksInput = true;
    }

    /** {@return whether the processor has waited long enough for a topic} */
    public static boolean isTooLate(Duration waited, Duration giveUpAfter) {
        return waited.compareTo(LONGEST_WAIT) > 0 || waited.compareTo(giveUpAfter) > 0;
    }
}
