package io.github.kafkatxn.processor.internal.settings;

import io.github.kafkatxn.internal.config.ConfigVariables;
import io.github.kafkatxn.internal.config.ConsumerRules;
import io.github.kafkatxn.internal.config.PropertyChecks;
import io.github.kafkatxn.internal.group.OffsetReset;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Completes and checks the properties of the consumers. */
final class ConsumerSetup {

    final Map<String, Object> properties;

    final OffsetReset offsetReset;
    final Duration maxPollInterval;
    final int maxPollRecords;

    ConsumerSetup(Options options) {
        Map<String, Object> consumer = withDefaults(options);
        PropertyChecks.checkServers(consumer);
        PropertyChecks.checkConnections(consumer);
        PropertyChecks.checkClientId(consumer);
        PropertyChecks.warnOfMisspeltNames(consumer);
        Object reset = consumer.remove(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG);
        Map<String, Object> parsed = parse(consumer);
        this.properties = Map.copyOf(consumer);
        this.offsetReset =
                new OffsetReset(reset == null ? "earliest" : reset.toString().trim());
        this.maxPollInterval = Duration.ofMillis(Checks.number(parsed, ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG));
        Checks.require(
                maxPollInterval.toMillis() >= 1_000,
                "max.poll.interval.ms=" + maxPollInterval.toMillis() + " must be at least 1000");
        this.maxPollRecords = Checks.number(parsed, ConsumerConfig.MAX_POLL_RECORDS_CONFIG);
        checkLimits(options, parsed);
    }

    private static void checkLimits(Options options, Map<String, Object> parsed) {
        int session = Checks.number(parsed, ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG);
        int heartbeat = Checks.number(parsed, ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG);
        Checks.require(heartbeat > 0, "heartbeat.interval.ms=" + heartbeat + " must be at least 1");
        Checks.require(
                session > heartbeat,
                "session.timeout.ms=" + session + " must be above heartbeat.interval.ms=" + heartbeat);
        int request = Checks.number(parsed, ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG);
        int wait = Checks.number(parsed, ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG);
        Checks.require(
                !options.shareGroup || Checks.number(parsed, ConsumerConfig.FETCH_MAX_BYTES_CONFIG) > 0,
                "fetch.max.bytes=0 must be at least 1 in a share group. Otherwise the broker returns no records");
        Checks.require(request > 0, "request.timeout.ms=0 must be at least 1");
        Checks.require(
                Checks.number(parsed, ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG) > 0,
                "default.api.timeout.ms=0 must be at least 1");
        Checks.require(
                request > wait || Checks.number(parsed, ConsumerConfig.FETCH_MIN_BYTES_CONFIG) <= 1,
                "request.timeout.ms=" + request + " must be above fetch.max.wait.ms=" + wait
                        + ". Otherwise each fetch times out until the broker has at least fetch.min.bytes of new records");
        Checks.require(
                !List.of().equals(parsed.get(ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG))
                        || "consumer".equalsIgnoreCase((String) parsed.get(ConsumerConfig.GROUP_PROTOCOL_CONFIG)),
                "partition.assignment.strategy must name at least one class, or must not be set");
    }

    private static Map<String, Object> withDefaults(Options options) {
        Map<String, Object> all = new HashMap<>(ConfigVariables.resolve(options.consumerProperties));
        // Only the consumer would resolve the variable. The processor would then read the offsets of another group.
        Checks.require(
                !all.containsKey(AbstractConfig.CONFIG_PROVIDERS_CONFIG) || !options.groupId.contains("${"),
                "the group id " + options.groupId + " must not contain a variable: pass its value to builder(...)");
        Object groupId = all.put(ConsumerConfig.GROUP_ID_CONFIG, options.groupId);
        Checks.require(
                groupId == null || groupId.toString().trim().equals(options.groupId),
                "group.id=" + groupId + " differs from the processor's group id " + options.groupId
                        + ". Set the group id only"
                        + " with builder(...) (Spring Boot: kafka-txn.processors.<bean>.group-id)");
        Checks.rejectSerdes(all, "key.deserializer", "value.deserializer");
        ConsumerRules rules = new ConsumerRules("processor", options.lanes);
        if (options.shareGroup) {
            rules.applyToShareGroup(all);
            return all;
        }
        rules.applyToConsumerGroup(all);
        // PollLimit lowers this for large records.
        all.putIfAbsent(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 1_000);
        return all;
    }

    private static Map<String, Object> parse(Map<String, Object> properties) {
        Map<String, Object> complete = new HashMap<>(properties);
        complete.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        complete.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
        return Checks.parse("consumer", ConsumerConfig.configDef(), complete);
    }
}
