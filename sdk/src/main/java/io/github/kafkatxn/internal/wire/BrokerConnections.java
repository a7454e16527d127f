package io.github.kafkatxn.internal.wire;

import io.github.kafkatxn.internal.client.ClientCompatibility;
import io.github.kafkatxn.internal.client.Closing;
import io.github.kafkatxn.internal.client.ProducerMetadata;
import io.github.kafkatxn.internal.config.ClientFactory;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/**
 * Additional connections to the brokers of a producer. They have the security settings, timeouts, back-offs and client
 * id of the producer. Each connection sends one request at a time.
 *
 * <p>A daemon thread opens the connections. Any thread may call the methods. Each call ends at its deadline. An
 * interrupt does not end a call; the interrupt flag is set again afterwards.
 */
public final class BrokerConnections {
    /** The name of the network thread begins with this text and ends with the client id. */
    public static final String THREAD = "kafka-txn-network-thread | ";

    private final CountDownLatch closed = new CountDownLatch(1);
    private final NetworkLoop loop;
    private final KnownBrokers brokers;
    private final Metrics metrics;
    private final Thread thread;

    private BrokerConnections(NetworkLoop loop, KnownBrokers brokers, Metrics metrics, String clientId) {
        this.loop = loop;
        this.brokers = brokers;
        this.metrics = metrics;
        this.thread = Thread.ofPlatform().name(THREAD + clientId).daemon().start(loop);
    }

    /**
     * Parses the configuration of a producer, with the current credentials.
     *
     * @param producer the settings of a {@code KafkaProducer}, without serializers
     * @return the configuration
     */
    public static AbstractConfig config(ClientSettings producer) {
        return ClientFactory.networkConfig(producer.edited(properties -> {
            properties.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
            properties.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
            // The default client id of KafkaProducer, so that quotas count both as one client.
            properties.putIfAbsent(
                    ProducerConfig.CLIENT_ID_CONFIG,
                    "producer-" + properties.get(ProducerConfig.TRANSACTIONAL_ID_CONFIG));
        }));
    }

    /**
     * Creates connections that start at {@code bootstrap.servers}, like a new client. Does not connect yet.
     *
     * @param config the return value of {@link #config}
     * @return the connections; the caller closes them
     */
    public static BrokerConnections open(AbstractConfig config) {
        return open(config, Optional.empty());
    }

    /**
     * Creates connections to the brokers that a running producer uses. Does not connect yet.
     *
     * @param config the return value of {@link #config}
     * @param producer the metadata of the producer; if it is empty, the connections bootstrap themselves
     * @return the connections; the caller closes them
     */
    public static BrokerConnections open(AbstractConfig config, Optional<ProducerMetadata> producer) {
        String clientId = config.getString(ProducerConfig.CLIENT_ID_CONFIG);
        // As in KafkaProducer, one attempt waits at most max.block.ms. A longer one would only delay other calls.
        int requestTimeout = (int) Math.min(
                config.getInt(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG),
                config.getLong(ProducerConfig.MAX_BLOCK_MS_CONFIG));
        KnownBrokers brokers = new KnownBrokers(config, producer);
        Metrics metrics = new Metrics();
        KafkaClient client = ClientCompatibility.newNetworkClient(config, clientId, metrics, requestTimeout, brokers);
        try {
            return new BrokerConnections(
                    new NetworkLoop(client, brokers, requestTimeout, loginsNeverBlock(config)),
                    brokers,
                    metrics,
                    clientId);
        } catch (OutOfMemoryError noThread) {
            Closing.quietly(client, "network client");
            metrics.close();
            throw noThread;
        }
    }

    /**
     * {@return whether a login never blocks} Kerberos fetches a ticket, and a callback handler may call other systems.
     */
    private static boolean loginsNeverBlock(AbstractConfig config) {
        String protocol = config.getString(CommonClientConfigs.SECURITY_PROTOCOL_CONFIG);
        if (!protocol.toUpperCase(Locale.ROOT).startsWith("SASL_")) {
            return true;
        }
        return !config.getString(SaslConfigs.SASL_MECHANISM).equals(SaslConfigs.GSSAPI_MECHANISM)
                && config.getClass(SaslConfigs.SASL_CLIENT_CALLBACK_HANDLER_CLASS) == null;
    }

    /**
     * Sends a request once and waits for the response.
     *
     * @param node the broker, or null for any broker
     * @param request builds the request in the highest version that the client and the broker support
     * @param deadline when to stop waiting
     * @return the response
     * @throws RuntimeException if there is no response: a {@link org.apache.kafka.common.errors.TimeoutException}, a
     *     {@link org.apache.kafka.common.errors.DisconnectException}, or an error of the authentication or the versions
     */
    public ClientResponse send(@Nullable Node node, AbstractRequest.Builder<?> request, Deadline deadline) {
        return send(node, request, deadline, () -> {});
    }

    /**
     * Sends a request that changes the state of a broker.
     *
     * @param onUnanswered runs before this method throws, if the request can still arrive
     */
    public ClientResponse send(
            @Nullable Node node, AbstractRequest.Builder<?> request, Deadline deadline, Runnable onUnanswered) {
        PendingRequest pending = new PendingRequest(node, request);
        try {
            if (!loop.sendOnCallingThread(pending, deadline)) {
                loop.submit(pending);
            }
            ClientResponse response = uninterruptibly(() -> await(pending, deadline));
            if (response.responseBody() instanceof MetadataResponse metadata) {
                brokers.requireClusterOfProducer(metadata);
            }
            return response;
        } catch (RuntimeException e) {
            if (!pending.withdraw()) {
                onUnanswered.run();
            }
            throw e;
        }
    }

    /**
     * Fetches the brokers and the cluster id, unless the producer or a recent response has provided them. Throws like
     * {@link #send}.
     */
    public void discoverBrokers(Deadline deadline) {
        if (brokers.isOutdated()) {
            send(null, new MetadataRequest.Builder(List.of(), false), deadline);
        }
    }

    private ClientResponse await(PendingRequest pending, Deadline deadline) throws InterruptedException {
        try {
            return pending.response.get(deadline.remaining().toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException why ? why : new KafkaException(e.getCause());
        } catch (TimeoutException _) {
            pending.failAtDeadline(deadline);
            loop.requestTimedOut();
            // The request has failed now, or its response has just arrived.
            return await(pending, deadline);
        }
    }

    /**
     * Waits before the next attempt.
     *
     * @param millis how long to wait
     * @param deadline ends the wait earlier
     */
    public void pause(long millis, Deadline deadline) {
        Deadline end = deadline.within(Duration.ofMillis(millis));
        boolean wasClosed = uninterruptibly(() -> closed.await(end.remaining().toNanos(), TimeUnit.NANOSECONDS));
        if (wasClosed) {
            throw new KafkaException("the producer is closed");
        }
    }

    /** {@return the metrics of the connections} */
    public Collection<? extends Metric> metrics() {
        return metrics.metrics().values();
    }

    /**
     * Ends all calls, closes the connections and waits for the network thread.
     *
     * @param deadline when to stop waiting
     */
    public void close(Deadline deadline) {
        closed.countDown();
        loop.close();
        deadline.join(thread);
        metrics.close();
    }

    /** An operation that an interrupt can end. */
    private interface Waiting<T> {
        T run() throws InterruptedException;
    }

    private static <T> T uninterruptibly(Waiting<T> waiting) {
        boolean interrupted = false;
        try {
            while (true) {
                try {
                    return waiting.run();
                } catch (InterruptedException _) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
