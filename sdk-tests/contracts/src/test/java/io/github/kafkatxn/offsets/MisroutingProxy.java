package io.github.kafkatxn.offsets;

import io.github.kafkatxn.cluster.ReferenceCluster;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;

/**
 * Stands between clients and the nodes of a reference cluster. It can lead new connections to the wrong node, as a
 * stale DNS entry does. Open connections keep their node.
 */
public final class MisroutingProxy implements AutoCloseable {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final List<Integer> nodePorts;
    private final List<ServerSocket> listeners = new ArrayList<>();
    private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
    private final Map<Integer, Integer> routes = new ConcurrentHashMap<>();

    private interface Io {
        void run() throws IOException;
    }

    public MisroutingProxy(ReferenceCluster cluster) throws IOException {
        nodePorts = Stream.of(cluster.bootstrapServers().split(",", -1))
                .map(Utils::getPort)
                .toList();
        for (int node = 0; node < nodePorts.size(); node++) {
            listeners.add(new ServerSocket(0, 50, LOOPBACK));
        }
        IntStream.range(0, nodePorts.size()).forEach(node -> start(() -> accept(node), listeners.get(node)));
    }

    /** {@return the address of a node for clients} */
    public String address(int node) {
        return "localhost:" + listeners.get(node).getLocalPort();
    }

    /** Leads new connections for a node to this target. */
    public void route(int node, int target) {
        routes.put(node, target);
    }

    private void accept(int node) throws IOException {
        while (true) {
            Socket client = listeners.get(node).accept();
            sockets.add(client);
            int port = nodePorts.get(routes.getOrDefault(node, node));
            start(
                    () -> {
                        Socket broker = new Socket(LOOPBACK, port);
                        start(() -> client.getInputStream().transferTo(broker.getOutputStream()), broker);
                        forwardResponses(new DataInputStream(broker.getInputStream()), client.getOutputStream());
                    },
                    client);
        }
    }

    /** Replaces the addresses of the nodes. In each response, the port follows the host. */
    private void forwardResponses(DataInputStream from, OutputStream to) throws IOException {
        while (true) {
            int size = from.readInt();
            String response = new String(from.readNBytes(size), StandardCharsets.ISO_8859_1);
            for (int node = 0; node < nodePorts.size(); node++) {
                response = response.replace(
                        "localhost" + bytes(nodePorts.get(node)),
                        "localhost" + bytes(listeners.get(node).getLocalPort()));
            }
            to.write((bytes(size) + response).getBytes(StandardCharsets.ISO_8859_1));
        }
    }

    private static String bytes(int value) {
        return new String(ByteBuffer.allocate(Integer.BYTES).putInt(value).array(), StandardCharsets.ISO_8859_1);
    }

    private static void start(Io task, Closeable closedAfterwards) {
        Thread thread = new Thread(
                () -> {
                    try (closedAfterwards) {
                        task.run();
                    } catch (IOException e) {
                        // The client, the node or the proxy has closed the socket.
                    }
                },
                "misrouting-proxy");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() {
        listeners.forEach(listener -> Utils.closeQuietly(listener, "listener"));
        sockets.forEach(socket -> Utils.closeQuietly(socket, "socket"));
    }
}
