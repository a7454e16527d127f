package io.github.kafkatxn.share.internal;

import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.InvalidMetadataException;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.network.ByteBufferSend;
import org.apache.kafka.common.network.NetworkSend;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/**
 * A connection to a partition leader. It first asks for the API versions of the broker, then sends one request at a
 * time.
 */
final class LeaderConnection {
    /** The first version whose response contains the finalized features. */
    private static final short API_VERSIONS_VERSION = 3;

    private enum State {
        CONNECTING,
        WAITING_FOR_RESPONSE,
        IDLE,
        FAILED
    }

    final Node node;
    private State state = State.CONNECTING;
    private Consumer<ByteBuffer> responseHandler = _ -> {};
    private Optional<String> missing = Optional.empty();
    private @Nullable RuntimeException failure;
    private boolean mayLeadToWrongBroker;

    LeaderConnection(Node node) {
        this.node = node;
    }

    /**
     * {@return the id of the connection to a broker} It contains the address, because a restarted broker may have a new
     * one.
     */
    static String id(Node node) {
        return node.idString() + "@" + node.host() + ":" + node.port();
    }

    boolean isConnecting() {
        return state == State.CONNECTING;
    }

    /** {@return whether the broker has to do something before the next request} */
    boolean isWaiting() {
        return state == State.CONNECTING || state == State.WAITING_FOR_RESPONSE;
    }

    /** {@return why the connection is unusable} */
    Optional<RuntimeException> failure() {
        return Optional.ofNullable(failure);
    }

    /** {@return the feature or API that the broker lacks} Known after the response to ApiVersions. */
    Optional<String> missing() {
        return missing;
    }

    /**
     * A broker that does not lead or know a partition may not be {@link #node}, for example after a stale DNS entry.
     */
    void noteErrors(Collection<Errors> errors) {
        mayLeadToWrongBroker = errors.stream().anyMatch(error -> error.exception() instanceof InvalidMetadataException);
    }

    /** {@return false if a new connection may reach the right broker, or find that a missing feature was enabled} */
    boolean isReusable() {
        return missing.isEmpty() && !mayLeadToWrongBroker;
    }

    void sendApiVersions(Selector selector, int correlationId, String clientId) {
        RequestHeader header = new RequestHeader(ApiKeys.API_VERSIONS, API_VERSIONS_VERSION, clientId, correlationId);
        ApiVersionsRequest request = new ApiVersionsRequest.Builder(API_VERSIONS_VERSION).build(API_VERSIONS_VERSION);
        responseHandler = response -> {
            ApiVersionsResponseData versions =
                    ((ApiVersionsResponse) AbstractResponse.parseResponse(response, header)).data();
            Errors error = Errors.forCode(versions.errorCode());
            if (error != Errors.NONE && error != Errors.UNSUPPORTED_VERSION) {
                throw new DisconnectException("node " + node + " has answered ApiVersions with " + error);
            }
            missing = ShareCapability.missing(versions);
        };
        state = State.WAITING_FOR_RESPONSE;
        selector.send(new NetworkSend(id(node), request.toSend(header)));
    }

    void send(Selector selector, ByteBuffer request, Consumer<ByteBuffer> handler) {
        responseHandler = handler;
        state = State.WAITING_FOR_RESPONSE;
        selector.send(new NetworkSend(id(node), ByteBufferSend.sizePrefixed(request)));
    }

    void receive(ByteBuffer response) {
        state = State.IDLE;
        responseHandler.accept(response);
    }

    void fail(RuntimeException reason) {
        state = State.FAILED;
        failure = reason;
    }
}
