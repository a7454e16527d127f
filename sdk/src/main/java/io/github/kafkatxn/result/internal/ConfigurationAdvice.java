package io.github.kafkatxn.result.internal;

import io.github.kafkatxn.internal.config.Bootstrap;
import io.github.kafkatxn.internal.config.ClientCreationException;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.Operation;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.InconsistentGroupProtocolException;
import org.apache.kafka.common.errors.InvalidCommitOffsetSizeException;
import org.apache.kafka.common.errors.InvalidGroupIdException;
import org.apache.kafka.common.errors.InvalidSessionTimeoutException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.InvalidTxnTimeoutException;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.apache.kafka.common.errors.UnreleasedInstanceIdException;
import org.apache.kafka.common.errors.UnsupportedCompressionTypeException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.protocol.Errors;

/** Names the setting, permission or code that a person must change after an error with {@link Action#STOP}. */
final class ConfigurationAdvice {
    private ConfigurationAdvice() {}

    static String of(Operation operation, Throwable cause) {
        return switch (cause) {
            case AuthenticationException _ -> "the client's credentials (security.protocol, sasl.*, ssl.*)";
            case TransactionalIdAuthorizationException _ ->
                "the permissions (Write and Describe on the transactional id)";
            case ClusterAuthorizationException _ ->
                "the permissions (IdempotentWrite on the cluster, or Write on a topic)";
            case GroupAuthorizationException _ -> "the permissions (Read on the group)";
            case TopicAuthorizationException _ -> topicPermission(operation);
            case Throwable _
            when isTxnTimeout(operation, cause) ->
                "transaction.timeout.ms (at most the broker's transaction.max.timeout.ms)";
            case InvalidSessionTimeoutException _ -> "session.timeout.ms (brokers allow 6 s to 30 minutes by default)";
            case RecordTooLargeException _ ->
                "the limits (max.request.size and buffer.memory of the producer, max.message.bytes of the topic)";
            case RecordBatchTooLargeException _ -> "batch.size of the producer or segment.bytes of the topic";
            case InvalidRecordException _ -> "the key of the record (cleanup.policy=compact requires one)";
            case InvalidTimestampException _ ->
                "the timestamp of the record (milliseconds since 1970) or, if it is correct,"
                        + " message.timestamp.before.max.ms or message.timestamp.after.max.ms of the topic";
            case UnsupportedCompressionTypeException _ -> "compression.type";
            case InvalidTopicException _ ->
                "the name of the topic (ASCII letters, digits, '.', '_' and '-'; no internal topic)";
            case InvalidGroupIdException _ -> "group.id";
            case InconsistentGroupProtocolException _ ->
                "the members of the group (stop other applications in it, such as Kafka Streams, and wait for their"
                        + " session.timeout.ms), or partition.assignment.strategy, or group.id (only if a share group has"
                        + " this id)";
            case SerializationException _ ->
                operation == Operation.POLL ? "the deserializer" : "the serializer or the partitioner";
            case FencedInstanceIdException _, UnreleasedInstanceIdException _ ->
                "group.instance.id (every member needs its own; another one uses this id, so close this consumer)";
            case OffsetMetadataTooLarge _, InvalidCommitOffsetSizeException _ ->
                "the metadata of the offsets (at most the broker's offset.metadata.max.bytes)";
            case UnsupportedVersionException _
            when operation == Operation.SEND_SHARE_ACKNOWLEDGEMENTS ->
                "the version of Kafka, or your code (a ShareProcessor is exactly-once on released brokers with a"
                        + " ledger, see ledgerTopicPrefix; with atLeastOnce() it needs none, but can write outputs twice)";
            case UnsupportedVersionException _ -> "the version of the brokers or the setting that needs a newer one";
            case Throwable _
            when cause.getClass().getName().equals(Bootstrap.RESOLUTION_EXCEPTION) -> "bootstrap.servers";
            case InvalidOffsetException _ ->
                "the position (seek, or commit an offset that exists), or auto.offset.reset";
            case ClientCreationException _ ->
                "the properties of the client, the files that they name, or the class path (if a plugin cannot reach"
                        + " another system, wait until that system works)";
            case ConfigException _ -> "the setting named above";
            case OutOfMemoryError _ -> "the memory or thread limits of the process";
            case IllegalStateException _ -> "the code that makes this call at the wrong time";
            default -> "the setting, permission or code that this message names";
        };
    }

    private static String topicPermission(Operation operation) {
        return switch (operation) {
            case INIT -> "the permissions (Read on an input topic, Write on a dead-letter topic)";
            // Without the ACL Create, brokers that create topics automatically report a missing topic with this error.
            case SEND, COMMIT, PARTITIONS_FOR ->
                "the permissions (Write on the output topic; if that topic is missing, create it)";
            default -> "the permissions (Read on the input topic)";
        };
    }

    /**
     * For INVALID_TRANSACTION_TIMEOUT the client can throw a KafkaException with only the message of the error code.
     *
     * <p>If Kafka changes that text, the advice does not name {@code transaction.timeout.ms}.
     */
    private static boolean isTxnTimeout(Operation operation, Throwable cause) {
        String message = cause.getMessage();
        return cause instanceof InvalidTxnTimeoutException
                || (operation == Operation.INIT
                        && message != null
                        && message.contains(Errors.INVALID_TRANSACTION_TIMEOUT.message()));
    }
}
