package io.github.kafkatxn.cluster.internal.group;

import io.github.kafkatxn.cluster.internal.node.EventLoop;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.jspecify.annotations.Nullable;

/** A member of a consumer group (KIP-848), with its subscription and the state of its assignment. */
final class ConsumerMember {
    /** The epoch of a static member that has left temporarily. */
    static final int STATIC_LEAVE_EPOCH = -2;

    /** The progress of a member towards its target assignment. */
    enum State {
        /** The member has its target assignment. */
        STABLE,
        /** The member must revoke partitions, and keeps its epoch until it has. */
        UNREVOKED_PARTITIONS,
        /** The member waits for partitions that other members have not released yet. */
        UNRELEASED_PARTITIONS
    }

    private final String id;
    private final Map<AssignedPartition, Integer> assigned = new TreeMap<>();
    private final Map<AssignedPartition, Integer> revoking = new TreeMap<>();
    private @Nullable String instanceId;
    private @Nullable String rackId;
    private @Nullable String assignor;
    private String clientId = "";
    private String clientHost = "";
    private int rebalanceTimeoutMs = -1;
    private Set<String> topics = Set.of();
    private @Nullable String regex;
    private State state = State.STABLE;
    private int epoch;
    private int previousEpoch = -1;
    private EventLoop.@Nullable Timer sessionTimer;
    private EventLoop.@Nullable Timer rebalanceTimer;

    ConsumerMember(String id) {
        this.id = id;
    }

    /** {@return this static member under a new member id, with the same subscription and assignment} */
    ConsumerMember withId(String newId) {
        ConsumerMember member = new ConsumerMember(newId);
        member.instanceId = instanceId;
        member.rackId = rackId;
        member.assignor = assignor;
        member.rebalanceTimeoutMs = rebalanceTimeoutMs;
        member.topics = topics;
        member.regex = regex;
        member.assigned.putAll(assigned);
        return member;
    }

    /** Applies the fields of a heartbeat. Null fields keep their old values. */
    void update(ConsumerGroupHeartbeatRequestData request, Caller caller) {
        clientId = caller.clientId();
        clientHost = caller.clientHost();
        instanceId = request.instanceId() == null ? instanceId : request.instanceId();
        rackId = request.rackId() == null ? rackId : request.rackId();
        assignor = request.serverAssignor() == null ? assignor : request.serverAssignor();
        rebalanceTimeoutMs = request.rebalanceTimeoutMs() == -1 ? rebalanceTimeoutMs : request.rebalanceTimeoutMs();
        topics = request.subscribedTopicNames() == null ? topics : new TreeSet<>(request.subscribedTopicNames());
        if (request.subscribedTopicRegex() != null) {
            regex = request.subscribedTopicRegex().isEmpty() ? null : request.subscribedTopicRegex();
        }
    }

    /** Sets the state that was read from the log. */
    void restore(
            @Nullable String storedInstance,
            @Nullable String storedRack,
            @Nullable String storedAssignor,
            String storedClientId,
            String storedClientHost,
            int storedRebalanceTimeout,
            Set<String> storedTopics,
            @Nullable String storedRegex) {
        instanceId = storedInstance;
        rackId = storedRack;
        assignor = storedAssignor;
        clientId = storedClientId;
        clientHost = storedClientHost;
        rebalanceTimeoutMs = storedRebalanceTimeout;
        topics = storedTopics;
        regex = storedRegex;
    }

    void restoreEpochs(State storedState, int storedEpoch, int storedPreviousEpoch) {
        state = storedState;
        epoch = storedEpoch;
        previousEpoch = storedPreviousEpoch;
    }

    String id() {
        return id;
    }

    @Nullable
    String instanceId() {
        return instanceId;
    }

    @Nullable
    String rackId() {
        return rackId;
    }

    @Nullable
    String assignor() {
        return assignor;
    }

    String clientId() {
        return clientId;
    }

    String clientHost() {
        return clientHost;
    }

    int rebalanceTimeoutMs() {
        return rebalanceTimeoutMs;
    }

    Set<String> topics() {
        return topics;
    }

    @Nullable
    String regex() {
        return regex;
    }

    State state() {
        return state;
    }

    int epoch() {
        return epoch;
    }

    int previousEpoch() {
        return previousEpoch;
    }

    /** {@return the assigned partitions, each with the epoch at which the member got it} */
    Map<AssignedPartition, Integer> assigned() {
        return assigned;
    }

    /** {@return the partitions that the member must revoke, each with the epoch at which the member got it} */
    Map<AssignedPartition, Integer> revoking() {
        return revoking;
    }

    boolean holds(AssignedPartition partition) {
        return assigned.containsKey(partition) || revoking.containsKey(partition);
    }

    void transitionTo(State next, int newEpoch) {
        state = next;
        if (newEpoch != epoch) {
            previousEpoch = epoch;
            epoch = newEpoch;
        }
    }

    void leaveTemporarily() {
        transitionTo(State.STABLE, STATIC_LEAVE_EPOCH);
        revoking.clear();
        assigned.replaceAll((_, _) -> 0);
    }

    void setSessionTimer(EventLoop.@Nullable Timer timer) {
        if (sessionTimer != null) {
            sessionTimer.cancel();
        }
        sessionTimer = timer;
    }

    boolean hasRebalanceTimer() {
        return rebalanceTimer != null;
    }

    void setRebalanceTimer(EventLoop.@Nullable Timer timer) {
        if (rebalanceTimer != null) {
            rebalanceTimer.cancel();
        }
        rebalanceTimer = timer;
    }

    void cancelTimers() {
        setSessionTimer(null);
        setRebalanceTimer(null);
    }
}
