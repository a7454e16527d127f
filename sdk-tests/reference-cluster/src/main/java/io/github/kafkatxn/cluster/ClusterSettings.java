package io.github.kafkatxn.cluster;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.internal.metadata.NodeSettings;
import io.github.kafkatxn.cluster.internal.net.ListenAddress;
import io.github.kafkatxn.cluster.internal.wire.TxnShareAcknowledgeData;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/** The settings of a {@link ReferenceCluster}. Immutable. */
public final class ClusterSettings {
    /** The level of {@code share.version} with transactional acknowledgements. */
    private static final int TRANSACTIONAL_SHARE = 3;

    /** Apache Kafka 4.2 and later support this version of ShareFetch. */
    private static final short SHARE_FETCH_OF_4_2 = 2;

    private static final short METADATA_VERSION_4_1 = 27;
    private static final short METADATA_VERSION_4_4 = 33;
    private static final int MAX_PORT = 65_535;

    private final int nodes;
    private final int transactionVersion;
    private final int shareVersion;
    private final Map<String, String> nodeProperties;
    /** The highest versions of API keys, for all nodes. */
    private final Map<Short, Short> caps;
    /** The highest versions of API keys, for single nodes. */
    private final Map<Integer, Map<Short, Short>> nodeCaps;

    private final @Nullable ManualClock clock;
    private final ListenAddress address;
    private final @Nullable Path data;

    private ClusterSettings(Builder builder) {
        this.nodes = builder.nodes;
        this.transactionVersion = builder.transactionVersion;
        this.shareVersion = builder.shareVersion;
        this.nodeProperties = Map.copyOf(builder.nodeProperties);
        Map<Short, Short> allCaps = new HashMap<>(builder.caps);
        if (shareVersion < TRANSACTIONAL_SHARE) {
            allCaps.put(TxnShareAcknowledgeData.KEY, (short) -1);
        }
        this.caps = Map.copyOf(allCaps);
        Map<Integer, Map<Short, Short>> capsByNode = new HashMap<>();
        builder.nodeCaps.forEach((node, highest) -> capsByNode.put(node, Map.copyOf(highest)));
        this.nodeCaps = Map.copyOf(capsByNode);
        this.clock = builder.clock;
        this.data = builder.data;
        this.address = new ListenAddress(builder.host, builder.advertisedHost, builder.port);
    }

    /** {@return a builder for one node with {@code transaction.version} 2} */
    public static Builder builder() {
        return new Builder();
    }

    Optional<Path> data() {
        return Optional.ofNullable(data);
    }

    ListenAddress address() {
        return address;
    }

    int nodes() {
        return nodes;
    }

    Map<String, String> nodeProperties() {
        return nodeProperties;
    }

    /** {@return the highest versions of API keys for a node; -1 hides a key} */
    Map<Short, Short> caps(int node) {
        Map<Short, Short> all = new HashMap<>(caps);
        all.putAll(nodeCaps.getOrDefault(node, Map.of()));
        return all;
    }

    /** {@return the clock that the test moves; empty if the cluster uses the system clock} */
    public Optional<ManualClock> clock() {
        return Optional.ofNullable(clock);
    }

    Map<String, Short> features() {
        Map<String, Short> features = new HashMap<>();
        boolean before42 = caps.getOrDefault(ApiKey.SHARE_FETCH.id(), Short.MAX_VALUE) < SHARE_FETCH_OF_4_2;
        features.put("metadata.version", before42 ? METADATA_VERSION_4_1 : METADATA_VERSION_4_4);
        features.put("transaction.version", (short) transactionVersion);
        features.put("group.version", (short) 1);
        features.put("share.version", (short) shareVersion);
        if (shareVersion == TRANSACTIONAL_SHARE) {
            features.put("kip1289.draft.version", (short) 1);
        }
        return features;
    }

    /** Builds settings. A method that gets an invalid value throws an {@link IllegalArgumentException}. */
    public static final class Builder {
        private final Map<String, String> nodeProperties = new HashMap<>();
        private final Map<Short, Short> caps = new HashMap<>();
        private final Map<Integer, Map<Short, Short>> nodeCaps = new TreeMap<>();
        private final Map<String, String> passwords = new HashMap<>();
        private final Set<String> superUsers = new TreeSet<>(Set.of(NodeSettings.NODE_USER));
        private int nodes = 1;
        private int transactionVersion = 2;
        private int shareVersion = 2;
        private @Nullable ManualClock clock;
        private InetAddress host = InetAddress.getLoopbackAddress();
        private String advertisedHost = "localhost";
        private int port;
        private @Nullable Path data;

