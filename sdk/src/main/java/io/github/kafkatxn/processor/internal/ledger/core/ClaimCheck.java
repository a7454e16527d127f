package io.github.kafkatxn.processor.internal.ledger.core;

/** What the ledger says about a lane's own claim. The transaction commits only if each of its claims is clear. */
public enum ClaimCheck {
    /** The lane must read further. */
    UNREAD,
    /** No other transaction can commit these records. */
    CLEAR,
    /** An earlier claim has one of the records, and is not known as aborted. */
    RIVAL,
    /** The group has finished one of the records, or its offsets were reset. */
    BELOW_FLOOR,
    /** The view cannot decide, for example because the partition was trimmed meanwhile. A later claim can succeed. */
    UNCERTAIN,
    /** Something other than a processor has deleted claims. The processor must stop. */
    CLAIMS_LOST
}
