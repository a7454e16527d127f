package io.github.kafkatxn.cluster.internal.net;

import io.github.kafkatxn.cluster.internal.metadata.NodeInfo;
import io.github.kafkatxn.cluster.internal.metadata.NodeSettings;
import io.github.kafkatxn.cluster.internal.node.EventLoop.Timer;
import io.github.kafkatxn.cluster.internal.node.Peers.Failure;
import io.github.kafkatxn.cluster.internal.node.Peers.Reply;
import io.github.kafkatxn.cluster.internal.wire.Encoder;
import io.github.kafkatxn.cluster.internal.wire.FrameReader;
import io.github.kafkatxn.cluster.internal.wire.MessageFormat;
import io.github.kafkatxn.cluster.internal.wire.ResponseFrame;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection to another node. It requests the supported API versions, logs in if necessary, and then sends the
 * requests in order. If the other node does not respond within the request timeout, this node closes the connection. A
 * closed connection is never reopened; {@link PeerConnections} creates a new one.
 */
final class PeerConnection implements NioLoop.ReadyListener {
    /** The start of the {@code client.id} of nodes. It distinguishes their requests from those of clients. */
    private static final String CLIENT_ID_PREFIX = "reference-cluster-node-";

    private static final Logger LOG = LoggerFactory.getLogger(PeerConnection.class);
    private static final short API_VERSIONS_VERSION = 3;
    private static final short SASL_VERSION = 1;

    private final Deque<SentRequest> inFlight = new ArrayDeque<>();
    private final List<UnsentRequest> unsent = new ArrayList<>();
    private final Map<Short, VersionRange> versions = new HashMap<>();
    private final NioLoop loop;
    private final String clientId;
    private final Settings settings;
    private final Runnable onClosed;
    private final SocketChannel channel;
    private final SelectionKey key;
    private final FrameReader reader;
    private final FrameWriter writer;
    private @Nullable Timer requestTimeout;
    private boolean ready;
    private boolean closed;
    private int nextCorrelationId;

    /**
     * The settings of connections between nodes.
     *
     * @param frameLimit the maximum size of a response in bytes
     * @param requestTimeoutMs the time after which a connection without a response is closed
     * @param credentials the credentials of the nodes; empty if they need not log in
     * @param caps the highest versions of API keys that this node supports
     * @param address the addresses of the nodes
     */
    record Settings(
            int frameLimit,
            long requestTimeoutMs,
            Optional<PeerCredentials> credentials,
            Map<Short, Short> caps,
            ListenAddress address) {
        static Settings of(NodeSettings settings, Map<Short, Short> caps, ListenAddress address) {
            return new Settings(
                    Math.toIntExact(settings.number("socket.request.max.bytes")),
                    settings.number("request.timeout.ms"),
                    PeerCredentials.of(settings),
                    caps,
                    address);
        }

        /**
         * Returns the highest version that both nodes support. It can be lower than the lowest version that is wanted.
         */
        int highest(short key, VersionRange wanted, VersionRange supported) {
            int own = caps.getOrDefault(key, wanted.max());
            return Math.min(own, Math.min(supported.max(), wanted.max()));
        }
    }

    private record SentRequest(MessageFormat format, short version, int correlationId, long sentNanos, Reply reply) {}

    private record UnsentRequest(ApiMessage request, VersionRange versions, Reply reply) {}

    PeerConnection(NioLoop loop, int from, NodeInfo to, Settings settings, Runnable onClosed) throws IOException {
        this.loop = loop;
        this.clientId = CLIENT_ID_PREFIX + from;
        this.settings = settings;
        this.onClosed = onClosed;
        this.channel = SocketChannel.open();
        channel.configureBlocking(false);
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
        boolean connected = channel.connect(settings.address().ofPeer(to.port()));
        this.key = channel.register(loop.selector(), SelectionKey.OP_CONNECT, this);
        this.reader = new FrameReader(settings.frameLimit());
        this.writer = new FrameWriter(channel, key);
        if (connected) {
            handshake();
        }
    }

    /** {@return the id of the node with this {@code client.id}; empty if it belongs to a client} */
    static OptionalInt sender(String clientId) {
        if (!clientId.startsWith(CLIENT_ID_PREFIX)) {
            return OptionalInt.empty();
        }
        try {
            return OptionalInt.of(Integer.parseInt(clientId.substring(CLIENT_ID_PREFIX.length())));
        } catch (NumberFormatException _) {
            return OptionalInt.empty();
        }
    }

    void send(ApiMessage request, VersionRange wanted, Reply reply) {
        if (closed) {
            reply.failed(Failure.UNREACHABLE);
        } else if (ready) {
            sendInCommonVersion(request, wanted, reply);
        } else {
            unsent.add(new UnsentRequest(request, wanted, reply));
        }
    }

    @Override
    public void onReady(SelectionKey selected) {
        try {
            if (selected.isValid() && selected.isConnectable() && channel.finishConnect()) {
                handshake();
            }
            if (selected.isValid() && selected.isWritable()) {
                writer.flush();
            }
            if (selected.isValid() && selected.isReadable()) {
                read();
            }
        } catch (IOException | RuntimeException e) {
            LOG.debug("{} lost its connection to another node", clientId, e);
            close();
        }
    }

