package io.github.kafkatxn.cluster.internal.net;

import io.github.kafkatxn.cluster.internal.api.ApiRegistry;
import io.github.kafkatxn.cluster.internal.api.Call;
import io.github.kafkatxn.cluster.internal.api.ClientConnection;
import io.github.kafkatxn.cluster.internal.fault.ResponseAction;
import io.github.kafkatxn.cluster.internal.fault.UnfinishedRequest;
import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.node.EventLoop;
import io.github.kafkatxn.cluster.internal.wire.Encoder;
import io.github.kafkatxn.cluster.internal.wire.RequestFrame;
import java.nio.ByteBuffer;
import java.util.OptionalInt;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The request that a connection is handling now. */
final class RequestInProgress implements UnfinishedRequest {
    private static final Logger LOG = LoggerFactory.getLogger(RequestInProgress.class);

    private final ServerConnection connection;
    private final NodeServer server;
    private final RequestFrame frame;
    private final int size;
    private final ApiRegistry.Entry entry;
    private boolean finished;

    RequestInProgress(
            ServerConnection connection, NodeServer server, RequestFrame frame, int size, ApiRegistry.Entry entry) {
        this.connection = connection;
        this.server = server;
        this.frame = frame;
        this.size = size;
        this.entry = entry;
    }

    @Override
    public int node() {
        return server.nodeId();
    }

    @Override
    public EventLoop loop() {
        return server.loop();
    }

    @Override
    public ClusterImage image() {
        return server.image().current();
    }

    @Override
    public RequestFrame request() {
        return frame;
    }

    @Override
    public int size() {
        return size;
    }

    @Override
    public OptionalInt sender() {
        return PeerConnection.sender(frame.clientId());
    }

    @Override
    public boolean isOpen() {
        return connection.isOpen();
    }

    @Override
    public void handle(ApiMessage request, ClusterImage image, Consumer<ResponseAction> then) {
        if (finished) {
            return;
        }
        HandlerCall call = new HandlerCall(request, then);
        call.guarded(() -> server.image().runWith(image, () -> ApiRegistry.dispatch(entry, call)))
                .run();
    }

    @Override
    public void finish(ResponseAction action) {
        if (finished) {
            return;
        }
        finished = true;
        switch (action.kind()) {
            case SEND -> send(action.response().orElseThrow());
            case NO_RESPONSE -> connection.readNext();
            case CLOSE_CONNECTION -> connection.close();
            case STOP_RESPONDING -> connection.stopResponding();
        }
    }

    private void send(ApiMessage response) {
        ByteBuffer encoded = encode(response);
        RandomDelays.OF_BUILD.respond(loop(), response, () -> connection.respond(encoded));
    }

    private @Nullable ByteBuffer encode(ApiMessage response) {
        try {
            return Encoder.response(frame.format(), frame.version(), frame.correlationId(), response);
        } catch (RuntimeException e) {
            LOG.error("Node {} cannot encode its response to {}: {}", server.nodeId(), frame, response, e);
            return null;
        }
    }

    /** Gives the request to its handler, and the result of the handler to the fault rules. */
    private final class HandlerCall implements Call<ApiMessage> {
        private final ApiMessage request;
        private final Consumer<ResponseAction> then;
        private boolean completed;

        HandlerCall(ApiMessage request, Consumer<ResponseAction> then) {
            this.request = request;
            this.then = then;
        }

        @Override
        public ApiMessage request() {
            return request;
        }

        @Override
        public short version() {
            return frame.version();
        }

        @Override
        public String clientId() {
            return frame.clientId();
        }

        @Override
        public String principal() {
            return connection.principal();
        }

        @Override
        public ClientConnection connection() {
            return connection;
        }

        @Override
        public void answer(ApiMessage response) {
            complete(ResponseAction.send(response));
        }

        @Override
        public void noAnswer() {
            complete(ResponseAction.NO_RESPONSE);
        }

        @Override
        public void disconnect() {
            complete(ResponseAction.CLOSE_CONNECTION);
        }

        @Override
        public Runnable guarded(Runnable next) {
            return () -> {
                try {
                    next.run();
                } catch (RuntimeException | Error e) {
                    LOG.error("Node {} closes a connection because handling {} failed", server.nodeId(), frame, e);
                    // Bypasses the fault rules, because one of them may have thrown the exception.
                    finish(ResponseAction.CLOSE_CONNECTION);
                }
            };
        }

        private void complete(ResponseAction action) {
            if (!completed) {
                completed = true;
                guarded(() -> then.accept(action)).run();
            }
        }
    }
}
