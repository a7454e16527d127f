package io.github.kafkatxn.internal.config;

import static io.github.kafkatxn.internal.config.Checks.require;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Sets the consumer properties that exactly-once needs and some defaults, and checks all properties.
 *
 * @param consumers how many consumers the owner has
 */
public record ConsumerRules(Owner owner, int consumers, String groupId, boolean shareGroup) {

    /** The owner of the consumers, with its words for the messages. */
    public enum Owner {
        PROCESSOR(
                "processor",
                "Set the group id only with builder(...) (Spring Boot: kafka-txn.processors.<bean>.group-id)",
                "pass the serdes to Topic.of(...)"),
        LOOP("loop", "Remove the property", "the loop takes its deserializers from Topic.of(...) or consume(...)");

        private final String noun;
        private final String groupAdvice;
        private final String serdeAdvice;

        Owner(String noun, String groupAdvice, String serdeAdvice) {
            this.noun = noun;
            this.groupAdvice = groupAdvice;
            this.serdeAdvice = serdeAdvice;
        }
    }

    /** Properties of consumers that are configured for the whole share group on the broker. */
    private static final Map<String, String> SHARE_GROUP_CONFIGS = Map.of(
            ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "share.auto.offset.reset",
            ConsumerConfig.ISOLATION_LEVEL_CONFIG, "share.isolation.level",
            ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, "share.session.timeout.ms",
            ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, "share.heartbeat.interval.ms");

    private static final List<String> DESERIALIZERS = List.of("key.deserializer", "value.deserializer");

    private static final List<String> NOT_FOR_SHARE_CONSUMERS = List.of(
            ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG,
            ConsumerConfig.GROUP_INSTANCE_ID_CONFIG,
            ConsumerConfig.GROUP_PROTOCOL_CONFIG,
            ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG,
            ConsumerConfig.INTERCEPTOR_CLASSES_CONFIG,
            ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG);

    /**
     * Completes the properties, whose variables are resolved.
     *
     * @return the value of each property of Kafka's consumer, also of those that are not set
     * @throws IllegalArgumentException names a property that is invalid, or would break the guarantee
     */
    public Map<String, Object> apply(Map<String, Object> properties) {
        Object other = properties.put(ConsumerConfig.GROUP_ID_CONFIG, groupId);
        require(
                other == null || other.toString().trim().equals(groupId),
                "group.id=" + other + " differs from the " + owner.noun + "'s group id " + groupId + ". "
                        + owner.groupAdvice);
        DESERIALIZERS.forEach(
                name -> require(!properties.containsKey(name), name + " cannot be set: " + owner.serdeAdvice));
        if (shareGroup) {
            applyToShareGroup(properties);
        } else {
            applyToConsumerGroup(properties);
        }
        PropertyChecks.checkServers(properties);
        PropertyChecks.checkConnections(properties);
        PropertyChecks.warnOfMisspeltNames(properties);
        Map<String, Object> complete = new HashMap<>(properties);
        DESERIALIZERS.forEach(name -> complete.put(name, ByteArrayDeserializer.class));
        Map<String, Object> parsed = Checks.parse("consumer", ConsumerConfig.configDef(), complete);
        checkLimits(properties, parsed);
        return parsed;
    }

    /** Refuses values that Kafka accepts, but with which a consumer hardly works. */
    private void checkLimits(Map<String, Object> properties, Map<String, Object> parsed) {
        // Only the consumer would resolve the variable. Its owner would then read the offsets of another group.
        require(
                !properties.containsKey(AbstractConfig.CONFIG_PROVIDERS_CONFIG) || !groupId.contains("${"),
                "the group id " + groupId + " must not contain a variable: pass its value to the builder");
        PropertyChecks.checkClientId(properties);
        int interval = Checks.number(parsed, ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG);
        require(interval >= 1_000, "max.poll.interval.ms=" + interval + " must be at least 1000");
        int session = Checks.number(parsed, ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG);
        int heartbeat = Checks.number(parsed, ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG);
        require(heartbeat > 0, "heartbeat.interval.ms=" + heartbeat + " must be at least 1");
        require(
                session > heartbeat,
                "session.timeout.ms=" + session + " must be above heartbeat.interval.ms=" + heartbeat);
        int request = Checks.number(parsed, ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG);
        int wait = Checks.number(parsed, ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG);
        require(
                !shareGroup || Checks.number(parsed, ConsumerConfig.FETCH_MAX_BYTES_CONFIG) > 0,
                "fetch.max.bytes=0 must be at least 1 in a share group. Otherwise the broker returns no records");
        require(request > 0, "request.timeout.ms=0 must be at least 1");
        require(
                Checks.number(parsed, ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG) > 0,
                "default.api.timeout.ms=0 must be at least 1");
        require(
                request > wait || Checks.number(parsed, ConsumerConfig.FETCH_MIN_BYTES_CONFIG) <= 1,
                "request.timeout.ms=" + request + " must be above fetch.max.wait.ms=" + wait
                        + ". Otherwise each fetch times out until the broker has at least fetch.min.bytes of new records");
        require(
                !List.of().equals(parsed.get(ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG))
                        || "consumer".equalsIgnoreCase((String) parsed.get(ConsumerConfig.GROUP_PROTOCOL_CONFIG)),
                "partition.assignment.strategy must name at least one class, or must not be set");
    }

    private void applyToConsumerGroup(Map<String, Object> properties) {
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

    private void applyToShareGroup(Map<String, Object> properties) {
        addDefaults(properties);
        SHARE_GROUP_CONFIGS.forEach((name, config) -> require(
                !properties.containsKey(name),
                name + " is not a setting of a share consumer: set " + config + " of the group on the broker"));
        NOT_FOR_SHARE_CONSUMERS.forEach(
                name -> require(!properties.containsKey(name), name + " is not a setting of a share consumer"));
        require(
                !properties.containsKey(ConsumerConfig.SHARE_ACQUIRE_MODE_CONFIG),
                ConsumerConfig.SHARE_ACQUIRE_MODE_CONFIG + " cannot be set: the " + owner.noun + " chooses it");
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
        properties.putIfAbsent(
                ConsumerConfig.FETCH_MAX_BYTES_CONFIG,
                Math.clamp(partOfHeap, 1 << 20, ConsumerConfig.DEFAULT_FETCH_MAX_BYTES));
    }

    /** A share consumer asks one broker after the other, so each one should respond soon. */
    private static void addShareTimeouts(Map<String, Object> properties) {
        properties.putIfAbsent(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 20);
        long wait = Timeouts.millis(properties, ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG);
        properties.putIfAbsent(
                ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG, Math.clamp(2 * wait, 10_000, Integer.MAX_VALUE));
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
                name + "=" + given + " is not possible: it is always " + value + ", because the " + owner.noun + " "
                        + reason);
    }
}
