package io.github.kafkatxn.internal.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds mistakes in the properties of a client that Kafka reports late or not at all. */
public final class PropertyChecks {
    private static final Logger LOG = LoggerFactory.getLogger(PropertyChecks.class);
    /** A host and a port. Kafka's clients also accept a listener name before them, and brackets around the host. */
    private static final Pattern ADDRESS = Pattern.compile("([\\w.%-]*://)?\\[?[\\w.%:-]*]?:0*(?<port>\\d{1,5})");

    private static final int MAX_PORT = 65_535;
    private static final int MAX_CLIENT_ID_BYTES = 32_000;
    private static final Pattern TOPIC_NAME = Pattern.compile("(?!\\.{1,2}$)[\\w.-]{1,249}");
    private static final List<String> CONNECTION_TIMEOUTS = List.of(
            CommonClientConfigs.SOCKET_CONNECTION_SETUP_TIMEOUT_MS_CONFIG,
            CommonClientConfigs.SOCKET_CONNECTION_SETUP_TIMEOUT_MAX_MS_CONFIG,
            CommonClientConfigs.METADATA_RECOVERY_REBOOTSTRAP_TRIGGER_MS_CONFIG);

    /** Prevents repeated warnings, because processors and pools create many clients with the same properties. */
    private static final Set<String> CHECKED_NAMES = ConcurrentHashMap.newKeySet();

    private PropertyChecks() {}

    /**
     * Checks that {@code client.id} fits into a request.
     *
     * @param properties the properties of a client, with resolved variables
     * @throws IllegalArgumentException if the id is too long
     */
    public static void checkClientId(Map<String, Object> properties) {
        int bytes = String.valueOf(properties.get(CommonClientConfigs.CLIENT_ID_CONFIG))
                .getBytes(UTF_8)
                .length;
        if (bytes > MAX_CLIENT_ID_BYTES) {
            // The advice leaves room for suffixes, because this method also checks the id of each lane and producer.
            throw new IllegalArgumentException("client.id is too long (" + bytes + " bytes). Use at most 30000 bytes");
        }
    }

    /**
     * Checks that Kafka allows the name of a topic.
     *
     * @param setting names the value in the message
     * @param name the name of the topic
     * @throws IllegalArgumentException if Kafka does not allow the name
     */
    public static void checkTopicName(String setting, String name) {
        if (!TOPIC_NAME.matcher(Objects.requireNonNull(name, setting)).matches()) {
            throw new IllegalArgumentException(
                    setting + "='" + name
                            + "' must consist of 1 to 249 ASCII letters, digits, '.', '_' and '-', and must not be '.' or '..'");
        }
    }

    /**
     * Checks the form of {@code bootstrap.servers}. Does not ask the DNS.
     *
     * @param properties the properties of a client, with resolved variables
     * @throws IllegalArgumentException if the value is not a list of host:port
     */
    public static void checkServers(Map<String, Object> properties) {
        Object servers = properties.getOrDefault(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, "");
        Collection<?> all = servers instanceof Collection<?> several
                ? several
                : List.of(servers.toString().split(","));
        if (all.isEmpty()
                || !all.stream().allMatch(server -> hasPort(server.toString().trim()))) {
            throw new IllegalArgumentException("bootstrap.servers=" + servers
                    + " must be a list of host:port, such as localhost:9092, with ports up to 65535");
        }
    }

    /**
     * Rejects values that Kafka accepts, but with which a client cannot keep a connection. Examples are socket buffers
     * of 0 bytes, and a {@code connections.max.idle.ms} so large that it can overflow.
     *
     * @param properties the properties of a client, with resolved variables
     * @throws IllegalArgumentException if a client could not keep a connection
     */
    public static void checkConnections(Map<String, Object> properties) {
        String idle = text(properties, CommonClientConfigs.CONNECTIONS_MAX_IDLE_MS_CONFIG);
        if (idle.matches("0|[1-9][0-9]{12,}")) {
            throw new IllegalArgumentException("connections.max.idle.ms=" + idle
                    + " must be from 1 to 999999999999, or -1 to keep idle connections open");
        }
        for (String name : CONNECTION_TIMEOUTS) {
            String value = text(properties, name);
            if (value.matches("0|-[0-9]+")) {
                throw new IllegalArgumentException(name + "=" + value + " must be above 0, and long enough for a broker"
                        + " to respond. Increase the value, or remove the property to use Kafka's default");
            }
        }
        for (String name : List.of(CommonClientConfigs.SEND_BUFFER_CONFIG, CommonClientConfigs.RECEIVE_BUFFER_CONFIG)) {
            if (text(properties, name).equals("0")) {
                throw new IllegalArgumentException(
                        name + "=0 must be at least 1, or -1 for the default of the operating system");
            }
        }
    }

    private static String text(Map<String, Object> properties, String name) {
        return String.valueOf(properties.get(name)).trim();
    }

    private static boolean hasPort(String server) {
        Matcher address = ADDRESS.matcher(server);
        return address.matches() && Integer.parseInt(address.group("port")) <= MAX_PORT;
    }

    /**
     * Logs a warning, once per JVM, for each unknown name that is almost the name of a Kafka property. Other unknown
     * names are normal, because serdes and plugins have their own properties.
     *
     * @param properties the properties of a client
     */
    public static void warnOfMisspeltNames(Map<String, Object> properties) {
        for (String name : properties.keySet()) {
            if (CHECKED_NAMES.add(name)) {
                intendedName(name)
                        .ifPresent(intended -> LOG.warn(
                                "Kafka's clients ignore the unknown property '{}'. Did you mean '{}'?",
                                name,
                                intended));
            }
        }
    }

    /**
     * {@return the Kafka property that differs from an unknown name only in case, separators and one typing error} Also
     * ignores the prefixes of Kafka Streams, such as {@code consumer.}.
     *
     * @param name the name of a property
     */
    public static Optional<String> intendedName(String name) {
        if (ProducerConfig.configNames().contains(name)
                || ConsumerConfig.configNames().contains(name)) {
            return Optional.empty();
        }
        Set<String> known = new TreeSet<>(ProducerConfig.configNames());
        known.addAll(ConsumerConfig.configNames());
        String letters = letters(name.replaceFirst("^(main\\.consumer|consumer|producer)\\.", ""));
        return known.stream().filter(other -> isClose(letters, letters(other))).findFirst();
    }

    private static String letters(String name) {
        return name.toLowerCase(Locale.ROOT).replaceAll("[-._ ]", "");
    }

    /** {@return whether at most one letter is missing, added, replaced, or swapped with the next one} */
    private static boolean isClose(String a, String b) {
        int start = 0;
        int endA = a.length();
        int endB = b.length();
        while (start < endA && start < endB && a.charAt(start) == b.charAt(start)) {
            start++;
        }
        while (start < endA && start < endB && a.charAt(endA - 1) == b.charAt(endB - 1)) {
            endA--;
            endB--;
        }
        boolean swapped = endA == start + 2
                && endB == endA
                && a.charAt(start) == b.charAt(start + 1)
                && a.charAt(start + 1) == b.charAt(start);
        return swapped || Math.max(endA, endB) <= start + 1;
    }
}
