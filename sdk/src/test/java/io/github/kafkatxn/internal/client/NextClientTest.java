package io.github.kafkatxn.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.wire.BrokerConnections;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.HostResolver;
import org.apache.kafka.clients.KafkaClient;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.MetadataUpdater;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.Sensor;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.telemetry.internals.ClientTelemetrySender;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Later versions of kafka-clients change the parameters of {@code ClientUtils.createNetworkClient} and
 * {@code Selector.connect}.
 */
class NextClientTest {

    @ParameterizedTest
    @ValueSource(classes = {WithInstanceId.class, WithAnUnknownOverload.class})
    void theLibraryCallsAnOverloadWhoseParametersItKnows(Class<?> clientUtils) throws IOException {
        try (Metrics metrics = new Metrics();
                KafkaClient client = create(clientUtils, metrics)) {
            var request = client.newClientRequest("1", MetadataRequest.Builder.allTopics(), 0, true);

            assertThat(request.makeHeader((short) 1).clientId()).isEqualTo("shop");
            assertThat(request.requestTimeoutMs()).isEqualTo(1234);
        }
    }

    @Test
    void withoutSuchAnOverloadTheCallerReceivesALinkageError() {
        try (Metrics metrics = new Metrics()) {
            assertThatThrownBy(() -> create(Object.class, metrics))
                    .isInstanceOf(LinkageError.class)
                    .hasRootCauseMessage("java.lang.Object.createNetworkClient has unknown parameters");
        }
    }

    @Test
    void aSelectorThatNeedsAClientInstanceIdReceivesOne() throws IOException {
        var selector = new SelectorWithInstanceId();
        var address = InetSocketAddress.createUnresolved("localhost", 1);

        ClientCompatibility.connect(selector, "1", address, 10, 20);

        assertThat(selector.arguments).containsExactly("1", address, 10, 20);
    }

    /** The caller catches it, and tries the next address of the broker. */
    @Test
    void theIoExceptionOfASelectorReachesTheCaller() {
        try (Metrics metrics = new Metrics();
                Selector selector = ClientCompatibility.newSelector(config(), "shop", metrics)) {
            var address = InetSocketAddress.createUnresolved("localhost", 1);

            assertThatIOException().isThrownBy(() -> ClientCompatibility.connect(selector, "1", address, 10, 20));
        }
    }

    private static AbstractConfig config() {
        return BrokerConnections.config(ClientSettings.of(Map.of("bootstrap.servers", "localhost:1")));
    }

    private static KafkaClient create(Class<?> clientUtils, Metrics metrics) {
        return ClientCompatibility.newNetworkClient(
                clientUtils, config(), "shop", metrics, 1234, new ManualMetadataUpdater());
    }

    /** The method has the client instance id of KIP-1313. */
    public static final class SelectorWithInstanceId {
        final List<Object> arguments = new ArrayList<>();

        public void connect(String id, InetSocketAddress address, int sendBuffer, int receiveBuffer, Uuid instanceId) {
            assertThat(instanceId).isNotNull();
            arguments.addAll(List.of(id, address, sendBuffer, receiveBuffer));
        }
    }

    /** The only overload has the client instance id of KIP-1313. */
    public static class WithInstanceId {
        public static NetworkClient createNetworkClient(
                AbstractConfig config,
                List<String> servers,
                String clientId,
                Uuid instanceId,
                Metrics metrics,
                String prefix,
                LogContext log,
                ApiVersions versions,
                Time time,
                int inFlight,
                int timeout,
                Metadata metadata,
                MetadataUpdater updater,
                HostResolver resolver,
                Sensor throttle,
                ClientTelemetrySender telemetry) {
            assertThat(instanceId).isNotNull();
            return ClientUtils.createNetworkClient(
                    config, servers, clientId, metrics, prefix, log, versions, time, inFlight, timeout, metadata,
                    updater, resolver, throttle, telemetry);
        }
    }

    /** The longest overload has a parameter for which the library has no value. */
    public static final class WithAnUnknownOverload extends WithInstanceId {
        public static NetworkClient createNetworkClient(
                AbstractConfig config,
                List<String> servers,
                String clientId,
                Uuid instanceId,
                Metrics metrics,
                String prefix,
                LogContext log,
                ApiVersions versions,
                Time time,
                int inFlight,
                int timeout,
                Metadata metadata,
                MetadataUpdater updater,
                HostResolver resolver,
                Sensor throttle,
                ClientTelemetrySender telemetry,
                Duration unknown) {
            return fail("called with " + unknown);
        }
    }
}
