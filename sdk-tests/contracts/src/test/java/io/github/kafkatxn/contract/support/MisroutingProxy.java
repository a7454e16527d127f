package io.github.kafkatxn.contract.support;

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
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.common.utils.Utils;

/**
 * Stands between clients and the nodes of a cluster. It can lead new connections to the wrong node, as a stale DNS
 * entry does. Open connections keep their node.
 */
public final class MisroutingProxy implements AutoCloseable {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    /** Both kinds of cluster advertise a host of nine characters. */
    private final String nodeHost;

    private final String advertisedHost;
    private final List<Integer> nodePorts;
    private final List<Address> ofNodes = new ArrayList<>();
    private final List<Address> all = new ArrayList<>();

    private interface Io {
        void run() throws IOException;
    }

    public MisroutingProxy(ReferenceCluster cluster) throws IOException {
        this(cluster.bootstrapServers(), "localhost");
    }

    /**
     * Opens one address for each node.
     *
     * @param servers all nodes of the cluster
     * @param advertisedHost a name of nine characters for the loopback address
     */
    public MisroutingProxy(String servers, String advertisedHost) throws IOException {
        List<String> nodes = List.of(servers.split(",", -1));
        this.advertisedHost = advertisedHost;
        nodeHost = Utils.getHost(nodes.get(0));
        nodePorts = nodes.stream().map(Utils::getPort).toList();
        for (int port : nodePorts) {
            ofNodes.add(new Address(LOOPBACK, 0, port));
        }
    }

    /** {@return the address of a node for clients} */
    public String address(int node) {
        return ofNodes.get(node).toString();
    }

    /** {@return the addresses that the nodes advertise} */
    public List<Address> advertised() {
        return ofNodes;
    }

    /** {@return a further address that leads to the first node, and that no node advertises} */
    public Address addAddress(InetAddress host, int port) throws IOException {
        return new Address(host, port, nodePorts.get(0));
    }

    /** Leads new connections for a node to this target. */
    public void route(int node, int target) {
        ofNodes.get(node).target = nodePorts.get(target);
    }

    /** One port of the proxy. */
    public final class Address {
        private static final int CLOSES = -1;
        private static final int SILENT = -2;

        private final ServerSocket listener;
        private final Queue<Socket> clients = new ConcurrentLinkedQueue<>();
        private volatile int target;
        private volatile boolean frozen;

        private Address(InetAddress host, int port, int target) throws IOException {
            this.listener = new ServerSocket(port, 50, host);
            this.target = target;
            all.add(this);
            start(this::accept, listener);
        }

        public int port() {
            return listener.getLocalPort();
        }

        /** Leads new connections to the first of these servers. */
        public void leadTo(String servers) {
            target = Utils.getPort(servers.split(",", -1)[0]);
        }

        /** Accepts new connections, and never answers. */
        public void fallSilent() {
            target = SILENT;
        }

        /** Answers neither on the open connections nor on new ones. */
        public void freeze() {
            fallSilent();
            frozen = true;
        }

        /** Closes the open connections, and each new one. */
        public void die() {
            target = CLOSES;
            clients.forEach(client -> Utils.closeQuietly(client, "socket"));
        }

        public int acceptedConnections() {
            return clients.size();
        }

        public long openConnections() {
            return clients.stream().filter(client -> !client.isClosed()).count();
        }

        private void accept() throws IOException {
            while (true) {
                Socket client = listener.accept();
                clients.add(client);
                int port = target;
                start(() -> serve(client, port), client);
            }
        }

        private void serve(Socket client, int port) throws IOException {
            if (port == SILENT) {
                client.getInputStream().transferTo(OutputStream.nullOutputStream());
            } else if (port != CLOSES) {
                Socket broker = new Socket(LOOPBACK, port);
                start(() -> client.getInputStream().transferTo(broker.getOutputStream()), broker);
                forwardResponses(new DataInputStream(broker.getInputStream()), client.getOutputStream(), this);
            }
        }

        @Override
        public String toString() {
            return "localhost:" + port();
        }
    }

    /** Replaces the addresses of the nodes. In each response, the port follows the host. */
    private void forwardResponses(DataInputStream from, OutputStream to, Address address) throws IOException {
        while (true) {
            int size = from.readInt();
            String response = new String(from.readNBytes(size), StandardCharsets.ISO_8859_1);
            for (int node = 0; node < nodePorts.size(); node++) {
                response = response.replace(
                        nodeHost + bytes(nodePorts.get(node)),
                        advertisedHost + bytes(ofNodes.get(node).port()));
            }
            if (!address.frozen) {
                to.write((bytes(size) + response).getBytes(StandardCharsets.ISO_8859_1));
            }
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
        for (Address address : all) {
            Utils.closeQuietly(address.listener, "listener");
            address.die();
        }
    }
}
