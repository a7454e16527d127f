package io.github.kafkatxn.cluster.internal.metadata;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/**
 * Manages the metadata of the cluster: nodes, topics, partition leaders, configuration and ACLs. After each change it
 * sends a new {@link ClusterImage} to all nodes. Only the thread of the controller may use it.
 */
public final class Controller {
    private final List<Consumer<ClusterImage>> subscribers = new ArrayList<>();
    /** Not part of the image, because the nodes do not enforce quotas. */
    private final Map<ClientQuotaEntity, Map<String, Double>> quotas = new HashMap<>();

    private ClusterImage image;
    private int nextReplica;
    private long nextProducerId;

    /**
     * Creates the controller of a new cluster without nodes and topics.
     *
     * @param clusterId the id of the cluster
     * @param features the finalized features
     */
    public Controller(String clusterId, Map<String, Short> features) {
        this.image = new ClusterImage(0, clusterId, Map.of(), Map.of(), Map.of(), features, Set.of());
    }

    /** {@return the current image} */
    public ClusterImage image() {
        return image;
    }

    /**
     * Sends the current image and all later images to a subscriber.
     *
     * @param subscriber called on the thread of the controller
     * @return ends the subscription
     */
    public Runnable subscribe(Consumer<ClusterImage> subscriber) {
        subscribers.add(subscriber);
        subscriber.accept(image);
        return () -> subscribers.remove(subscriber);
    }

    /**
     * Allocates a block of producer ids.
     *
     * @param count the number of ids
     * @return the first id
     */
    public long takeProducerIds(int count) {
        long first = nextProducerId;
        nextProducerId += count;
        return first;
    }

    /**
     * Registers a running node. It becomes the leader of all partitions that have a replica on it and no leader.
     *
     * @param id the id of the node
     * @param host the host name of the node
     * @param port the port of the node
     */
    public void nodeUp(int id, String host, int port) {
        Map<Integer, NodeInfo> nodes = new HashMap<>(image.nodesById());
        nodes.put(id, new NodeInfo(id, host, port, true));
        publish(
                nodes,
                mapPartitions(partition -> partition.leader() == PartitionInfo.NO_LEADER
                                && partition.replicas().contains(id)
                        ? partition.withLeader(id)
                        : partition),
                image.groupConfigs());
    }

    /**
     * Marks a node as stopped. The next running replica becomes the leader of its partitions. A partition without a
     * running replica has no leader.
     *
     * @param id the id of the node
     */
    public void nodeDown(int id) {
        Map<Integer, NodeInfo> nodes = new HashMap<>(image.nodesById());
        nodes.computeIfPresent(id, (_, node) -> new NodeInfo(id, node.host(), node.port(), false));
        publish(
                nodes,
                mapPartitions(partition -> partition.leader() == id
                        ? partition.withLeader(partition.replicas().stream()
                                .filter(replica -> replica != id && image.isAlive(replica))
                                .findFirst()
                                .orElse(PartitionInfo.NO_LEADER))
                        : partition),
                image.groupConfigs());
    }

    /**
     * Changes the leader of a partition. If the new leader has no replica, it gets one.
     *
     * @param partition the partition
     * @param node the id of the new leader, or {@link PartitionInfo#NO_LEADER}
     */
    public void moveLeader(TopicPartition partition, int node) {
        changeTopic(partition.topic(), topic -> {
            List<PartitionInfo> partitions = new ArrayList<>(topic.partitions());
            PartitionInfo old = partitions.get(partition.partition());
            List<Integer> replicas = new ArrayList<>(old.replicas());
            if (node != PartitionInfo.NO_LEADER && !replicas.contains(node)) {
                replicas.add(node);
            }
            partitions.set(
                    partition.partition(), new PartitionInfo(old.index(), replicas, node, old.leaderEpoch() + 1));
            return new TopicInfo(topic.name(), topic.id(), partitions, topic.configs());
        });
    }

    /**
     * Creates a topic and distributes its leaders over the running nodes.
     *
     * @param name the name; no other topic may have it
     * @param partitions the number of partitions, 1 or more
     * @param replicationFactor the replication factor, at most the number of running nodes
     * @param configs the configuration
     * @return the topic
     */
    public TopicInfo createTopic(String name, int partitions, int replicationFactor, Map<String, String> configs) {
        List<List<Integer>> replicas = new ArrayList<>();
        for (int i = 0; i < partitions; i++) {
            replicas.add(spread(replicationFactor));
        }
        return createTopic(name, replicas, configs);
    }

    /**
     * Creates a topic with a replica assignment.
     *
     * @param name the name; no other topic may have it
     * @param replicas the nodes of each partition, the preferred leader first
     * @param configs the configuration
     * @return the topic
     */
    public TopicInfo createTopic(String name, List<List<Integer>> replicas, Map<String, String> configs) {
        List<PartitionInfo> partitions = new ArrayList<>();
        replicas.forEach(nodes -> partitions.add(newPartition(partitions.size(), nodes)));
        TopicInfo topic = new TopicInfo(name, Uuid.randomUuid(), partitions, configs);
        Map<String, TopicInfo> topics = new HashMap<>(image.topicsByName());
        topics.put(name, topic);
        publish(image.nodesById(), topics, image.groupConfigs());
        return topic;
    }

    /**
     * Adds a topic of an earlier cluster. Its partitions get a leader when a node with a replica starts.
     *
     * @param topic the topic
     */
    public void restoreTopic(TopicInfo topic) {
        Map<String, TopicInfo> topics = new HashMap<>(image.topicsByName());
        topics.put(topic.name(), topic);
        publish(image.nodesById(), topics, image.groupConfigs());
    }

