package io.github.kafkatxn.processor;

import java.time.DateTimeException;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigException;

/**
 * Applies {@code auto.offset.reset} to partitions without a valid position. The consumer could do that itself, but
 * would not report it.
 */
final class OffsetReset {
    private static final String BY_DURATION = "by_duration:";

    static final OffsetReset EARLIEST = new OffsetReset("earliest");

    private final String policy;

    /** @throws IllegalArgumentException if there is no such policy */
    OffsetReset(String policy) {
        this.policy = policy;
        boolean known = Set.of("earliest", "latest", "none").contains(policy);
        if (policy.startsWith(BY_DURATION)) {
            try {
                known = !age().isNegative();
            } catch (DateTimeException e) {
                known = false;
            }
        }
        Settings.require(
                known,
                "auto.offset.reset=" + policy + " must be earliest, latest, none, or by_duration: followed by an"
                        + " ISO-8601 duration such as P1D");
    }

    /** {@return where to start to read these partitions} Does not wait for the responses. */
    Map<TopicPartition, CompletableFuture<Long>> offsets(AdminQueries cluster, Collection<TopicPartition> partitions) {
        if (policy.equals("none")) {
            throw new ConfigException("auto.offset.reset=none, and the partitions " + partitions
                    + " have no valid committed offset. Set the offsets with kafka-consumer-groups.sh --reset-offsets");
        }
        Map<TopicPartition, CompletableFuture<Long>> offsets = cluster.offsetsOfLeaders(
                partitions,
                policy.equals("earliest") ? OffsetSpec.earliest() : OffsetSpec.latest(),
                IsolationLevel.READ_COMMITTED,
                topic -> {});
        if (policy.startsWith(BY_DURATION)) {
            OffsetSpec time = OffsetSpec.forTimestamp(
                    Math.max(0, System.currentTimeMillis() - TimeUnit.MILLISECONDS.convert(age())));
            // Fetch the end offset before the offset for the timestamp. Otherwise the lane would skip a record that
            // arrives between the two requests.
            offsets.replaceAll((partition, end) ->
                    end.thenCompose(last -> cluster.offsets(Set.of(partition), time, IsolationLevel.READ_COMMITTED)
                            .getOrDefault(partition, end)
                            .thenApply(found -> found < 0 ? last : found)));
        }
        return offsets;
    }

    private Duration age() {
        return Duration.parse(policy.substring(BY_DURATION.length()));
    }
}
