package io.github.kafkatxn.cluster.internal.group;

import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData.TopicPartitions;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles ShareGroupHeartbeat (KIP-932), and keeps track of the partitions with initialised share state. With this one
 * request a member joins, stays in the group and leaves; it never has to revoke partitions. Errors are thrown as an
 * {@link ApiException}.
 */
public final class ShareGroupProtocol {
    private static final int LEAVE_EPOCH = -1;

    private final GroupStore store;

    ShareGroupProtocol(GroupStore store) {
        this.store = store;
    }

    /**
     * Partitions whose share state must be initialised before they can be assigned.
     *
     * @param stateEpoch the epoch for the new share state, which is the group epoch
     * @param partitions the partitions
     */
    public record Uninitialised(int stateEpoch, List<AssignedPartition> partitions) {}

    /**
     * Handles ShareGroupHeartbeat.
     *
     * @param caller the client
     * @param request the request
     * @return the response
     */
    public ShareGroupHeartbeatResponseData heartbeat(Caller caller, ShareGroupHeartbeatRequestData request) {
        check(request);
        return request.memberEpoch() == LEAVE_EPOCH ? leave(request) : joinOrUpdate(caller, request);
    }

    /**
     * Finds the partitions of a group whose share state must be initialised.
     *
     * @param groupId the group id
     * @return the partitions, none if the share group does not exist
     */
    public Uninitialised uninitialised(String groupId) {
        return find(groupId)
                .map(group -> new Uninitialised(group.epoch(), group.uninitialised()))
                .orElseGet(() -> new Uninitialised(0, List.of()));
    }

    /**
     * Makes partitions assignable after their share state was initialised. Members get them with their next heartbeats.
     *
     * @param groupId the group id
     * @param partitions the partitions
     */
    public void addInitialised(String groupId, Collection<AssignedPartition> partitions) {
        find(groupId).filter(group -> group.initialised().addAll(partitions)).ifPresent(group -> {
            group.bumpEpoch();
            store.save(group);
        });
    }

    /**
     * Returns the partitions of a group with initialised share state.
     *
     * @param groupId the group id
     * @return the partitions, none if the share group does not exist
     */
    public Set<AssignedPartition> partitions(String groupId) {
        return find(groupId).map(group -> Set.copyOf(group.initialised())).orElse(Set.of());
    }

    /**
     * Prepares a change of start offsets by an administrator: creates the share group if it does not exist, and
     * requires that it has no members.
     *
     * @param groupId the group id
     * @return the epoch for the new share state
     */
    public int createOrRequireEmpty(String groupId) {
        ShareGroup group = store.find(groupId).isEmpty() ? new ShareGroup(groupId) : emptyGroup(groupId);
        store.put(group);
        store.save(group);
        return group.epoch();
    }

    /**
     * Requires that a share group exists and has no members.
     *
     * @param groupId the group id
     */
    public void requireEmpty(String groupId) {
        emptyGroup(groupId);
    }

    /**
     * Removes the partitions of a topic after their share state was deleted.
     *
     * @param groupId the group id
     * @param topicId the topic id
     */
    public void removeTopic(String groupId, Uuid topicId) {
        find(groupId)
                .filter(group -> group.initialised()
                        .removeIf(partition -> partition.topicId().equals(topicId)))
                .ifPresent(store::save);
    }

    /** Starts a new session for each member of a group that was loaded from the log. */
    void startSessions(ShareGroup group) {
        group.members().forEach(member -> restartSession(group, member));
    }

    private static void check(ShareGroupHeartbeatRequestData request) {
        require(!request.memberId().isEmpty(), "MemberId can't be empty.");
        require(!request.groupId().isEmpty(), "GroupId can't be empty.");
        require(!"".equals(request.rackId()), "RackId can't be empty.");
        require(request.memberEpoch() >= LEAVE_EPOCH, "MemberEpoch is invalid.");
        if (request.memberEpoch() == 0) {
            require(
                    request.subscribedTopicNames() != null
                            && !request.subscribedTopicNames().isEmpty(),
                    "SubscribedTopicNames must be set in first request.");
        }
    }

    private static void require(boolean holds, String message) {
        if (!holds) {
            throw Errors.INVALID_REQUEST.exception(message);
        }
    }

