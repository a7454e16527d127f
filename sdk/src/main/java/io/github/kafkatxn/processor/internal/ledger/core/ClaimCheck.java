package io.github.kafkatxn.processor.internal.ledger.core;

/**
 * The result when a lane reads the ledger topic up to the claim that its open transaction has written there. The
 * transaction commits only if each of its claims is {@link #CLEAR}.
 */
public enum ClaimCheck {
    /** The lane has not read the ledger as far as its own claim yet, and must read further. */
    UNREAD,
    /** No other transaction can commit these records. */
    CLEAR,
    /** An earlier transaction has claimed one of the same records, and may be committed. This one must abort. */
    RIVAL,
    /**
     * One of the records is below a start offset that the share partition has had. So the group has finished it, or the
     * group's offsets were reset. The transaction must abort.
     */
    BELOW_FLOOR,
    /**
     * The lane cannot decide from what it has read, for example because old claims were deleted meanwhile. The
     * transaction must abort, but a later one can succeed.
     */
    UNCERTAIN,
    /**
     * Retention or another application has deleted claims from the ledger. Records could now be committed twice, so the
     * processor must stop.
     */
    CLAIMS_LOST
}
