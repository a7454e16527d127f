package io.github.kafkatxn.internal.client;

import static io.github.kafkatxn.internal.client.ProducerInternals.field;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.ClientRequest;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.clients.LeastLoadedNode;
import org.apache.kafka.clients.RequestCompletionHandler;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The network client of a {@link KafkaProducer}. Before its first records in a transaction, a leader is not ready for
 * as long as {@link Spacing} says. The records stay in the producer's buffer meanwhile, as with a slow connection.
 *
 * <p>This class must never keep a request for later. If the records of such a request expire, kafka-clients 4.1.1 gives
 * their memory to other records, and the request would write those to the wrong topic. The only requests that this
 * class adds are the wake-ups of the coordinator.
 *
 * <p>Except for {@link #wakeup}, only the producer's I/O thread calls it.
 */
final class SpacedClient implements KafkaClient {
    private static final Logger LOG = LoggerFactory.getLogger(SpacedClient.class);
    private static final long MILLISECOND = TimeUnit.MILLISECONDS.toNanos(1);

    /** KafkaProducer uses this version of EndTxn only with transaction version 2. */
    private static final short END_OF_VERSION_2 = 5;

    private final KafkaClient client;
    private final LongSupplier nanoTime;
    private final Spacing spacing = new Spacing();

    /** False with {@code max.in.flight.requests.per.connection=1}, where a wake-up would keep records waiting. */
    private final boolean hasRoomForWakeUp;

    /** The producer asks whether its coordinator is ready directly before each request to it. */
    private @Nullable Node lastAsked;

    private @Nullable Node coordinator;
    private long endSentAt;
    private int requestTimeoutMillis;
    private boolean isWakeUpInFlight;

    // Since the last poll.
    private long shortestWait = Long.MAX_VALUE;
    private boolean hasSent;

    /** This version of kafka-clients lacks something that the spacing needs, so each call is only passed on. */
    private boolean isOff;

    SpacedClient(KafkaClient client, boolean hasRoomForWakeUp, LongSupplier nanoTime) {
        this.client = client;
        this.hasRoomForWakeUp = hasRoomForWakeUp;
        this.nanoTime = nanoTime;
    }

    /** Throws if kafka-clients has other fields or further methods, or if the JVM refuses to change a final field. */
    static void install(KafkaProducer<?, ?> producer) throws ReflectiveOperationException {
        for (Method method : KafkaClient.class.getMethods()) {
            var _ = SpacedClient.class.getDeclaredMethod(method.getName(), method.getParameterTypes());
        }
        Object sender =
                Objects.requireNonNull(field(KafkaProducer.class, "sender").get(producer));
        boolean hasOneInFlight =
                field(sender.getClass(), "guaranteeMessageOrder").getBoolean(sender);
        Field client = field(sender.getClass(), "client");
        var original = (KafkaClient) Objects.requireNonNull(client.get(sender));
        // The I/O thread already runs. It may use either client until the first transaction.
        client.set(sender, new SpacedClient(original, !hasOneInFlight, System::nanoTime));
    }

    /** The producer takes records from its buffer only for a leader that is ready. */
    @Override
    public boolean ready(Node node, long now) {
        if (!client.ready(node, now)) {
            return false;
        }
        long wait = isOff ? 0 : spacing.untilTurn(node.idString(), nanoTime.getAsLong());
        if (wait > 0) {
            shortestWait = Math.min(shortestWait, wait);
        }
        return wait == 0;
    }

    @Override
    public boolean isReady(Node node, long now) {
        lastAsked = node;
        return client.isReady(node, now);
    }

    @Override
    public void send(ClientRequest request, long now) {
        unlessOff(() -> observe(request));
        hasSent = true;
        client.send(request, now);
    }

    @Override
    public List<ClientResponse> poll(long timeout, long now) {
        List<ClientResponse> responses = client.poll(isOff ? timeout : shortened(timeout), now);
        unlessOff(() -> {
            responses.forEach(this::observe);
            if (spacing.untilWakeUp(nanoTime.getAsLong()) == 0) {
                spacing.wokeUp();
                wakeCoordinator(System.currentTimeMillis());
            }
        });
        return responses;
    }

    /** An error would end the I/O thread, and an exception would lose the request that the producer is sending. */
    private void unlessOff(Runnable step) {
        try {
            if (!isOff) {
                step.run();
            }
        } catch (RuntimeException | LinkageError e) {
            isOff = true;
            SpacingSetup.logOnce(e);
        }
    }

    private void observe(ClientRequest request) {
        String node = request.destination();
        if (request.apiKey() == ApiKeys.END_TXN) {
            coordinator = lastAsked != null && lastAsked.idString().equals(node) ? lastAsked : null;
            requestTimeoutMillis = request.requestTimeoutMs();
            endSentAt = nanoTime.getAsLong();
        } else if (request.apiKey() == ApiKeys.PRODUCE && spacing.awaitsRequest(node)) {
            // Do not read the records. The package of their classes depends on the version of kafka-clients.
            AbstractRequest produce = request.requestBuilder().build();
            int bytes = produce.data().size(new ObjectSerializationCache(), produce.version());
            spacing.sent(node, bytes, nanoTime.getAsLong());
        }
    }

    private void observe(ClientResponse response) {
        RequestHeader header = response.requestHeader();
        long now = nanoTime.getAsLong();
        if (header.apiKey() == ApiKeys.PRODUCE) {
            spacing.answered(response.destination(), now);
        } else if (header.apiKey() == ApiKeys.END_TXN
                && header.apiVersion() >= END_OF_VERSION_2
                && response.hasResponse()
                && response.responseBody().errorCounts().containsKey(Errors.NONE)) {
            boolean waited = spacing.waits();
            spacing.ended(now - endSentAt, now);
            if (spacing.waits() != waited) {
                LOG.debug("{}: the producer {} its requests", header.clientId(), waited ? "stops spacing" : "spaces");
            }
        }
    }

    /** {@return how long a poll may wait} A poll counts whole milliseconds, so this sleeps for a shorter time. */
    private long shortened(long timeoutMillis) {
        long nanos = Math.min(shortestWait, spacing.untilWakeUp(nanoTime.getAsLong()));
        // Only a poll writes the requests that were sent, so no sleep may come before it.
        if (nanos < MILLISECOND && timeoutMillis > 0 && !hasSent) {
            LockSupport.parkNanos(nanos);
        }
        shortestWait = Long.MAX_VALUE;
        hasSent = false;
        return Math.min(timeoutMillis, nanos / MILLISECOND);
    }

    /**
     * Asks for the metadata of no topic, which needs no permission. The producer does not wait for the response. The
     * request still needs its timeout, which closes a connection that has fallen silent, also during a new login.
     */
    private void wakeCoordinator(long now) {
        if (coordinator == null || !hasRoomForWakeUp || isWakeUpInFlight || !client.isReady(coordinator, now)) {
            return;
        }
        // Without topics, the last flag has no effect. The reference cluster knows a wake-up by it.
        var noTopic = new MetadataRequest.Builder(new MetadataRequestData()
                .setTopics(List.of())
                .setAllowAutoTopicCreation(false)
                .setIncludeTopicAuthorizedOperations(true));
        RequestCompletionHandler ended = _ -> isWakeUpInFlight = false;
        client.send(
                client.newClientRequest(coordinator.idString(), noTopic, now, true, requestTimeoutMillis, ended), now);
        isWakeUpInFlight = true;
        hasSent = true;
    }

    /** A close of the producer waits for these requests, so a wake-up does not count. */
    @Override
    public int inFlightRequestCount() {
        return client.inFlightRequestCount() - (isWakeUpInFlight ? 1 : 0);
    }

    @Override
    public boolean hasInFlightRequests() {
        return inFlightRequestCount() > 0;
    }

    @Override
    public int inFlightRequestCount(String node) {
        return client.inFlightRequestCount(node);
    }

    @Override
    public boolean hasInFlightRequests(String node) {
        return client.hasInFlightRequests(node);
    }

    @Override
    public long connectionDelay(Node node, long now) {
        return client.connectionDelay(node, now);
    }

    @Override
    public long pollDelayMs(Node node, long now) {
        return client.pollDelayMs(node, now);
    }

    @Override
    public boolean connectionFailed(Node node) {
        return client.connectionFailed(node);
    }

    @Override
    public AuthenticationException authenticationException(Node node) {
        return client.authenticationException(node);
    }

    @Override
    public void disconnect(String node) {
        client.disconnect(node);
    }

    @Override
    public void close(String node) {
        client.close(node);
    }

    @Override
    public LeastLoadedNode leastLoadedNode(long now) {
        return client.leastLoadedNode(now);
    }

    @Override
    public boolean hasReadyNodes(long now) {
        return client.hasReadyNodes(now);
    }

    @Override
    public void wakeup() {
        client.wakeup();
    }

    @Override
    public ClientRequest newClientRequest(String node, AbstractRequest.Builder<?> builder, long now, boolean awaits) {
        return client.newClientRequest(node, builder, now, awaits);
    }

    @Override
    public ClientRequest newClientRequest(
            String node,
            AbstractRequest.Builder<?> builder,
            long now,
            boolean awaits,
            int timeout,
            RequestCompletionHandler callback) {
        return client.newClientRequest(node, builder, now, awaits, timeout, callback);
    }

    @Override
    public void initiateClose() {
        client.initiateClose();
    }

    @Override
    public boolean active() {
        return client.active();
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}
