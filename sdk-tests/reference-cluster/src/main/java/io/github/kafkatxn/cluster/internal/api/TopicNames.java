package io.github.kafkatxn.cluster.internal.api;

import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;

/** Chooses the error for topics that do not exist. */
final class TopicNames {
    private TopicNames() {}

    /** {@return UNKNOWN_TOPIC_OR_PARTITION, or INVALID_TOPIC_EXCEPTION if Kafka does not allow the name} */
    static Errors errorForMissing(String name) {
        try {
            Topic.validate(name);
            return Errors.UNKNOWN_TOPIC_OR_PARTITION;
        } catch (InvalidTopicException _) {
            return Errors.INVALID_TOPIC_EXCEPTION;
        }
    }
}
