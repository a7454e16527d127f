package io.github.kafkatxn.internal.config;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.SaslConfigs;

/** Reads and completes the timeouts that an application has set for its clients. */
public final class Timeouts {
    private static final Set<String> MAY_BE_ZERO =
            Set.of(ProducerConfig.LINGER_MS_CONFIG, ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG);

    private Timeouts() {}

    /**
     * Sets a transaction timeout of 10 s, or a longer one if the other timeouts need it. After a crash, consumers of
     * the outputs wait this long. Keeps a transaction timeout that the application has set.
     *
     * @param properties the properties of the application
     */
    public static void addShortTransactionTimeout(Map<String, Object> properties) {
        if (properties.containsKey(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG)) {
            return;
        }
        Map<String, Object> given = ConfigVariables.resolve(properties);
        long linger = millis(given, ProducerConfig.LINGER_MS_CONFIG);
        // request.timeout.ms defaults to half of the delivery timeout, and linger.ms must fit into the other half.
        long request = properties.containsKey(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG)
                ? millis(given, ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG)
                : linger;
        long delivery = millis(given, ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG);
        // Without a value, the delivery timeout is 7.5 s, and grows if a processor doubles the transaction timeout.
        if (linger + request > 7_500 && !given.containsKey(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG)) {
            if (linger + request > Integer.MAX_VALUE) {
                throw new IllegalArgumentException(
                        properties.containsKey(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG)
                                ? "linger.ms=" + linger + " plus request.timeout.ms=" + request + " must be at most "
                                        + Integer.MAX_VALUE + " ms"
                                : "linger.ms=" + linger + " must be at most " + Integer.MAX_VALUE / 2);
            }
            long withRetry = Math.min(30_000, 2 * request);
            delivery = Math.max(linger + request, withRetry);
            properties.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, Long.toString(delivery));
        }
        properties.put(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, Long.toString(Math.max(10_000, delivery)));
    }

    /**
     * {@return how long an admin request of the outbox relay or a search for a record may take: {@code max.block.ms},
     * but at least 10 s}
     *
     * @param producer the properties of the producer, after {@link ConfigVariables#resolve}
     */
    public static Duration forQueries(Map<String, Object> producer) {
        return Duration.ofMillis(Math.max(10_000, millis(producer, ProducerConfig.MAX_BLOCK_MS_CONFIG)));
    }

    /**
     * Sets the timeout for a connection and its login: half of a call, from 5 s to 10 s.
     *
     * <p>If the first address of a broker drops all packets, a processor needs time to try the next one. Kafka's 10 s
     * are as long as many calls of this library. But a pool whose logins take 3 s needs the 5 s. The client doubles the
     * timeout only for one broker, and a new producer begins again with the shortest one.
     *
     * @param properties the properties of a client; a timeout of the application stays
     * @param call the limit of its calls
     */
    public static void addConnectionTimeout(Map<String, Object> properties, Duration call) {
        properties.putIfAbsent(
                ProducerConfig.SOCKET_CONNECTION_SETUP_TIMEOUT_MS_CONFIG,
                Math.clamp(call.toMillis() / 2, 5_000L, 10_000L));
    }

    /** Sets timeouts for an OAuth token service. By default, the constructor of a client can wait for it forever. */
    public static void addLoginTimeouts(Map<String, Object> properties) {
        if (properties.containsKey(SaslConfigs.SASL_OAUTHBEARER_TOKEN_ENDPOINT_URL)) {
            properties.putIfAbsent(SaslConfigs.SASL_LOGIN_CONNECT_TIMEOUT_MS, 10_000);
            properties.putIfAbsent(SaslConfigs.SASL_LOGIN_READ_TIMEOUT_MS, 10_000);
        }
    }

    /**
     * Reads a timeout.
     *
     * @param properties the properties of the application, after {@link ConfigVariables#resolve}
     * @param name the name of the timeout
     * @return its value in milliseconds, or 1 if it is not set
     * @throws IllegalArgumentException if the value is not a number from 1 to {@link Integer#MAX_VALUE}.
     *     {@code linger.ms} and {@code fetch.max.wait.ms} may also be 0
     */
    public static long millis(Map<String, Object> properties, String name) {
        String value = properties.getOrDefault(name, 1).toString().trim();
        int least = MAY_BE_ZERO.contains(name) ? 0 : 1;
        if (!value.matches("\\d{1,10}") || Long.parseLong(value) < least || Long.parseLong(value) > Integer.MAX_VALUE) {
            throw new IllegalArgumentException(name + "=" + value
                    + " must be a number of milliseconds without a unit, from " + least + " to " + Integer.MAX_VALUE);
        }
        return Long.parseLong(value);
    }
}
