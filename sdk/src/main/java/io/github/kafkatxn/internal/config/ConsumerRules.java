package io.github.kafkatxn.internal.config;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;

/**
 * Sets the consumer properties that exactly-once needs, and some defaults. Each method throws an
 * {@link IllegalArgumentException} that names a property which would break the guarantee.
 *
 * @param owner "processor" or "loop", for the messages
 * @param consumers how many consumers the owner has
 */
public record ConsumerRules(String owner, int consumers) {

    /** Properties of consumers that are configured for the whole share group on the broker. */
    private static final Map<String, String> SHARE_GROUP_CONFIGS = Map.of(
            ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "share.auto.offset.reset",
            ConsumerConfig.ISOLATION_LEVEL_CONFIG, "share.isolation.level",
            ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, "share.session.timeout.ms",
            ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, "share.heartbeat.interval.ms");

    private static final List<String> NOT_FOR_SHARE_CONSUMERS = List.of(
            ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
            ConsumerConfig.GROUP_INSTANCE_ID_CONFIG,
            ConsumerConfig.GROUP_PROTOCOL_CONFIG,
            ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG,
            ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG,
            ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG);

    public void applyToConsumerGroup(Map<String, Object> properties) {
        addDefaults(properties);
        fix(
                properties,
                ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
                "false",
                "commits offsets in its transactions. Other commits would skip records");
        fix(
                properties,
                ConsumerConfig.ISOLATION_LEVEL_CONFIG,
                "read_committed",
                "must not process records of aborted transactions");
        properties.putIfAbsent(ConsumerConfig.RECEIVE_BUFFER_CONFIG, -1);
    }

    public void applyToShareGroup(Map<String, Object> properties) {
        addDefaults(properties);
        SHARE_GROUP_CONFIGS.forEach((name, config) -> require(
                !properties.containsKey(name),
                name + " is not a setting of a share consumer: set " + config + " of the group on the broker"));
        NOT_FOR_SHARE_CONSUMERS.forEach(
                name -> require(!properties.containsKey(name), name + " is not a setting of a share consumer"));
        require(
                !properties.containsKey(ConsumerConfig.SHARE_ACQUIRE_MODE_CONFIG),
                ConsumerConfig.SHARE_ACQUIRE_MODE_CONFIG + " cannot be set: the " + owner + " chooses it");
        fix(
                properties,
                ConsumerConfig.SHARE_ACKNOWLEDGEMENT_MODE_CONFIG,
                "explicit",
                "acknowledges a record only when it commits the outputs");
        addShareTimeouts(properties);
    }

    private void addDefaults(Map<String, Object> properties) {
        Timeouts.addLoginTimeouts(properties);
        // Otherwise reading a deleted topic would create it again.
        properties.putIfAbsent(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
        // The consumer keeps a response of each broker in memory, in addition to the records that it has returned.
        // This part of the heap is small, because other consumers may use the same heap.
        long partOfHeap = Runtime.getRuntime().maxMemory() / 128 / consumers;
        properties.putIfAbsent(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, (int)
                Math.max(1 << 20, Math.min(ConsumerConfig.DEFAULT_FETCH_MAX_BYTES, partOfHeap)));
    }

    /** A share consumer asks one broker after the other, so each one should respond soon. */
    private static void addShareTimeouts(Map<String, Object> properties) {
        properties.putIfAbsent(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 20);
        long wait = Timeouts.millis(properties, ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG);
        properties.putIfAbsent(ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG, (int)
                Math.min(Integer.MAX_VALUE, Math.max(10_000, 2 * wait)));
        long request = Timeouts.millis(properties, ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG);
        require(
                request > wait,
                "request.timeout.ms=" + request + " must be above fetch.max.wait.ms=" + wait
                        + " in a share group. Otherwise the consumer abandons fetches that can still acquire records");
    }

    private void fix(Map<String, Object> properties, String name, String value, String reason) {
        Object given = properties.put(name, value);
        // Like Kafka, ignore surrounding blanks, and the case of a boolean.
        String text = String.valueOf(given).trim();
        require(
                given == null || text.equals(value) || (value.equals("false") && text.equalsIgnoreCase(value)),
                name + "=" + given + " is not possible: it is always " + value + ", because the " + owner + " "
                        + reason);
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }
}
