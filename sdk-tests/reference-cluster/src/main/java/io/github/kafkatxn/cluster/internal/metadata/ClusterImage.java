package io.github.kafkatxn.cluster.internal.metadata;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.internals.Topic;

/**
 * The metadata of a cluster at one moment. Immutable: the controller sends a new image to the nodes after each change.
 */
public final class ClusterImage {
    private final long version;
    private final String clusterId;
    private final Map<Integer, NodeInfo> nodes;
    private final Map<String, TopicInfo> topics;
    private final Map<Uuid, TopicInfo> topicsById = new LinkedHashMap<>();
    private final Map<String, Map<String, String>> groupConfigs;
    private final Map<String, Short> features;
    private final Set<AclBinding> acls;

    ClusterImage(
            long version,
            String clusterId,
            Map<Integer, NodeInfo> nodes,
            Map<String, TopicInfo> topics,
            Map<String, Map<String, String>> groupConfigs,
            Map<String, Short> features,
            Set<AclBinding> acls) {
        this.version = version;
        this.clusterId = clusterId;
        this.nodes = new TreeMap<>(nodes);
        this.topics = new TreeMap<>(topics);
        topics.values().forEach(topic -> topicsById.put(topic.id(), topic));
        this.groupConfigs = Map.copyOf(groupConfigs);
        this.features = new TreeMap<>(features);
        this.acls = Set.copyOf(acls);
    }

    /** {@return the number of changes before this image} */
    public long version() {
        return version;
    }

    /** {@return the id of the cluster} */
    public String clusterId() {
        return clusterId;
    }

    /** {@return all nodes, also stopped ones, sorted by id} */
    public Collection<NodeInfo> nodes() {
        return nodes.values();
    }

    /**
     * Finds a node.
     *
     * @param id the id of the node
     * @return the node; empty if it was never started
     */
    public Optional<NodeInfo> node(int id) {
        return Optional.ofNullable(nodes.get(id));
    }

    /**
     * Whether a node is running.
     *
     * @param id the id of the node
     * @return whether it is running
     */
    public boolean isAlive(int id) {
        return node(id).map(NodeInfo::alive).orElse(false);
    }

    /** {@return all topics, sorted by name} */
    public Collection<TopicInfo> topics() {
        return topics.values();
    }

    /**
     * Finds a topic by its name.
     *
     * @param name the name
     * @return the topic; empty if it does not exist
     */
    public Optional<TopicInfo> topic(String name) {
        return Optional.ofNullable(topics.get(name));
    }

    /**
     * Finds a topic that prevents the creation of another one. Kafka treats '.' and '_' in their names as equal.
     *
     * @param name the name of the new topic
     * @return the name of the existing topic; empty if there is none
     */
    public Optional<String> collidingTopic(String name) {
        return topics.keySet().stream()
                .filter(other -> Topic.hasCollision(name, other))
                .findFirst();
    }

    /**
     * Finds a topic by its id.
     *
     * @param id the topic id
     * @return the topic; empty if it does not exist
     */
    public Optional<TopicInfo> topic(Uuid id) {
        return Optional.ofNullable(topicsById.get(id));
    }

    /**
     * Finds a partition.
     *
     * @param partition the topic and number
     * @return the partition; empty if it does not exist
     */
    public Optional<PartitionInfo> partition(TopicPartition partition) {
        return topic(partition.topic()).flatMap(topic -> topic.partition(partition.partition()));
    }

    /**
     * Finds the coordinator of a group, a transactional id or a share partition.
     *
     * @param internalTopic the internal topic of this kind of coordinator
     * @param key the group id, the transactional id, or {@code group:topicId:partition} for a share partition
     * @return the coordinator; empty if the internal topic does not exist or the partition of the key has no leader
     */
    public Optional<NodeInfo> coordinator(String internalTopic, String key) {
        return topic(internalTopic)
                .map(topic -> topic.partitions()
                        .get(InternalTopics.partitionFor(key, topic.partitions().size())))
                .flatMap(partition -> node(partition.leader()))
                .filter(NodeInfo::alive);
    }

    /**
     * Returns the configuration of a group.
     *
     * @param group the group id
     * @return the values that were set, without defaults
     */
    public Map<String, String> groupConfigs(String group) {
        return groupConfigs.getOrDefault(group, Map.of());
    }

    /** {@return the configuration of all groups by group id, without defaults} */
    public Map<String, Map<String, String>> groupConfigs() {
        return groupConfigs;
    }

    /** {@return the finalized features and their levels} */
    public Map<String, Short> features() {
        return features;
    }

    /** {@return the finalized level of {@code transaction.version}} */
    public short transactionVersion() {
        return features.getOrDefault("transaction.version", (short) 0);
    }

    /** {@return the finalized level of {@code share.version}; 0 disables share groups, 3 enables KIP-1289} */
    public short shareVersion() {
        return features.getOrDefault("share.version", (short) 0);
    }

    /** {@return all ACLs; they apply only if the nodes have an authorizer} */
    public Set<AclBinding> acls() {
        return acls;
    }

    Map<Integer, NodeInfo> nodesById() {
        return nodes;
    }

    Map<String, TopicInfo> topicsByName() {
        return topics;
    }
}
