package io.github.kafkatxn.cluster.internal.group;

import org.apache.kafka.common.errors.ApiException;
import org.jspecify.annotations.Nullable;

/** A group of any protocol. The check methods throw an {@link ApiException} with the error for the response. */
abstract sealed class Group permits ClassicGroup, ConsumerGroup, ShareGroup {
    private final String id;

    Group(String id) {
        this.id = id;
    }

    final String id() {
        return id;
    }

    abstract String typeName();

    abstract String stateName();

    abstract String protocolType();

    abstract boolean isEmpty();

    abstract boolean isSubscribedTo(String topic);

    abstract CommitCheck checkCommit(Committer committer);

    abstract void checkFetch(@Nullable String memberId, int memberEpoch);

    abstract void checkOffsetDelete();

    abstract void checkDelete();

    abstract GroupView view();

    /**
     * The sender of an OffsetCommit or TxnOffsetCommit.
     *
     * @param memberId the member id, or empty
     * @param instanceId the instance id of a static member, else null
     * @param epoch the generation or member epoch, -1 for none
     * @param transactional whether the offsets belong to a transaction
     * @param version the version of the request
     */
    record Committer(String memberId, @Nullable String instanceId, int epoch, boolean transactional, short version) {

        /** {@return whether the request names no member, like that of a consumer that assigns its partitions itself} */
        boolean isAnonymous() {
            return epoch < 0 && memberId.isEmpty() && instanceId == null;
        }
    }
}
