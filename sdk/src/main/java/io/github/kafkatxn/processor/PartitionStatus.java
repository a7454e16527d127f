package io.github.kafkatxn.processor;

import java.time.Instant;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The state of one partition of an {@link ExactlyOnceProcessor}, or of its oldest record in a {@link ShareProcessor}.
 *
 * @param partition an input partition, or a partition of a retry topic
 * @param position the offset of the first record that is not committed; -1 if it is not known yet
 * @param lag the offsets from the position to the end of the partition, which is up to two seconds old; -1 if either is
 *     not known yet
 * @param waiting why the partition does not advance; null if it advances or has no records
 */
public record PartitionStatus(
        TopicPartition partition,
        long position,
        long lag,
        @Nullable Wait waiting) {
    /**
     * The record for which a partition waits.
     *
     * @param offset of the record; -1 if the partition has no position yet
     * @param reason why it is not committed
     * @param since when the partition began to wait for it, as far as this instance knows
     * @param failure the exception of its last failed attempt, as text, or the cause for which the partition is not
     *     read; empty if there is none. A processor keeps the first 10,000 characters of an exception, or 200 if the
     *     attempt has failed while an earlier record of the partition was not committed
     * @param transactionalId of the other producer, for {@link WaitReason#OPEN_TRANSACTION}. Null for other reasons, if
     *     the processor may not describe that id, and if the transaction holds the group's offset
     */
    public record Wait(
            long offset,
            WaitReason reason,
            Instant since,
            String failure,
            @Nullable String transactionalId) {}
}
