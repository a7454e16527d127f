package io.github.kafkatxn.result;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/**
 * The cause of the {@code STOP} of {@code lastCheckpoint} if its topic is fit for checkpoints, but the partition has
 * none. Only then does a transaction accept {@code checkpoint(null, position)}.
 *
 * <p><strong>A topic that was deleted and created again looks the same.</strong> So begin only if a person has asked
 * for the first start.
 */
public final class NoCheckpointException extends KafkaException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception for one partition.
     *
     * @param partition the one that was read
     */
    public NoCheckpointException(TopicPartition partition) {
        super(partition + " has no checkpoint");
    }
}
