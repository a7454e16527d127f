package io.github.kafkatxn.cluster;

import io.github.kafkatxn.cluster.internal.metadata.PartitionInfo;
import io.github.kafkatxn.cluster.internal.net.Node;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * The running nodes of a cluster, and the ports of all nodes that were ever started. Only {@link #require} is
 * thread-safe.
 */
final class RunningNodes {
    private final Map<Integer, Node> running = new ConcurrentSkipListMap<>();
    private final Map<Integer, Integer> ports = new TreeMap<>();
    private final int count;
    private final String host;
    private final IntFunction<Node> factory;

    /** No node runs yet. The ids of the nodes are 0 to {@code count - 1}. */
    RunningNodes(int count, String host, IntFunction<Node> factory) {
        this.count = count;
        this.host = host;
        this.factory = factory;
    }

    String bootstrapServers() {
        return ports.values().stream().map(port -> host + ":" + port).collect(Collectors.joining(","));
    }

    void start(int id) {
        requireId(id);
        if (running.containsKey(id)) {
            throw new IllegalStateException("node " + id + " is already running");
        }
        Node node = factory.apply(id);
        ports.put(id, node.start(ports.getOrDefault(id, 0)));
        running.put(id, node);
    }

    void stop(int id) {
        require(id).stop();
        running.remove(id);
    }

    /** Removes all nodes and returns the steps that stop them. */
    List<Runnable> removeAll() {
        List<Runnable> stops =
                running.values().stream().<Runnable>map(node -> node::stop).toList();
        running.clear();
        return stops;
    }

    Node require(int id) {
        Node node = running.get(requireId(id));
        if (node == null) {
            throw new IllegalStateException("node " + id + " is not running; running nodes: " + running.keySet());
        }
        return node;
    }

    Node requireLeader(TopicPartition partition, PartitionInfo info) {
        if (info.leader() == PartitionInfo.NO_LEADER) {
            throw new IllegalStateException(
                    partition + " has no leader: its replicas are on stopped nodes " + info.replicas());
        }
        return require(info.leader());
    }

    int requireId(int id) {
        if (id < 0 || id >= count) {
            throw new IllegalArgumentException("node " + id + ": it must be from 0 to " + (count - 1));
        }
        return id;
    }

    Stream<Node> all() {
        return running.values().stream();
    }
}
