package io.github.kafkatxn.cluster.internal.net;

import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.NodeInfo;
import io.github.kafkatxn.cluster.internal.node.Peers;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiMessage;

/** The connections of a node to the other nodes, opened when needed. Only the thread of the node may use it. */
final class PeerConnections implements Peers {
    private final Map<Integer, PeerConnection> connections = new HashMap<>();
    private final Set<Integer> unreachable = new TreeSet<>();
    private final int nodeId;
    private final NioLoop loop;
    private final Supplier<ClusterImage> image;
    private final PeerConnection.Settings settings;

    PeerConnections(int nodeId, NioLoop loop, Supplier<ClusterImage> image, PeerConnection.Settings settings) {
        this.nodeId = nodeId;
        this.loop = loop;
        this.image = image;
        this.settings = settings;
    }

    @Override
    public void send(int node, ApiMessage request, VersionRange versions, Reply reply) {
        PeerConnection connection = unreachable.contains(node) ? null : connections.get(node);
        if (connection == null) {
            connection = connect(node).orElse(null);
        }
        if (connection == null) {
            // Fails later, like a real connection. Otherwise a caller that retries at once would loop forever.
            loop.execute(() -> reply.failed(Failure.UNREACHABLE));
        } else {
            connection.send(request, versions, reply);
        }
    }

    /** Closes the connection to a node and opens no new one. Pending requests fail. */
    void cut(int node) {
        unreachable.add(node);
        Optional.ofNullable(connections.get(node)).ifPresent(PeerConnection::close);
    }

    /** Allows connections to a node again. */
    void join(int node) {
        unreachable.remove(node);
    }

    void close() {
        List.copyOf(connections.values()).forEach(PeerConnection::close);
    }

    private Optional<PeerConnection> connect(int node) {
        Optional<NodeInfo> target = image.get().node(node).filter(NodeInfo::alive);
        if (target.isEmpty() || unreachable.contains(node)) {
            return Optional.empty();
        }
        try {
            PeerConnection connection =
                    new PeerConnection(loop, nodeId, target.get(), settings, () -> connections.remove(node));
            connections.put(node, connection);
            return Optional.of(connection);
        } catch (IOException _) {
            return Optional.empty();
        }
    }
}
