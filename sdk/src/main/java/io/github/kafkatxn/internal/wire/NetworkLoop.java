package io.github.kafkatxn.internal.wire;

import io.github.kafkatxn.internal.client.Closing;
import io.github.kafkatxn.internal.time.Deadline;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.DefaultHostResolver;
import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.utils.Time;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the network client for the additional requests of one producer.
 *
 * <p>If a connection is ready, the calling thread sends its request and reads the response itself. To use another
 * thread for that would add a tenth to the response time of the broker. The network thread does everything else, for
 * example it connects. The resolution of host names and the login can take longer than the deadline of a call.
 *
 * <p>If a caller stops waiting for a response, the connection is closed. Otherwise the next request would wait for the
 * response, too, because a broker processes the requests of a connection one after the other.
 */
final class NetworkLoop implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(NetworkLoop.class);

    /** How often to look for an available broker while all brokers are in their reconnect back-off. */
    private static final long BACKOFF_CHECK_MILLIS = 20;

    private static final long IDLE_CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Queue<PendingRequest> submitted = new ConcurrentLinkedQueue<>();
    private final List<PendingRequest> unsent = new ArrayList<>();
    private final List<PendingRequest> inFlight = new ArrayList<>();
    private final BrokerAddresses addresses = new BrokerAddresses(new DefaultHostResolver());
    private final KafkaClient client;
    private final KnownBrokers brokers;
    private final int requestTimeoutMillis;

    /**
     * If a login can block, only the network thread uses the client. A connection logs in again when its session ends,
     * and a caller would miss its deadline.
     */
    private final boolean loginsNeverBlock;

    /**
     * The thread with this lock runs the network client. The network thread keeps it until all submitted requests are
     * complete.
     */
    private final ReentrantLock clientLock = new ReentrantLock();

    private volatile @Nullable Thread thread;
    private volatile boolean closing;
    private volatile boolean clientClosed;

    NetworkLoop(KafkaClient client, KnownBrokers brokers, int requestTimeoutMillis, boolean loginsNeverBlock) {
        this.client = client;
        this.brokers = brokers;
        this.requestTimeoutMillis = requestTimeoutMillis;
        this.loginsNeverBlock = loginsNeverBlock;
    }

    /**
     * Sends a request and waits for the response on the calling thread. Any thread may call this. An interrupt does not
     * end the wait; the interrupt flag is set again afterwards. If another thread submits a request meanwhile, the
     * network thread completes both.
     *
     * @param deadline when to give up
     * @return false if the caller must submit the request to the network thread, because no connection to the broker is
     *     ready or another thread runs the client
     */
    boolean sendOnCallingThread(PendingRequest request, Deadline deadline) {
        if (!loginsNeverBlock || request.node == null || !clientLock.tryLock()) {
            return false;
        }
        // The selector does not wait while the interrupt flag is set.
        boolean interrupted = Thread.interrupted();
        try {
            if (clientClosed || !isConnected(request.node) || !trySend(request, Time.SYSTEM.milliseconds())) {
                return false;
            }
            while (!request.isDone() && !closing && submitted.isEmpty() && !deadline.hasPassed()) {
                runOrFailAll(() -> poll(deadline.remaining().toMillis() + 1));
                interrupted |= Thread.interrupted();
            }
            if (closing) {
                request.fail(producerClosed());
            }
            if (deadline.hasPassed()) {
                request.failAtDeadline(deadline);
                closeTimedOutConnections();
            }
            return true;
        } finally {
            clientLock.unlock();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Hands a request over to the network thread. Any thread may call this. */
    void submit(PendingRequest request) {
        submitted.add(request);
        if (clientClosed) {
            request.fail(producerClosed());
        }
        wakeup();
    }

    /** Makes the network thread close the connection of a request that has timed out. Any thread may call this. */
    void requestTimedOut() {
        client.wakeup();
    }

    /** Ends the network thread and fails all requests. Any thread may call this. */
    void close() {
        closing = true;
        wakeup();
    }

    @Override
    public void run() {
        thread = Thread.currentThread();
        try {
            while (!closing) {
                if (submitted.isEmpty()) {
                    LockSupport.parkNanos(this, IDLE_CHECK_NANOS);
                    closeIdleConnection();
                } else {
                    completeSubmitted();
                }
                // park() does not wait while the interrupt flag is set.
                Thread.interrupted();
            }
        } finally {
            closeClient();
        }
    }

    /**
     * Each poll closes one connection that has reached {@code connections.max.idle.ms}. A load balancer may drop an
     * older connection silently, and the next request would then wait for its timeout.
     */
    private void closeIdleConnection() {
        if (!closing && submitted.isEmpty() && clientLock.tryLock()) {
            try {
                poll(0);
            } catch (RuntimeException | LinkageError e) {
                LOG.debug("Could not check the idle connections; the next request will report the error", e);
            } finally {
                clientLock.unlock();
            }
        }
    }

    private void closeClient() {
        clientLock.lock();
        try {
            clientClosed = true;
            failAll(producerClosed());
            Closing.quietly(client, "network client");
        } finally {
            clientLock.unlock();
        }
    }

    private void completeSubmitted() {
        clientLock.lock();
        try {
            do {
                runOrFailAll(this::sendAndPoll);
            } while (!closing && !(unsent.isEmpty() && inFlight.isEmpty()));
        } finally {
            clientLock.unlock();
        }
    }

    private void runOrFailAll(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException | Error e) {
            LOG.warn("Unexpected error in the network client; failing its requests and closing their connections", e);
            // After a LinkageError, kafka-clients has other internals than expected, and the caller uses KafkaProducer.
            failAll(
                    e instanceof LinkageError
                            ? e
                            : new DisconnectException("the connection was closed after an error", e));
        }
    }

    private void wakeup() {
        LockSupport.unpark(thread);
        client.wakeup();
    }

    /** Polls first, to detect whether the broker has closed the connection. */
    private boolean isConnected(Node node) {
        runOrFailAll(() -> poll(0));
        return client.isReady(node, Time.SYSTEM.milliseconds());
    }

    private void sendAndPoll() {
        for (PendingRequest next = submitted.poll(); next != null; next = submitted.poll()) {
            unsent.add(next);
        }
        closeTimedOutConnections();
        followCluster();
        long now = Time.SYSTEM.milliseconds();
        unsent.removeIf(request -> request.isDone() || trySend(request, now));
        poll(unsent.isEmpty() ? Long.MAX_VALUE : BACKOFF_CHECK_MILLIS);
    }

    private void poll(long timeoutMillis) {
        for (ClientResponse response : client.poll(timeoutMillis, Time.SYSTEM.milliseconds())) {
            if (response.responseBody() instanceof MetadataResponse metadata) {
                brokers.update(metadata);
            }
        }
        for (PendingRequest request : inFlight) {
            if (request.mayHaveReachedWrongBroker()) {
                client.disconnect(request.destination());
            }
        }
        if (brokers.needsRebootstrap(0, 0)) {
            // The client closes its connections in its next poll. That must not fail the next request.
            client.poll(0, Time.SYSTEM.milliseconds());
        }
        followCluster();
        inFlight.removeIf(PendingRequest::isCompletedByClient);
    }

    private void followCluster() {
        brokers.followProducer();
        brokers.closeOutdatedConnections(client::disconnect);
    }

    private void closeTimedOutConnections() {
        for (Iterator<PendingRequest> all = inFlight.iterator(); all.hasNext(); ) {
            PendingRequest request = all.next();
            if (request.isDone()) {
                all.remove();
                client.disconnect(request.destination());
            }
        }
    }

    /** {@return whether the request was sent or has failed} Otherwise the network thread tries again later. */
    private boolean trySend(PendingRequest request, long now) {
        try {
            Node node = target(request, now);
            if (node == null) {
                return false;
            }
            request.setDestination(node.idString());
            if (client.connectionDelay(node, now) == 0) {
                // ready() now connects. This can fail at once, for example if the DNS does not know the host name.
                request.countConnectionAttempt();
                brokers.connecting(node);
            }
            if (client.ready(node, now)) {
                brokers.connected(node);
                send(request, node, now);
                return true;
            }
            failIfUnreachable(request, node);
        } catch (RuntimeException | LinkageError e) {
            // The request cannot be encoded, a host name is unknown, or kafka-clients has other internals.
            request.fail(e);
        }
        return request.isDone();
    }

    private @Nullable Node target(PendingRequest request, long now) {
        if (request.node != null) {
            return request.node;
        }
        brokers.resolveBootstrapServers();
        if (brokers.fetchNodes().isEmpty()) {
            return null; // The producer bootstraps.
        }
        Node node = client.leastLoadedNode(now).node();
        if (node == null) {
            brokers.fetchNodes().forEach(unreachable -> failIfAuthenticationFailed(request, unreachable));
        } else if (request.isConnectionSlow() && !client.isReady(node, now)) {
            // A frozen broker accepts the connection, and the client would wait for it until the deadline.
            return brokers.fetchNodes().stream()
                    .filter(other -> client.connectionDelay(other, now) == 0 && !brokers.isUnreachable(other))
                    .findFirst()
                    .orElse(node);
        }
        return node;
    }

    /**
     * Fails a request if the client could not connect for it to any address of its broker. An older failure does not
     * count, because the client connects again after the back-off.
     */
    private void failIfUnreachable(PendingRequest request, Node node) {
        if (!client.connectionFailed(node)) {
            if (request.connectionAttempts() == 0) {
                request.countConnectionAttempt(); // An earlier request has begun this attempt.
            }
        } else {
            failIfAuthenticationFailed(request, node);
            int attempts = request.connectionAttempts();
            if (request.node != null && attempts > 0 && attempts >= addresses.count(node)) {
                request.fail(new DisconnectException("node " + node + " cannot be reached"));
            }
        }
    }

    private void failIfAuthenticationFailed(PendingRequest request, Node node) {
        AuthenticationException authenticationError = client.authenticationException(node);
        if (authenticationError != null) {
            request.fail(authenticationError);
        }
    }

    private void send(PendingRequest request, Node node, long now) {
        if (!request.beginSending()) {
            return;
        }
        client.send(
                client.newClientRequest(node.idString(), request.builder, now, true, requestTimeoutMillis, request),
                now);
        inFlight.add(request);
    }

    /** Fails the requests before it closes the connections, because that can throw an exception, too. */
    private void failAll(Throwable reason) {
        List<PendingRequest> pending = new ArrayList<>(inFlight);
        pending.addAll(unsent);
        inFlight.clear();
        unsent.clear();
        pending.forEach(request -> request.fail(reason));
        for (PendingRequest next = submitted.poll(); next != null; next = submitted.poll()) {
            next.fail(reason);
        }
        try {
            pending.stream()
                    .map(PendingRequest::destination)
                    .filter(node -> !node.isEmpty())
                    .distinct()
                    .forEach(client::disconnect);
        } catch (RuntimeException | Error e) {
            LOG.warn("Could not close a connection", e);
        }
    }

    private static KafkaException producerClosed() {
        return new KafkaException("the producer is closed");
    }
}
