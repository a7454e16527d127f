package io.github.kafkatxn.processor.internal.ledger.core;

import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** What a lane does with a record that the ledger has settled. */
public enum Disposal {
    /** No claim has committed the record, and the lane has no outputs for it yet. */
    TRANSFORM,
    /** No claim has committed the record, so the lane sends the outputs of its failed transaction again. */
    SEND_AGAIN,
    /** The transaction of this lane was committed, although it seemed to fail. */
    ACCEPT_AS_OWN,
    /** Another transaction has committed the record. */
    ACCEPT_AS_DUPLICATE,
    /** The group has finished the record. An acceptance could lose it after a reset of the offsets. */
    RELEASE;

    /**
     * Decides about a settled record.
     *
     * @param ownClaim the id of the failed or doubtful transaction of this lane that had the record, if there is one
     */
    public static Disposal of(Standing standing, @Nullable Uuid ownClaim) {
        if (standing instanceof Standing.Committed committed) {
            return committed.claim().equals(ownClaim) ? ACCEPT_AS_OWN : ACCEPT_AS_DUPLICATE;
        }
        if (standing instanceof Standing.BelowFloor) {
            return RELEASE;
        }
        if (standing instanceof Standing.Free) {
            return ownClaim == null ? TRANSFORM : SEND_AGAIN;
        }
        throw new IllegalArgumentException(standing + " is not settled");
    }
}
