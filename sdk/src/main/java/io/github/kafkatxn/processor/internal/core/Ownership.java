package io.github.kafkatxn.processor.internal.core;

/** Whether a lane still owns a partition. It never returns to an earlier state. */
enum Ownership {
    OWNED,
    /** The lane starts no more transforms, but still commits the finished ones. */
    LEAVING,
    /** A transaction with records of the partition must not commit. */
    LOST
}
