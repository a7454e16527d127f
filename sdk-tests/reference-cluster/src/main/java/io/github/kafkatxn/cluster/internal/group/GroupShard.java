package io.github.kafkatxn.cluster.internal.group;

import io.github.kafkatxn.cluster.internal.log.LedPartition;
import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** The groups of one partition of {@code __consumer_offsets} that this node leads. */
public final class GroupShard {
    private final GroupStore store;
    private final ClassicRebalance rebalance;
    private final ClassicJoin join;
    private final ClassicProtocol classic;
    private final ConsumerGroupProtocol consumer;
    private final ShareGroupProtocol share;
    private final OffsetManager offsets;
    private final GroupAdmin admin;

    /** Loads groups and offsets from the log, and starts a new session for each member. */
    GroupShard(GroupContext context, LedPartition partition) {
        store = new GroupStore(context, partition);
        rebalance = new ClassicRebalance(store);
        join = new ClassicJoin(store, rebalance);
        consumer = new ConsumerGroupProtocol(store);
        share = new ShareGroupProtocol(store);
        classic = new ClassicProtocol(store, rebalance, consumer);
        offsets = new OffsetManager(store, classic);
        admin = new GroupAdmin(store);
        for (Group group : List.copyOf(store.groups())) {
            switch (group) {
                case ConsumerGroup consumerGroup -> consumer.startSessions(consumerGroup);
                case ShareGroup shareGroup -> share.startSessions(shareGroup);
                case ClassicGroup classicGroup ->
                    classicGroup.members().forEach(member -> rebalance.restartSession(classicGroup, member));
            }
        }
        dropDeletedTopics(context.image().get());
    }

    /** {@return the handler of JoinGroup} */
    public ClassicJoin join() {
        return join;
    }

    /** {@return the handler of SyncGroup, Heartbeat and LeaveGroup} */
    public ClassicProtocol classic() {
        return classic;
    }

    /** {@return the handler of ConsumerGroupHeartbeat} */
    public ConsumerGroupProtocol consumer() {
        return consumer;
    }

    /** {@return the handler of ShareGroupHeartbeat} */
    public ShareGroupProtocol share() {
        return share;
    }

    /** {@return the handler of offset requests} */
    public OffsetManager offsets() {
        return offsets;
    }

    /** {@return the handler that lists, describes and deletes groups} */
    public GroupAdmin admin() {
        return admin;
    }

    /**
     * Returns the committed offsets of a group.
     *
     * @param group the group id
     * @return the offsets, by partition
     */
    public Map<TopicPartition, CommittedOffset> committed(String group) {
        return Map.copyOf(store.offsets().committed(group));
    }

    /**
     * Whether a group reads a topic.
     *
     * @param group the group id
     * @param topic the name of the topic
     * @return whether a member has subscribed to the topic, or the group has committed an offset for it
     */
    public boolean reads(String group, String topic) {
        return store.find(group).filter(found -> found.isSubscribedTo(topic)).isPresent()
                || committed(group).keySet().stream()
                        .anyMatch(partition -> partition.topic().equals(topic));
    }

    /**
     * Returns the pending offsets of a group, which belong to open transactions.
     *
     * @param group the group id
     * @return the offsets, by producer id and partition
     */
    public Map<Long, Map<TopicPartition, CommittedOffset>> pending(String group) {
        return Map.copyOf(store.offsets().pending(group));
    }

    void endTransaction(long producerId, boolean commit) {
        store.offsets().endTransaction(producerId, commit);
    }

    void dropDeletedTopics(ClusterImage now) {
        store.deleteOffsets((_, offset) -> now.topic(offset.topicId()).isEmpty());
    }

    void resign() {
        for (Group group : List.copyOf(store.groups())) {
            switch (group) {
                case ConsumerGroup consumerGroup -> consumerGroup.cancelTimers();
                case ShareGroup shareGroup -> shareGroup.cancelTimers();
                case ClassicGroup classicGroup -> rebalance.resign(classicGroup);
            }
        }
    }
}
