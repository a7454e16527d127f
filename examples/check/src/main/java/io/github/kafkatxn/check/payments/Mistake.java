package io.github.kafkatxn.check.payments;

/** The usual mistakes of a {@link PlainLoop}. */
enum Mistake {
    NONE,
    /** Continues with the next poll after an abort. */
    NO_REWIND,
    /** Rewinds only the partitions that have a committed offset. */
    REWIND_ONLY_IF_COMMITTED,
    /** Commits the offsets with the consumer, after the transaction. */
    COMMIT_SYNC,
    /** Commits the offset of the last record instead of the next one. */
    NO_PLUS_ONE,
    /** Keeps Kafka's default for {@code isolation.level}. */
    READ_UNCOMMITTED,
    /** Sends only the group id with the offsets, so the broker cannot fence a former member. */
    NO_GROUP_METADATA,
    /** Takes a commit that has timed out for an abort, and repeats the records with a new producer. */
    RESEND_AFTER_TIMEOUT,
    /** Skips the keys that it has seen, although their transaction was aborted. */
    SEEN_SET
}