    /** Closes the connection. All requests without a response fail. */
    void close() {
        if (closed) {
            return;
        }
        closed = true;
        if (requestTimeout != null) {
            requestTimeout.cancel();
        }
        try {
            channel.close();
        } catch (IOException e) {
            LOG.debug("{} could not close a connection to another node", clientId, e);
        }
        onClosed.run();
        List<Reply> sentReplies = inFlight.stream().map(SentRequest::reply).toList();
        List<Reply> unsentReplies = unsent.stream().map(UnsentRequest::reply).toList();
        inFlight.clear();
        unsent.clear();
        sentReplies.forEach(reply -> NioLoop.guarded(() -> reply.failed(Failure.DISCONNECTED)));
        unsentReplies.forEach(reply -> NioLoop.guarded(() -> reply.failed(Failure.UNREACHABLE)));
    }

    private void handshake() throws IOException {
        key.interestOps(SelectionKey.OP_READ);
        ApiVersionsRequestData request = new ApiVersionsRequestData()
                .setClientSoftwareName("kafka-txn-reference-cluster")
                .setClientSoftwareVersion("1");
        write(request, API_VERSIONS_VERSION, then(response -> onVersions((ApiVersionsResponseData) response)));
    }

    private void onVersions(ApiVersionsResponseData response) {
        response.apiKeys()
                .forEach(api -> versions.put(api.apiKey(), new VersionRange(api.minVersion(), api.maxVersion())));
        settings.credentials().ifPresentOrElse(this::logIn, this::sendAll);
    }

    private void logIn(PeerCredentials credentials) {
        writeOrClose(new SaslHandshakeRequestData().setMechanism("PLAIN"), SASL_VERSION, then(_ -> {
            SaslAuthenticateRequestData token = new SaslAuthenticateRequestData().setAuthBytes(credentials.token());
            writeOrClose(token, SASL_VERSION, then(_ -> sendAll()));
        }));
    }

    private void sendAll() {
        ready = true;
        List<UnsentRequest> all = List.copyOf(unsent);
        unsent.clear();
        all.forEach(request -> send(request.request(), request.versions(), request.reply()));
    }

    private Reply then(Consumer<ApiMessage> next) {
        return new Reply() {
            @Override
            public void answered(short version, ApiMessage response) {
                next.accept(response);
            }

            @Override
            public void failed(Failure failure) {
                LOG.debug("{} lost a connection to another node during the handshake: {}", clientId, failure);
            }
        };
    }

    private void sendInCommonVersion(ApiMessage request, VersionRange wanted, Reply reply) {
        VersionRange supported = versions.get(request.apiKey());
        int version = supported == null ? -1 : settings.highest(request.apiKey(), wanted, supported);
        if (supported == null || version < wanted.min() || version < supported.min()) {
            reply.failed(Failure.UNSUPPORTED);
            return;
        }
        writeOrClose(request, (short) version, reply);
    }

    private void writeOrClose(ApiMessage request, short version, Reply reply) {
        try {
            write(request, version, reply);
        } catch (IOException e) {
            LOG.debug("{} lost its connection to another node", clientId, e);
            close();
        }
    }

    private void write(ApiMessage request, short version, Reply reply) throws IOException {
        MessageFormat format = MessageFormat.of(request.apiKey()).orElseThrow();
        int correlationId = nextCorrelationId++;
        inFlight.add(new SentRequest(format, version, correlationId, System.nanoTime(), reply));
        if (requestTimeout == null) {
            requestTimeout = loop.afterRealTime(settings.requestTimeoutMs(), this::checkTimeout);
        }
        writer.write(Encoder.request(format, version, correlationId, clientId, request));
    }

    /** Closes the connection if the oldest request has timed out. Otherwise checks again when it will time out. */
    private void checkTimeout() {
        requestTimeout = null;
        SentRequest oldest = inFlight.peek();
        if (oldest == null) {
            return;
        }
        long waitedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - oldest.sentNanos());
        if (waitedMs >= settings.requestTimeoutMs()) {
            LOG.info(
                    "{} closes a connection because another node did not respond to {} within {} ms",
                    clientId,
                    oldest.format().name(),
                    waitedMs);
            close();
        } else {
            requestTimeout = loop.afterRealTime(settings.requestTimeoutMs() - waitedMs, this::checkTimeout);
        }
    }

    private void read() throws IOException {
        while (!closed) {
            switch (reader.read(channel)) {
                case WAITING -> {
                    return;
                }
                case CLOSED -> close();
                case COMPLETE -> complete(reader.take());
            }
        }
    }

    private void complete(ByteBuffer frame) {
        SentRequest request = inFlight.remove();
        ResponseFrame response = ResponseFrame.decode(frame, request.format(), request.version());
        if (response.correlationId() != request.correlationId()) {
            throw new IllegalStateException("received the response with correlation id " + response.correlationId()
                    + ", expected " + request.correlationId());
        }
        NioLoop.guarded(() -> request.reply().answered(request.version(), response.body()));
    }
}
