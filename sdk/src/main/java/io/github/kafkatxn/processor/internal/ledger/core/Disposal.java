package io.github.kafkatxn.processor.internal.ledger.core;

import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The action that a lane takes for a record of a share group, once the ledger topic has shown whether a transaction has
 * committed it.
 */
public enum Disposal {
    /** No transaction has committed the record, and the lane has no outputs for it yet, so it runs the transform. */
    TRANSFORM,
    /** No transaction has committed the record, so the lane sends the outputs of its failed transaction again. */
    SEND_AGAIN,
    /**
     * The transaction of this lane was committed, although it seemed to fail. The lane only acknowledges the record.
     */
    ACCEPT_AS_OWN,
    /** Another transaction has committed the record. The lane acknowledges this delivery, and sends no outputs. */
    ACCEPT_AS_DUPLICATE,
    /**
     * The start offset of the share partition has passed the record, so the group has finished it. The lane releases it
     * instead of accepting it. If an operator has just reset the group's offsets, the record is due again, and an
     * acceptance would lose it.
     */
    RELEASE;

    /**
     * Decides what to do with a record, once the lane knows what the ledger topic says about it.
     *
     * @param ownClaim the claim id of this lane's own transaction with the record, if that transaction has failed or is
     *     in doubt; otherwise null
     */
    public static Disposal of(Standing standing, @Nullable Uuid ownClaim) {
        return switch (standing) {
            case Standing.Committed(Uuid claim) -> claim.equals(ownClaim) ? ACCEPT_AS_OWN : ACCEPT_AS_DUPLICATE;
            case Standing.BelowFloor _ -> RELEASE;
            case Standing.Free _ -> ownClaim == null ? TRANSFORM : SEND_AGAIN;
            case Standing.Contested _ -> throw new IllegalArgumentException(standing + " is not settled");
        };
    }
}