    /**
     * Adds partitions to a topic.
     *
     * @param name the name of the topic
     * @param replicas the nodes of each new partition, the preferred leader first
     */
    public void addPartitions(String name, List<List<Integer>> replicas) {
        changeTopic(name, topic -> {
            List<PartitionInfo> partitions = new ArrayList<>(topic.partitions());
            replicas.forEach(nodes -> partitions.add(newPartition(partitions.size(), nodes)));
            return new TopicInfo(topic.name(), topic.id(), partitions, topic.configs());
        });
    }

    /**
     * Deletes a topic.
     *
     * @param name the name of the topic
     */
    public void deleteTopic(String name) {
        Map<String, TopicInfo> topics = new HashMap<>(image.topicsByName());
        topics.remove(name);
        publish(image.nodesById(), topics, image.groupConfigs());
    }

    /**
     * Replaces the configuration of a topic.
     *
     * @param name the name of the topic
     * @param configs the complete configuration
     */
    public void setTopicConfigs(String name, Map<String, String> configs) {
        changeTopic(name, topic -> new TopicInfo(topic.name(), topic.id(), topic.partitions(), configs));
    }

    /**
     * Replaces the configuration of a group.
     *
     * @param group the group id
     * @param configs the complete configuration
     */
    public void setGroupConfigs(String group, Map<String, String> configs) {
        Map<String, Map<String, String>> all = new HashMap<>(image.groupConfigs());
        all.put(group, Map.copyOf(configs));
        publish(image.nodesById(), image.topicsByName(), all);
    }

    /** {@return a copy of the quotas of all users, client ids and IP addresses} */
    public Map<ClientQuotaEntity, Map<String, Double>> quotas() {
        return Map.copyOf(quotas);
    }

    /**
     * Replaces the quotas of an entity.
     *
     * @param entity a user, a client id, both, or an IP address
     * @param values all its quotas; none removes the entity
     */
    public void setQuotas(ClientQuotaEntity entity, Map<String, Double> values) {
        if (values.isEmpty()) {
            quotas.remove(entity);
        } else {
            quotas.put(entity, Map.copyOf(values));
        }
    }

    /**
     * Replaces all ACLs.
     *
     * @param acls the ACLs
     */
    public void setAcls(Set<AclBinding> acls) {
        publish(image.nodesById(), image.topicsByName(), image.groupConfigs(), image.features(), acls);
    }

    /**
     * Replaces the finalized features.
     *
     * @param features the levels of all features
     */
    public void setFeatures(Map<String, Short> features) {
        publish(image.nodesById(), image.topicsByName(), image.groupConfigs(), features, image.acls());
    }

    /**
     * Selects the nodes for the replicas of a new partition. The preferred leader changes with each call.
     *
     * @param replicationFactor the number of replicas
     * @return the ids of the nodes, the preferred leader first
     */
    public List<Integer> spread(int replicationFactor) {
        List<Integer> alive =
                image.nodes().stream().filter(NodeInfo::alive).map(NodeInfo::id).toList();
        if (replicationFactor < 1 || replicationFactor > alive.size()) {
            throw new IllegalArgumentException("replication factor " + replicationFactor
                    + " is not between 1 and the number of running nodes, " + alive.size());
        }
        List<Integer> replicas = new ArrayList<>();
        for (int i = 0; i < replicationFactor; i++) {
            replicas.add(alive.get((nextReplica + i) % alive.size()));
        }
        nextReplica++;
        return replicas;
    }

    private PartitionInfo newPartition(int index, List<Integer> replicas) {
        int leader = replicas.stream().filter(image::isAlive).findFirst().orElse(PartitionInfo.NO_LEADER);
        return new PartitionInfo(index, replicas, leader, 0);
    }

    private void changeTopic(String name, UnaryOperator<TopicInfo> change) {
        Map<String, TopicInfo> topics = new HashMap<>(image.topicsByName());
        TopicInfo topic = Optional.ofNullable(topics.get(name))
                .orElseThrow(() -> new IllegalArgumentException("topic " + name + " does not exist"));
        topics.put(name, change.apply(topic));
        publish(image.nodesById(), topics, image.groupConfigs());
    }

    private Map<String, TopicInfo> mapPartitions(UnaryOperator<PartitionInfo> change) {
        Map<String, TopicInfo> topics = new TreeMap<>();
        for (TopicInfo topic : image.topics()) {
            List<PartitionInfo> partitions =
                    topic.partitions().stream().map(change).toList();
            topics.put(topic.name(), new TopicInfo(topic.name(), topic.id(), partitions, topic.configs()));
        }
        return topics;
    }

    private void publish(
            Map<Integer, NodeInfo> nodes,
            Map<String, TopicInfo> topics,
            Map<String, Map<String, String>> groupConfigs) {
        publish(nodes, topics, groupConfigs, image.features(), image.acls());
    }

    private void publish(
            Map<Integer, NodeInfo> nodes,
            Map<String, TopicInfo> topics,
            Map<String, Map<String, String>> groupConfigs,
            Map<String, Short> features,
            Set<AclBinding> acls) {
        image = new ClusterImage(image.version() + 1, image.clusterId(), nodes, topics, groupConfigs, features, acls);
        List.copyOf(subscribers).forEach(subscriber -> subscriber.accept(image));
    }
}
