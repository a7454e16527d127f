package io.github.kafkatxn.internal.client;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.DefaultHostResolver;
import org.apache.kafka.clients.HostResolver;
import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.MetadataUpdater;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.Sensor;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.telemetry.internals.ClientTelemetrySender;
import org.apache.kafka.common.utils.Time;

/**
 * Calls the internal methods of kafka-clients whose names or parameters differ between its versions. If a later version
 * has changed them again, a call throws a {@link LinkageError}, as a direct call would.
 */
public final class ClientCompatibility {

    private interface Call {
        Object run() throws ReflectiveOperationException;
    }

    private ClientCompatibility() {}

    /**
     * Creates a network client that sends one request at a time to each broker.
     *
     * @param config the configuration of a client
     * @param clientId its client id
     * @param metrics receives its metrics
     * @param requestTimeoutMillis when the client gives up a request
     * @param brokers the addresses of the brokers
     * @return the network client; the caller closes it
     */
    public static KafkaClient newNetworkClient(
            AbstractConfig config,
            String clientId,
            Metrics metrics,
            int requestTimeoutMillis,
            MetadataUpdater brokers) {
        return newNetworkClient(ClientUtils.class, config, clientId, metrics, requestTimeoutMillis, brokers);
    }

    static KafkaClient newNetworkClient(
            Class<?> clientUtils,
            AbstractConfig config,
            String clientId,
            Metrics metrics,
            int requestTimeoutMillis,
            MetadataUpdater brokers) {
        return call(KafkaClient.class, () -> {
            Object log = logContext("[kafka-txn clientId=" + clientId + "] ");
            return Objects.requireNonNull(new Overloads()
                    .require(AbstractConfig.class, config)
                    .require(String.class, clientId, "kafka-txn") // the prefix of the metrics
                    .require(int.class, 1, requestTimeoutMillis) // the requests in flight
                    .require(MetadataUpdater.class, brokers)
                    .offer(Metrics.class, metrics)
                    .offer(log.getClass(), log)
                    .offer(ApiVersions.class, new ApiVersions())
                    .offer(Time.class, Time.SYSTEM)
                    .offer(HostResolver.class, new DefaultHostResolver())
                    .offer(Metadata.class, null)
                    .offer(Sensor.class, null)
                    .offer(ClientTelemetrySender.class, null)
                    .offer(List.class, config.getList(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG)) // since 4.4
                    .offer(Uuid.class, Uuid.randomUuid()) // the client instance id of KIP-1313
                    .call(clientUtils, "createNetworkClient", null));
        });
    }

    /**
     * Creates a selector with the security settings of a client.
     *
     * @param config the configuration of the client
     * @param clientId its client id
     * @param metrics receives its metrics
     * @return the selector; the caller closes it
     */
    public static Selector newSelector(AbstractConfig config, String clientId, Metrics metrics) {
        return call(Selector.class, () -> {
            Object log = logContext("[kafka-txn-share clientId=" + clientId + "] ");
            Object channels = ClientUtils.class
                    .getMethod("createChannelBuilder", AbstractConfig.class, Time.class, log.getClass())
                    .invoke(null, config, Time.SYSTEM, log);
            return Selector.class
                    .getConstructor(
                            long.class, Metrics.class, Time.class, String.class, ChannelBuilder.class, log.getClass())
                    .newInstance(
                            config.getLong(CommonClientConfigs.CONNECTIONS_MAX_IDLE_MS_CONFIG),
                            metrics,
                            Time.SYSTEM,
                            "kafka-txn-share",
                            channels,
                            log);
        });
    }

    /**
     * Begins a connection, as {@code Selector.connect} does.
     *
     * @param selector the result of {@link #newSelector}
     * @param id the id of the connection
     * @param address the address of the broker
     * @param sendBuffer the value of {@code send.buffer.bytes}
     * @param receiveBuffer the value of {@code receive.buffer.bytes}
     * @throws IOException if the address cannot be resolved or reached
     */
    public static void connect(Object selector, String id, InetSocketAddress address, int sendBuffer, int receiveBuffer)
            throws IOException {
        try {
            var _ = new Overloads()
                    .require(String.class, id)
                    .require(InetSocketAddress.class, address)
                    .require(int.class, sendBuffer, receiveBuffer)
                    .offer(Uuid.class, Uuid.randomUuid()) // the client instance id of KIP-1313
                    .call(selector.getClass(), "connect", selector);
        } catch (ReflectiveOperationException e) {
            if (e.getCause() instanceof IOException unreachable) {
                throw unreachable;
            }
            throw unchecked(e);
        }
    }

    /**
     * Sets the generation of a classic consumer, or the member epoch of a consumer with the new group protocol.
     *
     * @param request the request
     * @param generation the generation or epoch
     */
    public static void setGeneration(TxnOffsetCommitRequestData request, int generation) {
        call(
                TxnOffsetCommitRequestData.class,
                () -> Arrays.stream(TxnOffsetCommitRequestData.class.getMethods())
                        // In 4.4 it is setGenerationIdOrMemberEpoch.
                        .filter(method -> method.getName().startsWith("setGenerationId"))
                        .findFirst()
                        .orElseThrow(NoSuchMethodException::new)
                        .invoke(request, generation));
    }

    private static Object logContext(String prefix) throws ReflectiveOperationException {
        Class<?> type;
        try {
            type = Class.forName("org.apache.kafka.common.utils.internals.LogContext");
        } catch (ClassNotFoundException _) {
            type = Class.forName("org.apache.kafka.common.utils.LogContext"); // before 4.4
        }
        return type.getConstructor(String.class).newInstance(prefix);
    }

    private static <T> T call(Class<T> type, Call call) {
        try {
            return type.cast(call.run());
        } catch (ReflectiveOperationException | IllegalArgumentException e) {
            throw unchecked(e);
        }
    }

    /** {@return the exception of the method that was called} Throws a {@link LinkageError} for other internals. */
    private static RuntimeException unchecked(Exception failure) {
        if (!(failure instanceof InvocationTargetException)) {
            throw new LinkageError(
                    "this library does not know the internals of this version of kafka-clients", failure);
        }
        if (failure.getCause() instanceof LinkageError changed) {
            throw changed;
        }
        return failure.getCause() instanceof RuntimeException why ? why : new KafkaException(failure.getCause());
    }
}
