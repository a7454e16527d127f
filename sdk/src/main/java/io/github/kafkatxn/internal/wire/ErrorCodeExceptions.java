package io.github.kafkatxn.internal.wire;

import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.RecreatedTopicException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Creates exceptions for error codes, with the topic, partition or group in the message. */
public final class ErrorCodeExceptions {
    private ErrorCodeExceptions() {}

    /**
     * Creates the exception for a topic.
     *
     * @param error any error except {@link Errors#NONE}
     * @param topic the name of the topic
     * @return the exception
     */
    public static ApiException of(Errors error, String topic) {
        String message = "topic " + topic + ": " + error.message();
        return error == Errors.TOPIC_AUTHORIZATION_FAILED
                ? new TopicAuthorizationException(message, Set.of(topic))
                : error.exception(message);
    }

    /**
     * Creates the exception for a partition in a request of a group.
     *
     * @param error the error code
     * @param partition the partition
     * @param group the group id
     * @return the exception, or null for {@link Errors#NONE}
     */
    public static @Nullable ApiException of(Errors error, TopicPartition partition, String group) {
        return switch (error) {
            case NONE -> null;
            case TOPIC_AUTHORIZATION_FAILED -> of(error, partition.topic());
            case GROUP_AUTHORIZATION_FAILED -> GroupAuthorizationException.forGroupId(group);
            default -> error.exception(partition + " in the group " + group + ": " + error.message());
        };
    }

    /**
     * {@return whether the same request can succeed later}
     *
     * @param failure the exception
     */
    public static boolean isTemporary(Throwable failure) {
        return failure instanceof RetriableException && !(failure instanceof RecreatedTopicException);
    }

    /**
     * {@return the failure that determines the action of the caller} A failure that makes the producer unusable comes
     * first, then one that needs a person, then one that only needs an abort.
     *
     * @param failures the failure of each partition, at least one
     */
    public static ApiException decisive(Map<TopicPartition, ApiException> failures) {
        Map<TopicPartition, ApiException> inOrder = new TreeMap<>(Comparator.comparing(TopicPartition::toString));
        inOrder.putAll(failures);
        return inOrder.values().stream()
                .filter(failure -> failures.values().stream().noneMatch(other -> priority(other) > priority(failure)))
                .findFirst()
                .orElseThrow();
    }

    /**
     * Returns the failure of each partition that was not accepted before the deadline.
     *
     * @param open the partitions that were not accepted
     * @param failures the last failures of single partitions
     * @param last the failure of the last attempt. It applies to all partitions only if no partition has a failure of
     *     its own
     * @param deadline the deadline that has passed
     * @return the failure of each open partition
     */
    public static Map<TopicPartition, Throwable> atDeadline(
            Set<TopicPartition> open,
            Map<TopicPartition, ApiException> failures,
            ApiException last,
            Deadline deadline) {
        Map<TopicPartition, Throwable> all = new HashMap<>();
        for (TopicPartition partition : open) {
            ApiException own = failures.get(partition);
            if (own == null) {
                own = failures.isEmpty()
                        ? last
                        : new TimeoutException("other partitions of the same call delayed " + partition + " for "
                                + deadline.limit().toMillis() + " ms");
            }
            all.put(partition, own);
        }
        return all;
    }

    private static int priority(ApiException failure) {
        if (isTemporary(failure)) {
            return 0;
        }
        Action action = ErrorClassifier.classify(Operation.SEND_OFFSETS, failure, Condition.USABLE)
                .action();
        return switch (action) {
            case RECREATE -> 4;
            case STOP -> 3;
            case ABORT_AND_RESET_POSITIONS -> 2;
            case ABORT_AND_REPLAY, RETRY_CALL -> 1;
        };
    }
}