        private Builder() {}

        /**
         * Sets the number of nodes.
         *
         * @param count 1 to 100; default 1
         * @return this
         */
        public Builder nodes(int count) {
            this.nodes = within("nodes", count, 1, 100);
            return this;
        }

        /**
         * Sets the finalized level of {@code transaction.version}. Producers choose their transaction protocol by it.
         * {@link org.apache.kafka.clients.admin.Admin#updateFeatures} can change it while the cluster runs.
         *
         * @param version 0, 1 or 2; default 2
         * @return this
         */
        public Builder transactionVersion(int version) {
            this.transactionVersion = within("transactionVersion", version, 0, 2);
            return this;
        }

        /**
         * Sets the finalized level of {@code share.version}:
         *
         * <ul>
         *   <li>0: no share groups.
         *   <li>1 and 2: share groups as in Apache Kafka 4.4.0.
         *   <li>3: a producer can also acknowledge records in its transaction. This is a draft (KIP-1289) that no
         *       released broker supports. The nodes offer the API key 95, TxnShareAcknowledge, and the feature
         *       {@code kip1289.draft.version}, by which clients recognise the draft.
         * </ul>
         *
         * @param version 0 to 3; default 2
         * @return this
         */
        public Builder shareVersion(int version) {
            this.shareVersion = within("shareVersion", version, 0, TRANSACTIONAL_SHARE);
            return this;
        }

        /**
         * Sets a broker property for all nodes, such as {@code auto.create.topics.enable}.
         *
         * <p>These defaults are smaller than those of Apache Kafka 4.4.0, so that tests run faster:
         *
         * <ul>
         *   <li>{@code group.initial.rebalance.delay.ms}: 0 instead of 3000
         *   <li>{@code group.min.session.timeout.ms}: 100 instead of 6000
         *   <li>{@code group.consumer.heartbeat.interval.ms} and {@code group.share.heartbeat.interval.ms}: 100 instead
         *       of 5000
         *   <li>{@code transaction.abort.timed.out.transaction.cleanup.interval.ms}: 100 instead of 10000
         *   <li>{@code offsets.topic.num.partitions}, {@code transaction.state.log.num.partitions} and
         *       {@code share.coordinator.state.topic.num.partitions}: 5 instead of 50
         * </ul>
         *
         * <p>The cluster does not have the following properties, which are listed with Kafka's defaults. It computes
         * assignments at once, and accepts settings of a group that Kafka rejects as too short.
         *
         * <ul>
         *   <li>{@code group.consumer.assignment.interval.ms} and {@code group.share.assignment.interval.ms}: 1000
         *   <li>{@code group.consumer.min.heartbeat.interval.ms} and {@code group.share.min.heartbeat.interval.ms}:
         *       5000
         *   <li>{@code group.consumer.min.session.timeout.ms} and {@code group.share.min.session.timeout.ms}: 45000
         *   <li>{@code group.share.min.record.lock.duration.ms}: 15000
         * </ul>
         *
         * @param name the name; properties that would have no effect are not allowed
         * @param value the value
         * @return this
         */
        public Builder nodeProperty(String name, Object value) {
            NodeSettings.requireSettable(name, value.toString());
            nodeProperties.put(name, value.toString());
            return this;
        }

        /**
         * Limits the version of an API key on all nodes, like an older broker. The nodes do not offer, accept or send
         * higher versions.
         *
         * @param key the API key
         * @param highest the highest version; -1 hides the API key
         * @return this
         */
        public Builder maxVersion(ApiKey key, int highest) {
            caps.put(key.id(), version(key, highest));
            return this;
        }

        /**
         * Limits the version of an API key on one node, as in a cluster during an upgrade. This overrides the limit for
         * all nodes.
         *
         * @param node the id of the node
         * @param key the API key
         * @param highest the highest version; -1 hides the API key
         * @return this
         */
        public Builder maxVersion(int node, ApiKey key, int highest) {
            nodeCaps.computeIfAbsent(node, _ -> new TreeMap<>()).put(key.id(), version(key, highest));
            return this;
        }

