package io.github.kafkatxn.internal.wire;

import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.Collections;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.RequestCompletionHandler;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.jspecify.annotations.Nullable;

/** A request and its future response. */
final class PendingRequest implements RequestCompletionHandler {
    /** A broker that is not the coordinator, or belongs to another cluster, answers with one of these errors. */
    private static final Set<Errors> WRONG_BROKER = Set.of(
            Errors.NOT_COORDINATOR,
            Errors.COORDINATOR_NOT_AVAILABLE,
            Errors.UNKNOWN_TOPIC_ID,
            Errors.UNKNOWN_TOPIC_OR_PARTITION);

    private static final Duration SLOW_CONNECTION = Duration.ofSeconds(1);

    /** The broker for this request, or null for any broker. */
    final @Nullable Node node;

    final AbstractRequest.Builder<?> builder;
    final CompletableFuture<ClientResponse> response = new CompletableFuture<>();

    /** The broker that the client connects or sends to. Only the thread that runs the network client uses it. */
    private String destination = "";

    /** Either the network client or the caller takes the request, never both. */
    private final AtomicBoolean taken = new AtomicBoolean();

    private int connectionAttempts;
    private Deadline slowConnection = Deadline.in(SLOW_CONNECTION);
    private boolean completedByClient;
    private boolean wrongBroker;

    PendingRequest(@Nullable Node node, AbstractRequest.Builder<?> builder) {
        this.node = node;
        this.builder = builder;
    }

    /** The client opens a connection for this request. */
    void countConnectionAttempt() {
        connectionAttempts++;
        slowConnection = Deadline.in(SLOW_CONNECTION);
    }

    int connectionAttempts() {
        return connectionAttempts;
    }

    /** {@return whether the last attempt to connect takes so long that another broker may be faster} */
    boolean isConnectionSlow() {
        return slowConnection.hasPassed();
    }

    /** {@return whether the request may be handed to a connection} False if the caller has withdrawn it. */
    boolean beginSending() {
        return taken.compareAndSet(false, true);
    }

    /** {@return true if no connection has received the request, and none will} Call this only once. */
    boolean withdraw() {
        return taken.compareAndSet(false, true);
    }

    void setDestination(String node) {
        destination = node;
    }

    /** {@return the id of the broker; empty if none was chosen} */
    String destination() {
        return destination;
    }

    /** {@return whether the request has a response, has failed, or its caller has stopped waiting} */
    boolean isDone() {
        return response.isDone();
    }

    void fail(Throwable reason) {
        response.completeExceptionally(reason);
    }

    /** Fails if there is no response at the deadline. */
    void failAtDeadline(Deadline deadline) {
        if (!isDone()) {
            fail(new TimeoutException(builder.apiKey().name + " was not answered within "
                    + deadline.limit().toMillis() + " ms"));
        }
    }

    /** {@return whether the network client has completed the request} Only for the thread that runs it. */
    boolean isCompletedByClient() {
        return completedByClient;
    }

    /**
     * {@return whether the response suggests that the connection leads to another broker than {@link #node}} A stale
     * DNS entry can cause that, and only a new connection ends it. Only for the thread that runs the network client.
     */
    boolean mayHaveReachedWrongBroker() {
        return wrongBroker;
    }

    @Override
    public void onComplete(ClientResponse result) {
        completedByClient = true;
        if (result.authenticationException() != null) {
            fail(result.authenticationException());
        } else if (result.versionMismatch() != null) {
            fail(result.versionMismatch());
        } else if (result.wasDisconnected()) {
            fail(new DisconnectException("node " + result.destination() + " has not answered " + builder.apiKey().name
                    + (result.wasTimedOut() ? " in time" : ": the connection was lost")));
        } else {
            // All brokers answer a Metadata request alike.
            wrongBroker = node != null
                    && builder.apiKey() != ApiKeys.METADATA
                    && !Collections.disjoint(
                            WRONG_BROKER, result.responseBody().errorCounts().keySet());
            response.complete(result);
        }
    }
}
