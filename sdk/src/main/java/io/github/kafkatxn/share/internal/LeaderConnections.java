package io.github.kafkatxn.share.internal;

import io.github.kafkatxn.internal.client.ClientCompatibility;
import io.github.kafkatxn.internal.client.Closing;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.internal.wire.BrokerAddresses;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.DefaultHostResolver;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.NetworkReceive;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.Errors;

/**
 * Connections to partition leaders for {@link TxnShareAcknowledge}. The network client of kafka-clients cannot send
 * this request, because it does not know the API key. The connections have the security settings and timeouts of the
 * producer. All leaders receive their requests at the same time, one request each.
 *
 * <p>Everything runs on the calling thread, one call at a time. Another thread may call {@link #close}, which ends a
 * running call. An interrupt does not end a call; the interrupt flag is set again afterwards. A call can exceed its
 * deadline while it resolves host names or logs in.
 */
final class LeaderConnections {
    private final Map<String, LeaderConnection> byId = new HashMap<>();
    private final BrokerAddresses addresses = new BrokerAddresses(new DefaultHostResolver());
    private final ReentrantLock lock = new ReentrantLock();
    private final Metrics metrics = new Metrics();
    private final Selector selector;
    private final String clientId;
    private final Duration requestTimeout;
    private final long firstSetupMillis;
    private final long maxSetupMillis;
    private final int sendBuffer;
    private final int receiveBuffer;

    /** How long a connection and its login may take. As in Kafka's clients, this time doubles after it has expired. */
    private long setupMillis;

    private int correlationId;
    private boolean interrupted;
    private boolean closed;
    private volatile boolean closing;

    LeaderConnections(AbstractConfig config) {
        this.clientId = config.getString(CommonClientConfigs.CLIENT_ID_CONFIG);
        this.requestTimeout = Duration.ofMillis(config.getInt(CommonClientConfigs.REQUEST_TIMEOUT_MS_CONFIG));
        this.firstSetupMillis = config.getLong(CommonClientConfigs.SOCKET_CONNECTION_SETUP_TIMEOUT_MS_CONFIG);
        this.maxSetupMillis = config.getLong(CommonClientConfigs.SOCKET_CONNECTION_SETUP_TIMEOUT_MAX_MS_CONFIG);
        this.setupMillis = firstSetupMillis;
        this.sendBuffer = config.getInt(CommonClientConfigs.SEND_BUFFER_CONFIG);
        this.receiveBuffer = config.getInt(CommonClientConfigs.RECEIVE_BUFFER_CONFIG);
        this.selector = ClientCompatibility.newSelector(config, clientId, metrics);
    }

    /**
     * Connects to the brokers that have no connection yet, and asks them for their API versions.
     *
     * @param nodes the brokers
     * @param deadline when to give up
     * @return the connections; an unsuccessful one has a failure
     */
    Map<Node, LeaderConnection> connect(Collection<Node> nodes, Deadline deadline) {
        return runLocked(() -> {
            // A poll detects the connections that a broker has closed, and closes at most one idle connection.
            do {
                pollSelector(Duration.ZERO);
            } while (!selector.disconnected().isEmpty());
            Map<Node, LeaderConnection> connections = new HashMap<>();
            nodes.forEach(node -> connections.put(node, connectionTo(node)));
            long limit = Math.min(setupMillis, Math.min(maxSetupMillis, requestTimeout.toMillis()));
            boolean inTime = awaitWhile(
                    LeaderConnection::isConnecting, connections.values(), deadline.within(Duration.ofMillis(limit)));
            setupMillis = inTime ? firstSetupMillis : 2 * limit;
            awaitResponses(connections.values(), deadline);
            return connections;
        });
    }

    /**
     * Sends one request to each broker and waits for the responses.
     *
     * @param requests the request for each connection, without failed connections
     * @param deadline when to give up
     * @return the error codes of each response; a connection without a response has a failure
     */
    Map<LeaderConnection, Map<TopicIdPartition, Errors>> send(
            Map<LeaderConnection, TxnShareAcknowledge> requests, Deadline deadline) {
        return runLocked(() -> {
            Map<LeaderConnection, Map<TopicIdPartition, Errors>> responses = new HashMap<>();
            requests.forEach((connection, request) -> {
                int id = ++correlationId;
                connection.send(selector, request.toBytes(id, clientId), response -> {
                    Map<TopicIdPartition, Errors> errors = request.read(response, id);
                    connection.noteErrors(errors.values());
                    responses.put(connection, errors);
                });
            });
            awaitResponses(requests.keySet(), deadline);
            return responses;
        });
    }

