package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.TransformOrder;

/**
 * Describes a kind of transform and of group in the terms of the core.
 *
 * @param order which records wait for each other
 * @param recordsAtOnce how many consecutive records a worker receives at most
 * @param usesDatabase whether a database stores each result before a producer sends it. The transform then waits until
 *     the group has an offset, so that the commit of a start offset is urgent
 * @param reservesMemory whether the partition has its own share of the memory. It needs one if outputs can wait behind
 *     an unfinished record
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

    /** {@return these rules for a retry topic, whose records can have different transforms and times} */
    public PartitionRules oneByOne() {
        return new PartitionRules(order, 1, usesDatabase, reservesMemory);
    }

    /** A batch has many keys, so only the order of the partition keeps the order of each key. */
    public static PartitionRules ofBatches(TransformOrder order) {
        return new PartitionRules(order == TransformOrder.KEY ? TransformOrder.PARTITION : order, BATCH, false, true);
    }
}
