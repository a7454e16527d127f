package io.github.kafkatxn.processor.internal.core;

/** Where a record is on its way from the poll to the commit. */
enum RecordState implements CheckedState<RecordState> {
    /** Waits for a worker. */
    WAITING,
    /** Waits for another record with the same key. */
    BLOCKED,
    /** A worker is transforming it. */
    RUNNING,
    /** Has failed, and waits for the time of its next attempt. */
    DELAYED,
    /** Has its outputs or its dead letter, and waits for a transaction. */
    TRANSFORMED,
    /** An open transaction has its outputs. */
    SENT,
    /** Is committed. */
    DONE;

    @Override
    public boolean allows(RecordState next) {
        return switch (this) {
            // A record that the group has delivered too often gets its dead letter without a transform.
            case WAITING -> next == RUNNING || next == BLOCKED || next == TRANSFORMED;
            case BLOCKED, DELAYED -> next == WAITING;
            case RUNNING -> next == TRANSFORMED || next == DELAYED || next == WAITING;
            // If a topic rejects an output, its record waits for a worker again.
            case TRANSFORMED -> next == SENT || next == WAITING;
            case SENT -> next == DONE || next == TRANSFORMED || next == WAITING;
            case DONE -> false;
        };
    }
}
