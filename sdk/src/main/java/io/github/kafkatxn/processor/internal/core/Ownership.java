package io.github.kafkatxn.processor.internal.core;

/** Whether a lane still owns a partition. It never returns to an earlier state. */
enum Ownership {
    OWNED,
    /** The partition is being revoked. The lane starts no more transforms, but still commits the finished ones. */
    LEAVING,
    /** Another member may own the partition now, so a transaction with its records must not commit. */
    LOST
}
