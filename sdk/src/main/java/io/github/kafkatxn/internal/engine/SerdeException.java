package io.github.kafkatxn.internal.engine;

import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/** The serdes of a topic cannot be used, whatever the record contains. */
public final class SerdeException extends KafkaException {
    private static final long serialVersionUID = 1L;

    private SerdeException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /** {@return the exception for serdes that fail with the Kafka properties of {@code owner}} */
    public static SerdeException of(String topic, String owner, Throwable cause) {
        return new SerdeException(
                "The serdes of the topic " + topic + " cannot be created or configured (" + cause
                        + "). Correct the serdes, or the Kafka properties of " + owner,
                cause);
    }

    /** {@return the exception for an output whose topic is a pattern} */
    public static SerdeException ofPattern(String pattern) {
        return new SerdeException(
                "Cannot send a record to the topic pattern " + pattern + ". Name the topic with Topic.of", null);
    }
}
