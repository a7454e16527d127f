package io.github.kafkatxn.internal.group;

import org.apache.kafka.common.TopicPartition;

/**
 * Where a member reads a partition that has no valid position, and what an operator must learn about that.
 *
 * @param before the position that is no longer valid, or -1
 * @param first the first offset of the log
 */
public record PartitionStart(TopicPartition partition, Reason reason, long before, long first, long offset) {
    /** Why a partition has no valid position. */
    public enum Reason {
        NO_OFFSET,
        OUT_OF_RANGE,
        /** The topic was deleted and created again, and the group has no offset for the new topic. */
        RECREATED;

        /** {@return the policy that applies} All records of a recreated topic are newer than the group. */
        public OffsetReset policy(OffsetReset configured) {
            return this == RECREATED ? OffsetReset.EARLIEST : configured;
        }
    }

    /** {@return the start with {@code latest}, if this one is the end of the log} */
    public PartitionStart limitedTo(FirstStart firstStart) {
        long invalid = reason == Reason.OUT_OF_RANGE ? before : -1;
        return new PartitionStart(
                partition,
                reason,
                before,
                first,
                firstStart.startOffset(partition.partition(), invalid, first, offset));
    }

    /** {@return the first offset that the group has not read} */
    public long unread() {
        return reason == Reason.OUT_OF_RANGE ? before : first;
    }

    public boolean skips() {
        return offset > unread();
    }

    /** {@return whether the partition had another position before} */
    public boolean isReset() {
        return reason != Reason.NO_OFFSET;
    }

    public boolean needsWarning() {
        return skips() || isReset();
    }

    /**
     * {@return the line for the log}
     *
     * @param owner "processor" or "loop"
     */
    public String describe(String owner, OffsetReset configured) {
        return switch (reason) {
            case NO_OFFSET ->
                skips()
                        ? partition + " has no committed offset; skipping the offsets " + first + " to " + (offset - 1)
                                + " because of auto.offset.reset=" + configured.policy
                                + ". If this is not the first start of the group, its offsets have expired or were deleted"
                        : partition + " has no committed offset, starting at " + offset;
            case RECREATED ->
                "the topic " + partition.topic() + " was deleted and created again; reading " + partition
                        + " from offset " + offset;
            case OUT_OF_RANGE ->
                "offset " + before + " of " + partition + " no longer exists; continuing at offset " + offset + ". "
                        + consequence(owner);
        };
    }

    private String consequence(String owner) {
        if (offset < before) {
            return "Records may be skipped or processed again. Check for a reset of the offsets, or for an unclean"
                    + " leader election";
        }
        return "Records may be missing. If retention has deleted them, increase retention.ms or retention.bytes of"
                + " the topic"
                + (offset > first
                        ? ". Because of auto.offset.reset, the " + owner + " also skips records that still exist"
                        : "");
    }
}
