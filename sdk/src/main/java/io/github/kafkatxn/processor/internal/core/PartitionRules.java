package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.TransformOrder;

/**
 * How the records of a partition are scheduled. It depends on the kind of the transform and of the group.
 *
 * @param order which records wait for each other
 * @param recordsAtOnce how many consecutive records a worker receives at most
 * @param usesDatabase whether a database stores each result before a producer sends it. The first transform then waits
 *     until the group has a committed offset, or a restart could skip a record that the database has applied. So if the
 *     group has none, the lane commits the offset at which it begins to read, without delay
 * @param reservesMemory whether the partition has its own share of the memory for outputs. In a consumer group, outputs
 *     can wait behind an unfinished record. Without shares, one such partition could fill the memory, and block the
 *     others
 */
public record PartitionRules(TransformOrder order, int recordsAtOnce, boolean usesDatabase, boolean reservesMemory) {
    private static final int BATCH = 250;

    /** The database stores one position for a partition, so it applies the records in order. */
    public static final PartitionRules DATABASE = new PartitionRules(TransformOrder.PARTITION, BATCH, true, true);

    /** Records of a share group have no order, so each one has a {@link PartitionQueue} of its own. */
    public static final PartitionRules SHARED_RECORD = new PartitionRules(TransformOrder.NONE, 1, false, false);

    public static PartitionRules ofRecords(TransformOrder order) {
        return new PartitionRules(order, 1, false, true);
    }

    /** {@return whether one call of the transform receives all records of a task} */
    boolean callsWithBatches() {
        return recordsAtOnce > 1 && !usesDatabase;
    }

    /**
     * {@return these rules without batches, for a retry topic} Its records can come from different topics, so each one
     * can have another transform, and another time at which it is due.
     */
    public PartitionRules oneByOne() {
        return new PartitionRules(order, 1, usesDatabase, reservesMemory);
    }

    /**
     * The rules for a batch transform. A batch has many keys, so two parallel batches could share one. To keep the
     * order of each key, the batches of a partition therefore run one after the other.
     */
    public static PartitionRules ofBatches(TransformOrder order) {
        return new PartitionRules(order == TransformOrder.KEY ? TransformOrder.PARTITION : order, BATCH, false, true);
    }
}