    Collection<? extends Metric> metrics() {
        return metrics.metrics().values();
    }

    /**
     * Ends a running call and closes the connections.
     *
     * @param deadline when to stop waiting for the call
     */
    void close(Deadline deadline) {
        closing = true;
        selector.wakeup();
        try {
            // The first tryLock also works if the thread is interrupted.
            if (lock.tryLock() || lock.tryLock(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS)) {
                closeConnections();
                lock.unlock();
            }
        } catch (InterruptedException _) {
            // The running call closes the connections.
            Thread.currentThread().interrupt();
        }
    }

    private <T> T runLocked(Supplier<T> call) {
        lock.lock();
        interrupted = false;
        try {
            return call.get();
        } finally {
            if (closing) {
                closeConnections();
            }
            boolean wasInterrupted = interrupted;
            lock.unlock();
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private LeaderConnection connectionTo(Node node) {
        String id = LeaderConnection.id(node);
        LeaderConnection present = byId.get(id);
        if (present != null && present.isReusable()) {
            return present;
        }
        if (present != null) {
            byId.remove(id);
            selector.close(id);
        }
        LeaderConnection connection = new LeaderConnection(node);
        try {
            ClientCompatibility.connect(selector, id, addresses.next(node), sendBuffer, receiveBuffer);
            byId.put(id, connection);
        } catch (IOException e) {
            connection.fail(new DisconnectException("node " + node + " cannot be reached", e));
        }
        return connection;
    }

    private void awaitResponses(Collection<LeaderConnection> connections, Deadline deadline) {
        awaitWhile(LeaderConnection::isWaiting, connections, deadline.within(requestTimeout));
    }

    /** {@return false if some connections still waited at the deadline} It drops those. */
    private boolean awaitWhile(
            Predicate<LeaderConnection> waits, Collection<LeaderConnection> connections, Deadline deadline) {
        while (connections.stream().anyMatch(waits)) {
            if (deadline.hasPassed()) {
                connections.stream()
                        .filter(waits)
                        .forEach(late -> drop(
                                late,
                                new DisconnectException("node " + late.node + " has not answered within "
                                        + deadline.limit().toMillis() + " ms")));
                return false;
            }
            pollSelector(deadline.remaining());
        }
        return true;
    }

    private void pollSelector(Duration timeout) {
        if (closing) {
            throw new KafkaException("the producer is closed");
        }
        interrupted |= Thread.interrupted();
        try {
            selector.poll(timeout.isZero() ? 0 : timeout.toMillis() + 1);
        } catch (IOException e) {
            throw new KafkaException("the selector of the network connections has failed", e);
        }
        selector.disconnected().forEach((id, state) -> {
            LeaderConnection lost = byId.remove(id);
            if (lost != null) {
                AuthenticationException refused = state.exception();
                lost.fail(
                        refused != null
                                ? refused
                                : new DisconnectException("the connection to node " + lost.node + " was lost"));
            }
        });
        byId.forEach((id, connection) -> {
            if (connection.isConnecting() && selector.isChannelReady(id)) {
                connection.sendApiVersions(selector, ++correlationId, clientId);
            }
        });
        for (NetworkReceive receive : List.copyOf(selector.completedReceives())) {
            LeaderConnection connection = byId.get(receive.source());
            if (connection != null) {
                read(connection, receive);
            }
        }
    }

    private void read(LeaderConnection connection, NetworkReceive receive) {
        try {
            connection.receive(receive.payload());
        } catch (DisconnectException e) {
            drop(connection, e);
        } catch (RuntimeException e) {
            drop(connection, new KafkaException("cannot read the response of node " + connection.node, e));
        }
    }

    private void drop(LeaderConnection connection, RuntimeException reason) {
        String id = LeaderConnection.id(connection.node);
        byId.remove(id);
        selector.close(id);
        connection.fail(reason);
    }

    private void closeConnections() {
        if (!closed) {
            closed = true;
            Closing.quietly(selector, "selector");
            metrics.close();
        }
    }
}
