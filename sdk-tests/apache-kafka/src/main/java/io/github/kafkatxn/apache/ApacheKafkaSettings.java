package io.github.kafkatxn.apache;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Settings of an {@link ApacheKafka}. Immutable; made by {@link ApacheKafka#builder()}. The builder checks each value
 * at once. If it refuses one, the message contains the setting, the value and the allowed range.
 */
public final class ApacheKafkaSettings {
    private final int brokers;
    private final int transactionVersion;
    private final int heapMiB;
    private final Duration startTimeout;
    private final @Nullable Path libs;
    private final boolean quickStart;
    private final boolean relayed;
    private final Duration zoneRoundTrip;
    private final boolean authorization;
    private final Map<String, String> users;
    private final Map<String, String> brokerProperties;
    private final Map<String, Object> clientProperties;
    private final List<String> jvmOptions;

    private ApacheKafkaSettings(Builder builder) {
        brokers = builder.brokers;
        transactionVersion = builder.transactionVersion;
        heapMiB = builder.heapMiB;
        startTimeout = builder.startTimeout;
        libs = builder.libs;
        quickStart = builder.quickStart;
        relayed = builder.relayed;
        zoneRoundTrip = builder.zoneRoundTrip;
        authorization = builder.authorization;
        users = Map.copyOf(builder.users);
        brokerProperties = Map.copyOf(builder.brokerProperties);
        clientProperties = Map.copyOf(builder.clientProperties);
        jvmOptions = List.copyOf(builder.jvmOptions);
    }

    int brokers() {
        return brokers;
    }

    int transactionVersion() {
        return transactionVersion;
    }

    int heapMiB() {
        return heapMiB;
    }

    Duration startTimeout() {
        return startTimeout;
    }

    @Nullable
    Path libs() {
        return libs;
    }

    boolean quickStart() {
        return quickStart;
    }

    /** Zero unless the brokers reach each other through the relay. */
    Duration zoneRoundTrip() {
        return zoneRoundTrip;
    }

    boolean relayed() {
        return relayed;
    }

    boolean authorization() {
        return authorization;
    }

    Map<String, String> users() {
        return users;
    }

    Map<String, String> brokerProperties() {
        return brokerProperties;
    }

    Map<String, Object> clientProperties() {
        return clientProperties;
    }

    List<String> jvmOptions() {
        return jvmOptions;
    }

    /**
     * False if the topic {@code __transaction_state} needs more replicas than there are brokers: Kafka can never create
     * it then.
     */
    boolean coordinatesTransactions() {
        String replicas = brokerProperties.get("transaction.state.log.replication.factor");
        return replicas == null || Integer.parseInt(replicas) <= brokers;
    }

    /** Collects settings. Not thread-safe. One builder can start several clusters. */
    public static final class Builder {
        private static final int MAX_BROKERS = 9;
        private static final int MIN_HEAP_MIB = 128;
        private static final int MAX_HEAP_MIB = 65_536;
        private static final Duration MIN_START_TIMEOUT = Duration.ofSeconds(1);
        private static final Duration MAX_START_TIMEOUT = Duration.ofMinutes(30);
        private static final Pattern JVM_OPTION = Pattern.compile("-\\S.*");
        private static final Pattern USER_NAME = Pattern.compile("[A-Za-z0-9_-]{1,64}");
        private static final Pattern PASSWORD = Pattern.compile("[\\x21-\\x7e&&[^\"\\\\]]{1,64}");

        private int brokers = 1;
        private int transactionVersion = 2;
        private int heapMiB = 512;
        private Duration startTimeout = Duration.ofMinutes(2);
        private @Nullable Path libs;
        private boolean quickStart;
        private boolean relayed;
        private Duration zoneRoundTrip = Duration.ZERO;
        private boolean authorization;
        private final Map<String, String> users = new TreeMap<>();
        private final Map<String, String> brokerProperties = new TreeMap<>();
        private final Map<String, Object> clientProperties = new TreeMap<>();
        private final List<String> jvmOptions = new ArrayList<>();

        Builder() {}

        /**
         * Number of brokers, 1 to 9; default 1. A single broker is its own controller. With more brokers, the
         * controller is a separate process that a test cannot kill, so a test may kill any broker. With three or more
         * brokers, topics have three replicas and {@code min.insync.replicas} is 2, so the cluster still works without
         * one broker.
         */
        public Builder brokers(int count) {
            brokers = SettingChecks.range("brokers", count, 1, MAX_BROKERS);
            return this;
        }

        /** Level of the feature {@code transaction.version} (KIP-890), 0 to 2; default 2. Kafka 3.9 supports only 0. */
        public Builder transactionVersion(int level) {
            transactionVersion = SettingChecks.range("transactionVersion", level, 0, 2);
            return this;
        }

        /** Heap of each broker in MiB, 128 to 65536; default 512. */
        public Builder heapMiB(int mebibytes) {
            heapMiB = SettingChecks.range("heapMiB", mebibytes, MIN_HEAP_MIB, MAX_HEAP_MIB);
            return this;
        }

        /**
         * Time limit for the start of the cluster and for the restart of a broker, 1 second to 30 minutes; default 2
         * minutes.
         */
        public Builder startTimeout(Duration timeout) {
            startTimeout = SettingChecks.range("startTimeout", timeout, MIN_START_TIMEOUT, MAX_START_TIMEOUT);
            return this;
        }

        /**
         * Folder with the jars of the broker. The default is the system property {@code kafkatxn.apacheKafka.libs};
         * without it, the folder that the build of this repository fills.
         */
        public Builder libs(Path folder) {
            libs = folder;
            return this;
        }

        /**
         * Sets a broker property. It overrides the defaults of Kafka and of this library. Listeners, ids, data folders
         * and the controller quorum cannot be set.
         */
        public Builder brokerProperty(String name, String value) {
            Set<String> reserved = ServerProperties.RESERVED;
            if (name.isBlank() || reserved.contains(name)) {
                throw new IllegalArgumentException("brokerProperty " + name + "=" + value
                        + ": it must be any property of a Kafka broker except " + String.join(", ", reserved));
            }
            brokerProperties.put(name, value);
            return this;
        }

        /**
         * Adds a property to every client configuration, for example the trust store if a broker property turns on TLS.
         */
        public Builder clientProperty(String name, Object value) {
            clientProperties.put(name, value);
            return this;
        }

        /**
         * Makes the brokers start with half the processor time, but run slower later: the JVM uses only its quick
         * compiler. For functional tests, not for measurements.
         */
        public Builder quickStart() {
            quickStart = true;
            return this;
        }

        /**
         * Sets {@code broker.session.timeout.ms} to two minutes, so that the controller does not fence a paused broker.
         * Use it for a test that pauses the only broker: after fencing it, Kafka 4.4.0 treats its partitions as deleted
         * and completes transactions without writing their markers. A killed broker can rejoin only after this timeout.
         */
        public Builder longBrokerSessionTimeout() {
            return brokerProperty("broker.session.timeout.ms", "120000");
        }

        /** Adds an option to the JVMs of the nodes, for example {@code -Xss2m}. */
        public Builder jvmOption(String option) {
            jvmOptions.add(SettingChecks.matching("jvmOption", option, JVM_OPTION));
            return this;
        }

        /**
         * Adds a {@link Relay}, a proxy that can hold back the responses of the brokers. Clients use it with
         * {@link ApacheKafka#relayedConfig()}. Not allowed together with {@link #authorization()}.
         */
        public Builder relayed() {
            relayed = true;
            return this;
        }

        /**
         * As {@link #relayed()}, but the brokers also reach each other through the relay, as between the zones of a
         * region. Each connection of the relay has this round trip, from 1 ms to 1 s. Clients have it only with
         * {@link ApacheKafka#relayedConfig()}.
         */
        public Builder zones(Duration roundTrip) {
            zoneRoundTrip = SettingChecks.range("zones", roundTrip, Duration.ofMillis(1), Duration.ofSeconds(1));
            return relayed();
        }

        /**
         * Clients must authenticate (SASL/PLAIN without TLS), and Kafka's {@code StandardAuthorizer} checks ACLs. A
         * user without an ACL may do nothing. {@link ApacheKafka#adminConfig()} authenticates as a super user.
         */
        public Builder authorization() {
            authorization = true;
            return this;
        }

        /**
         * Adds a user and turns {@link #authorization()} on.
         *
         * @param name letters, digits, {@code _} and {@code -}, at most 64; not {@code admin}, which is the super user
         * @param password visible ASCII except quote and backslash, at most 64 characters
         */
        public Builder user(String name, String password) {
            SettingChecks.matching("user", name, USER_NAME);
            if (name.equals(SaslUsers.SUPER_USER)) {
                throw new IllegalArgumentException(
                        "user " + name + ": it must be any name except " + name + ", the super user of adminConfig()");
            }
            users.put(name, SettingChecks.matching("password of user " + name, password, PASSWORD));
            return authorization();
        }

        /**
         * Builds the settings. Later changes to the builder do not affect them.
         *
         * @throws IllegalStateException if settings exclude each other
         */
        public ApacheKafkaSettings build() {
            if (relayed && authorization) {
                throw new IllegalStateException(
                        "relayed() or zones() cannot be used together with authorization() or user()");
            }
            return new ApacheKafkaSettings(this);
        }

        /** Starts a cluster with these settings: {@link ApacheKafka#start(ApacheKafkaSettings)}. */
        public ApacheKafka start() {
            return ApacheKafka.start(build());
        }
    }
}
