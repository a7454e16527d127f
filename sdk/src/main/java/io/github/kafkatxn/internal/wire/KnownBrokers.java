package io.github.kafkatxn.internal.wire;

import io.github.kafkatxn.internal.client.ProducerMetadata;
import io.github.kafkatxn.internal.time.Deadline;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataResponse;
import org.jspecify.annotations.Nullable;

/**
 * The brokers for requests that any broker can answer, and the id of their cluster.
 *
 * <p>The connections of a producer take both from its {@code KafkaProducer}, so that offsets and records reach the same
 * cluster. They never use a bootstrap address, which may be dead by now, or lead to another cluster. Other connections
 * learn the brokers from their own Metadata responses, and use {@code bootstrap.servers} only while none is reachable.
 *
 * <p>Only the thread that runs the network client changes this object.
 */
final class KnownBrokers extends ManualMetadataUpdater {
    private final AbstractConfig config;
    private final Optional<ProducerMetadata> producer;

    /** The last attempt to connect, by node id. The target of a request need not be one of the {@link #brokers}. */
    private final Map<String, Attempt> attempts = new HashMap<>();

    private List<Node> brokers = List.of();
    private List<Node> bootstrap = List.of();
    private volatile @Nullable String clusterId;
    private boolean rebootstrapRequired;
    private boolean connectionsOutdated;
    private volatile Deadline expiry = Deadline.in(Duration.ZERO);

    private enum Attempt {
        RUNNING,
        SUCCEEDED,
        FAILED
    }

    KnownBrokers(AbstractConfig config, Optional<ProducerMetadata> producer) {
        this.config = config;
        this.producer = producer;
    }

    /** Takes the current brokers of the producer. While it bootstraps again, the previous ones stay. */
    void followProducer() {
        producer.flatMap(ProducerMetadata::cluster)
                .ifPresent(cluster ->
                        adopt(cluster.nodes(), cluster.clusterResource().clusterId()));
    }

    /** Offers {@code bootstrap.servers} until the next Metadata response, if no other source of brokers is left. */
    void resolveBootstrapServers() {
        if (producer.isEmpty() && bootstrap.isEmpty() && brokers.stream().allMatch(this::isUnreachable)) {
            // The brokers get another chance even if the DNS does not know the bootstrap servers.
            attempts.replaceAll((_, attempt) -> attempt == Attempt.FAILED ? Attempt.RUNNING : attempt);
            List<Node> nodes = new ArrayList<>();
            for (InetSocketAddress address : addresses()) {
                nodes.add(new Node(-1 - nodes.size(), address.getHostString(), address.getPort()));
            }
            bootstrap = nodes;
            expiry = Deadline.in(Duration.ZERO);
        }
    }

    void update(MetadataResponse response) {
        rebootstrapRequired = response.data().errorCode() == Errors.REBOOTSTRAP_REQUIRED.code();
        if (isOfOtherCluster(response)) {
            rebootstrap(0);
        } else if (producer.isEmpty()
                && !rebootstrapRequired
                && !response.brokers().isEmpty()) {
            adopt(List.copyOf(response.brokers()), response.clusterId());
            bootstrap = List.of();
            long maxAge = config.getLong(CommonClientConfigs.METADATA_MAX_AGE_CONFIG);
            expiry = Deadline.in(Duration.ofMillis(Math.min(maxAge, Integer.MAX_VALUE)));
        }
    }

    private void adopt(List<Node> nodes, @Nullable String id) {
        connectionsOutdated |= differsFromClusterId(id);
        brokers = nodes;
        clusterId = id;
    }

    /**
     * Rejects the topics of another cluster, which would look recreated. Brokers before Kafka 4.4 accept a connection
     * that was meant for another cluster. Any thread may call this.
     */
    void requireClusterOfProducer(MetadataResponse response) {
        if (isOfOtherCluster(response)) {
            throw new DisconnectException("the address of a broker leads to the cluster " + response.clusterId()
                    + ", but the producer uses the cluster " + clusterId);
        }
    }

    private boolean isOfOtherCluster(MetadataResponse response) {
        return producer.isPresent() && differsFromClusterId(response.clusterId());
    }

    private boolean differsFromClusterId(@Nullable String id) {
        String known = clusterId;
        return known != null && id != null && !known.equals(id);
    }

    void connecting(Node node) {
        attempts.put(node.idString(), Attempt.RUNNING);
    }

    void connected(Node node) {
        attempts.put(node.idString(), Attempt.SUCCEEDED);
    }

    /** A broker that cannot be reached may have a new address. An idle connection that closes means nothing. */
    @Override
    public void handleServerDisconnect(long now, String node, Optional<AuthenticationException> refusal) {
        if (attempts.replace(node, Attempt.RUNNING, Attempt.FAILED) && refusal.isEmpty()) {
            producer.ifPresent(ProducerMetadata::requestUpdate);
        }
    }

    boolean isUnreachable(Node node) {
        return attempts.get(node.idString()) == Attempt.FAILED;
    }

    /** Closes each connection after a rebootstrap, or a change of the cluster. */
    void closeOutdatedConnections(Consumer<String> close) {
        if (connectionsOutdated) {
            connectionsOutdated = false;
            List.copyOf(attempts.keySet()).forEach(close);
            attempts.clear();
        }
    }

    /** {@return whether these connections must ask for the brokers} Any thread may call this. */
    boolean isOutdated() {
        return producer.isEmpty() && expiry.hasPassed();
    }

    @Override
    public List<Node> fetchNodes() {
        return Stream.concat(brokers.stream(), bootstrap.stream()).toList();
    }

    /** With this id, a broker can reject a connection that was meant for another broker or cluster (KIP-1242). */
    @Override
    public @Nullable String clusterId() {
        return clusterId;
    }

    /** Only a broker can require it. Failed connections lead to new brokers without a rebootstrap. */
    @Override
    public boolean needsRebootstrap(long now, long triggerMillis) {
        return rebootstrapRequired;
    }

    @Override
    public void rebootstrap(long now) {
        rebootstrapRequired = false;
        connectionsOutdated = true;
        if (producer.isPresent()) {
            producer.get().requestUpdate();
        } else {
            brokers = List.of();
            bootstrap = List.of();
            clusterId = null;
            expiry = Deadline.in(Duration.ZERO);
        }
    }

    private List<InetSocketAddress> addresses() {
        try {
            return ClientUtils.parseAndValidateAddresses(
                    config.getList(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG),
                    config.getString(CommonClientConfigs.CLIENT_DNS_LOOKUP_CONFIG));
        } catch (ConfigException e) {
            // Not a configuration error, because the names could be resolved when the producer was initialised.
            throw new DisconnectException(e.getMessage(), e);
        }
    }

    /** Always true, so that the network client does not resolve the bootstrap servers itself. */
    @Override
    public boolean isBootstrapped() {
        return true;
    }
}
