package io.github.kafkatxn.result;

import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.TopicPartition;

/**
 * A failed call: its category, the action that the caller must take, and the exception. Later versions can add
 * components to this record.
 *
 * @param operation the call or step that failed
 * @param category the category of KIP-1050
 * @param action the next step of the caller
 * @param cause the exception of the Kafka client or of the application. If a client cannot be created, the cause is
 *     usually an {@code InvalidConfigurationException} that wraps the client's exception. If a later abort fails, its
 *     exception is added to the cause as a suppressed exception
 * @param partitions the exception of each partition, if the call reports single partitions; otherwise empty
 * @param inDoubt whether the transaction may have been committed. To find out, repeat the commit if the action is
 *     {@link Action#RETRY_CALL}. Otherwise create a new producer with the same transactional id and read the committed
 *     offsets. For a pool, or a transaction without offsets, see the guide {@code producer.md}. With transaction
 *     version 1, a commit after the transaction timeout is also in doubt. With version 2, the coordinator reports that
 *     such a transaction was not committed
 * @param recordLevel whether a serde, the producer or a broker has rejected a record. It will probably fail again. A
 *     wrong setting or a missing schema rejects good records too, so check the cause before you write a dead letter
 * @param message what failed, why, and the next step
 */
public record TxnError(
        Operation operation,
        ErrorCategory category,
        Action action,
        Throwable cause,
        Map<TopicPartition, Throwable> partitions,
        boolean inDoubt,
        boolean recordLevel,
        String message) {

    /**
     * Checks the arguments and copies the map.
     *
     * @param operation not null
     * @param category not null
     * @param action not null
     * @param cause not null
     * @param partitions without null keys and values
     * @param inDoubt whether the transaction may have been committed
     * @param recordLevel whether a serde, the producer or a broker has rejected a record
     * @param message not null
     */
    public TxnError {
        Objects.requireNonNull(operation, "operation");
        Objects.requireNonNull(category, "category");
        Objects.requireNonNull(action, "action");
        Objects.requireNonNull(cause, "cause");
        Objects.requireNonNull(message, "message");
        partitions = Map.copyOf(partitions);
    }

    /**
     * Returns a copy with the exception of each partition.
     *
     * @param failures the exceptions by partition
     * @return the copy
     */
    public TxnError withPartitions(Map<TopicPartition, Throwable> failures) {
        return new TxnError(operation, category, action, cause, failures, inDoubt, recordLevel, message);
    }

    /**
     * Returns a copy with another cause. Use it if an earlier failure caused this one.
     *
     * @param first the earlier failure
     * @return the copy
     */
    public TxnError withCause(Throwable first) {
        return new TxnError(operation, category, action, first, partitions, inDoubt, recordLevel, message);
    }

    /**
     * Returns a copy with one more sentence at the end of the message.
     *
     * @param detail the sentence
     * @return the copy
     */
    public TxnError withDetail(String detail) {
        String longer = message + (message.endsWith(".") ? " " : ". ") + detail;
        return new TxnError(operation, category, action, cause, partitions, inDoubt, recordLevel, longer);
    }

    /** {@return the message without the next step} Use it if your code takes this step itself. */
    public String description() {
        int next = message.indexOf(" Next: ");
        int end = next < 0 ? -1 : message.indexOf(". ", next);
        return next < 0 ? message : message.substring(0, next) + (end < 0 ? "" : message.substring(end + 1));
    }

    /** {@return the message} */
    @Override
    public String toString() {
        return message;
    }
}
