package io.github.kafkatxn.internal.wire;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataResponse;
import org.jspecify.annotations.Nullable;

/**
 * The brokers for requests that any broker can answer: those of the last Metadata response, and those of
 * {@code bootstrap.servers}. The client needs the latter to find a cluster whose brokers were all replaced.
 *
 * <p>Only the thread that runs the network client changes this object.
 */
final class KnownBrokers extends ManualMetadataUpdater {
    private final AbstractConfig config;
    private final Map<Integer, Node> brokers = new HashMap<>();
    private List<Node> bootstrap = List.of();
    private @Nullable String clusterId;
    private boolean rebootstrapRequired;
    private volatile Deadline expiry = Deadline.in(Duration.ZERO);

    KnownBrokers(AbstractConfig config) {
        this.config = config;
    }

    /** Resolves the host names of {@code bootstrap.servers} on the first call, and after a rebootstrap. */
    void resolveBootstrapServers() {
        if (bootstrap.isEmpty()) {
            List<Node> nodes = new ArrayList<>();
            for (InetSocketAddress address : addresses()) {
                nodes.add(new Node(-1 - nodes.size(), address.getHostString(), address.getPort()));
            }
            bootstrap = nodes;
        }
    }

    void update(MetadataResponse response) {
        rebootstrapRequired = response.data().errorCode() == Errors.REBOOTSTRAP_REQUIRED.code();
        if (!rebootstrapRequired && !response.brokers().isEmpty()) {
            brokers.clear();
            response.brokers().forEach(this::add);
            clusterId = response.clusterId();
            long maxAge = config.getLong(CommonClientConfigs.METADATA_MAX_AGE_CONFIG);
            expiry = Deadline.in(Duration.ofMillis(Math.min(maxAge, Integer.MAX_VALUE)));
        }
    }

    /** Adds the target of a request. At a rebootstrap, the network client closes only connections to known brokers. */
    void add(Node broker) {
        brokers.put(broker.id(), broker);
    }

    /**
     * {@return whether the brokers are unknown, or older than {@code metadata.max.age.ms}} Any thread may call this.
     */
    boolean isOutdated() {
        return expiry.hasPassed();
    }

    @Override
    public List<Node> fetchNodes() {
        return Stream.concat(brokers.values().stream(), bootstrap.stream()).toList();
    }

    /** With this id, a broker can reject a connection that was meant for another broker or cluster (KIP-1242). */
    @Override
    public @Nullable String clusterId() {
        return clusterId;
    }

    /** The client needs no rebootstrap after a timeout, because it never forgets the bootstrap servers. */
    @Override
    public boolean needsRebootstrap(long now, long triggerMillis) {
        return rebootstrapRequired;
    }

    @Override
    public void rebootstrap(long now) {
        brokers.clear();
        bootstrap = List.of();
        clusterId = null;
        rebootstrapRequired = false;
        expiry = Deadline.in(Duration.ZERO);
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

    /** Always true, because {@link #resolveBootstrapServers()} throws an exception if no address is known. */
    @Override
    public boolean isBootstrapped() {
        return true;
    }
}
