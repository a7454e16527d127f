package io.github.kafkatxn.processor.internal.ledger.core;

/**
 * Whether an open transaction may commit the input records that it has claimed in the ledger topic. The lane finds out
 * by reading the ledger up to that claim. The transaction commits only if each of its claims is {@link #CLEAR}.
 */
public enum ClaimCheck {
    /** The lane has not read the ledger as far as its own claim yet, and must read further. */
    UNREAD,
    /** No other transaction can commit these records. */
    CLEAR,
    /**
     * An earlier transaction has claimed one of the same records, and might have committed. This transaction must
     * abort.
     */
    RIVAL,
    /**
     * The start offset of the share partition has, at some time, moved past one of the records. So the group has
     * finished it, or the group's offsets were reset. The transaction must abort.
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
