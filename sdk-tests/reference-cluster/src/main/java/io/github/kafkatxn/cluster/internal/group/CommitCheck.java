package io.github.kafkatxn.cluster.internal.group;

import org.apache.kafka.common.Uuid;

/** Checks whether a member with an older epoch may still commit the offset of a partition (KIP-1251). */
@FunctionalInterface
interface CommitCheck {
    CommitCheck NONE = (_, _) -> {};

    /** Throws the error for the whole request if the member may not commit the offset. */
    void check(Uuid topicId, int partition);
}
