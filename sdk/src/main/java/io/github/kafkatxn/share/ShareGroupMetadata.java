package io.github.kafkatxn.share;

import java.util.Objects;

/**
 * Identifies a member of a share group. Immutable.
 *
 * @param groupId the id of the share group
 * @param memberId the id of the member
 * @param memberEpoch the last epoch that the member received; 0 or less if it is not in the group
 */
public record ShareGroupMetadata(String groupId, String memberId, int memberEpoch) {

    /**
     * Checks the arguments.
     *
     * @param groupId not null
     * @param memberId not null
     * @param memberEpoch any number
     */
    public ShareGroupMetadata {
        Objects.requireNonNull(groupId, "groupId");
        Objects.requireNonNull(memberId, "memberId");
    }
}