    private ShareGroupHeartbeatResponseData joinOrUpdate(Caller caller, ShareGroupHeartbeatRequestData request) {
        ShareGroup group = request.memberEpoch() == 0 ? findOrCreateGroup(request.groupId()) : group(request.groupId());
        Optional<ShareMember> known = group.member(request.memberId());
        ShareMember member = known.orElseGet(() -> join(group, request));
        if (known.isPresent()) {
            checkEpoch(member, request.memberEpoch());
        }
        Set<String> topicsBefore = member.topics();
        Set<AssignedPartition> assignedBefore = member.assigned();
        member.update(request, caller);
        ClusterImage image = store.context().image().get();
        boolean topicsChanged = group.updateTopics(image);
        if (topicsChanged || known.isEmpty() || !member.topics().equals(topicsBefore)) {
            group.bumpEpoch();
        }
        if (member.epoch() != group.epoch()) {
            member.updateAssignment(group.epoch(), group.target(member, image));
        }
        restartSession(group, member);
        store.put(group);
        store.save(group);
        ShareGroupHeartbeatResponseData response = new ShareGroupHeartbeatResponseData()
                .setMemberId(member.id())
                .setMemberEpoch(member.epoch())
                .setHeartbeatIntervalMs((int) store.context()
                        .groupConfig(group.id(), "share.heartbeat.interval.ms", "group.share.heartbeat.interval.ms"));
        boolean isFullRequest = request.memberEpoch() == 0 || request.subscribedTopicNames() != null;
        return isFullRequest || !assignedBefore.equals(member.assigned())
                ? response.setAssignment(assignment(member))
                : response;
    }

    private ShareMember join(ShareGroup group, ShareGroupHeartbeatRequestData request) {
        if (request.memberEpoch() != 0) {
            throw unknownMember(group, request.memberId());
        }
        if (group.members().size() >= store.context().settings().number("group.share.max.size")) {
            throw Errors.GROUP_MAX_SIZE_REACHED.exception("The share group has reached its maximum capacity.");
        }
        ShareMember member = new ShareMember(request.memberId());
        group.add(member);
        return member;
    }

    private static void checkEpoch(ShareMember member, int epoch) {
        if (epoch != 0 && epoch != member.epoch() && epoch != member.previousEpoch()) {
            throw Errors.FENCED_MEMBER_EPOCH.exception("Member " + member.id() + " has epoch " + member.epoch()
                    + ", not " + epoch + ". It must abandon its partitions and rejoin.");
        }
    }

    private ShareGroupHeartbeatResponseData leave(ShareGroupHeartbeatRequestData request) {
        ShareGroup group = group(request.groupId());
        remove(group, group.member(request.memberId()).orElseThrow(() -> unknownMember(group, request.memberId())));
        return new ShareGroupHeartbeatResponseData()
                .setMemberId(request.memberId())
                .setMemberEpoch(request.memberEpoch());
    }

    private void remove(ShareGroup group, ShareMember member) {
        group.remove(member);
        group.updateTopics(store.context().image().get());
        group.bumpEpoch();
        store.save(group);
    }

    private void restartSession(ShareGroup group, ShareMember member) {
        long session =
                store.context().groupConfig(group.id(), "share.session.timeout.ms", "group.share.session.timeout.ms");
        member.setSessionTimer(store.context().loop().after(session, () -> remove(group, member)));
    }

    private ShareGroup findOrCreateGroup(String id) {
        return store.find(id).isEmpty() ? new ShareGroup(id) : group(id);
    }

    private ShareGroup emptyGroup(String id) {
        ShareGroup group = group(id);
        group.checkDelete();
        return group;
    }

    private ShareGroup group(String id) {
        return find(id).orElseThrow(() -> Errors.GROUP_ID_NOT_FOUND.exception(
                store.find(id).isEmpty() ? "Group " + id + " not found." : "Group " + id + " is not a share group."));
    }

    private Optional<ShareGroup> find(String id) {
        return store.find(id).filter(ShareGroup.class::isInstance).map(ShareGroup.class::cast);
    }

    private static ApiException unknownMember(ShareGroup group, String memberId) {
        return Errors.UNKNOWN_MEMBER_ID.exception(
                "Member " + memberId + " is not a member of group " + group.id() + ".");
    }

    private static Assignment assignment(ShareMember member) {
        Map<Uuid, List<Integer>> topics = new TreeMap<>();
        new TreeSet<>(member.assigned())
                .forEach(partition -> topics.computeIfAbsent(partition.topicId(), _ -> new ArrayList<>())
                        .add(partition.partition()));
        Assignment assignment = new Assignment();
        topics.forEach((id, partitions) -> assignment
                .topicPartitions()
                .add(new TopicPartitions().setTopicId(id).setPartitions(partitions)));
        return assignment;
    }
}
