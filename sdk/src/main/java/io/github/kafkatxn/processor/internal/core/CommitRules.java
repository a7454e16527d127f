package io.github.kafkatxn.processor.internal.core;

import org.jspecify.annotations.Nullable;

/**
 * The settings on which the end of a transaction depends.
 *
 * @param lane the index of this lane in its processor. Each lane is one member of the group
 * @param instanceName null unless the application has named the instance
 */
public record CommitRules(
        Evidence evidence, int lane, @Nullable String instanceName) {

    /** The data from which the lane can learn afterwards whether a transaction was committed. */
    public enum Evidence {
        /** The committed offsets of a consumer group. */
        OFFSETS,
        /**
         * Nothing, as in a share group, which has no committed offsets. After a commit with an unknown outcome, the
         * code that reads the group decides whether to release the records or to send their outputs again.
         */
        NONE
    }
}
