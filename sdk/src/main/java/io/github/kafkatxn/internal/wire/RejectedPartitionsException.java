package io.github.kafkatxn.internal.wire;

import java.util.Map;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/**
 * The transaction does not contain all offsets or acknowledgements of a call, because brokers rejected some of them.
 */
public final class RejectedPartitionsException extends KafkaException {
    private static final long serialVersionUID = 1L;

    private final RuntimeException decisive;
    private final transient Map<TopicPartition, Throwable> partitions;

    /**
     * Creates the exception.
     *
     * @param decisive the failure that determines the action of the caller
     * @param partitions the failure of each partition
     */
    public RejectedPartitionsException(RuntimeException decisive, Map<TopicPartition, ? extends Throwable> partitions) {
        super(decisive.getMessage(), decisive);
        this.decisive = decisive;
        this.partitions = Map.copyOf(partitions);
    }

    /** {@return the failure that determines the action of the caller} */
    public RuntimeException decisive() {
        return decisive;
    }

    /** {@return the failure of each partition} */
    public Map<TopicPartition, Throwable> partitions() {
        return partitions;
    }
}