        /**
         * Sets the port of the first node. Each next node has the next port. Without it, the nodes use free ports.
         *
         * @param first 1 to 65535, and low enough for all nodes
         * @return this
         */
        public Builder port(int first) {
            this.port = within("port", first, 1, MAX_PORT);
            return this;
        }

        /**
         * Sets the address on which the nodes listen. By default, only clients on this machine can connect. Unless
         * clients can reach this address as {@code localhost}, also set {@link #advertisedHost}.
         *
         * @param address a host name or IP address of this machine; {@code 0.0.0.0} for all its addresses
         * @return this
         */
        public Builder host(String address) {
            try {
                this.host = InetAddress.getByName(address);
            } catch (UnknownHostException e) {
                throw new IllegalArgumentException("host " + address + " is unknown", e);
            }
            return this;
        }

        /**
         * Sets the host name that the nodes send to clients. Clients connect to it after the first request.
         *
         * @param name a name or IP address that all clients can reach; default {@code localhost}
         * @return this
         */
        public Builder advertisedHost(String name) {
            // An IPv6 address has at least two colons.
            if (name.isBlank() || name.matches("[^:]*:[^:]*|.*([/,\\s]|]:).*")) {
                throw new IllegalArgumentException("the advertised host is \"" + name
                        + "\", but must be a host name or an IP address without a port");
            }
            this.advertisedHost = name;
            return this;
        }

        /**
         * Keeps topics, records, groups and transactions in a file in this folder. The cluster reads the file when it
         * starts, and writes it in {@link ReferenceCluster#close()}. Without a folder, everything is gone after
         * {@code close()}.
         *
         * @param folder the folder, which is created if necessary
         * @return this
         */
        public Builder data(Path folder) {
            this.data = folder;
            return this;
        }

        /**
         * Sets a clock that the test moves. Without it, the cluster uses the system clock.
         *
         * @param manualClock the clock
         * @return this
         */
        public Builder clock(ManualClock manualClock) {
            this.clock = manualClock;
            return this;
        }

        /**
         * Adds a user who has only the rights that ACLs allow.
         *
         * <p>If there is at least one user, all clients must authenticate (security protocol SASL_PLAINTEXT, mechanism
         * PLAIN), and the nodes check the ACLs of each request.
         *
         * @param name the name; the principal is {@code User:name}
         * @param password the password
         * @return this
         */
        public Builder user(String name, String password) {
            if (name.isEmpty() || name.equals(NodeSettings.NODE_USER)) {
                throw new IllegalArgumentException("user name \"" + name + "\" is empty or reserved for the nodes");
            }
            passwords.put(name, password);
            return this;
        }

        /**
         * Adds a super user, who has all rights. All clients must authenticate, as with {@link #user(String, String)}.
         *
         * @param name the name
         * @param password the password
         * @return this
         */
        public Builder superUser(String name, String password) {
            superUsers.add(name);
            return user(name, password);
        }

        /** {@return the settings} */
        public ClusterSettings build() {
            nodeCaps.keySet().forEach(node -> within("node in maxVersion", node, 0, nodes - 1));
            within("port of the last node", port + nodes - 1, 0, MAX_PORT);
            if (!passwords.isEmpty()) {
                nodeProperties.putIfAbsent("authorizer.class.name", NodeSettings.STANDARD_AUTHORIZER);
                nodeProperties.merge(
                        "super.users",
                        superUsers.stream().map("User:"::concat).collect(Collectors.joining(";")),
                        (given, named) -> given + ";" + named);
                passwords.forEach((name, password) -> nodeProperties.put(NodeSettings.USER_PREFIX + name, password));
                nodeProperties.put(
                        NodeSettings.USER_PREFIX + NodeSettings.NODE_USER,
                        Uuid.randomUuid().toString());
            }
            return new ClusterSettings(this);
        }

        private static short version(ApiKey key, int highest) {
            int latest = ApiKeys.hasId(key.id()) ? ApiKeys.forId(key.id()).latestVersion() : 0;
            return (short) within("highest version of " + key, highest, -1, latest);
        }

        private static int within(String name, int value, int min, int max) {
            if (value < min || value > max) {
                throw new IllegalArgumentException(name + " is " + value + ": it must be from " + min + " to " + max);
            }
            return value;
        }
    }
}
