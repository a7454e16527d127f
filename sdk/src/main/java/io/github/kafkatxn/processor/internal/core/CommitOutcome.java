package io.github.kafkatxn.processor.internal.core;

/** The outcome that the lane has found for a commit, after the coordinator did not confirm the first attempt. */
public enum CommitOutcome {
    /** The coordinator has confirmed a repeated commit. */
    COMMITTED_ON_RETRY,
    /** The committed offsets of the group show that the transaction was committed. */
    COMMITTED,
    /** The committed offsets of the group show that the transaction was not committed. */
    NOT_COMMITTED,
    /**
     * The outcome stays unknown, because other members now own all partitions of the transaction. They continue at the
     * committed offsets, which is right in either case.
     */
    TAKEN_OVER,
    /**
     * No offsets can show the outcome: the input is a share group, or the transaction contains only offsets that the
     * group already had. The lane continues with the records that it still has.
     */
    UNKNOWN,
    /** The lane stops before it knows the outcome. It must not send the outputs again, as they may be committed. */
    UNANSWERED
}
