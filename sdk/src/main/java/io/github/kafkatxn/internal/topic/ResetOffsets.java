package io.github.kafkatxn.internal.topic;

import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.group.OffsetReset;
import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigException;

/** Fetches the offsets that {@code auto.offset.reset} chooses. */
public final class ResetOffsets {
    static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    private ResetOffsets() {}

    /** {@return where to start to read these partitions} Does not wait for the responses. */
    public static Map<TopicPartition, CompletableFuture<Long>> fetch(
            ClusterAdmin admin, OffsetReset reset, Collection<TopicPartition> partitions, long epochMillis) {
        if (reset.policy.equals("none")) {
            throw new ConfigException("auto.offset.reset=none, and the partitions " + partitions
                    + " have no valid committed offset. Set the offsets with kafka-consumer-groups.sh --reset-offsets");
        }
        var topics = admin.topics();
        OffsetSpec limit = reset.isEarliest() ? OffsetSpec.earliest() : OffsetSpec.latest();
        var limits = topics.offsets(partitions, limit, IsolationLevel.READ_COMMITTED, Deadline.in(CALL_TIMEOUT));
        if (!reset.isByDuration()) {
            return limits.futures();
        }
        OffsetSpec time =
                OffsetSpec.forTimestamp(Math.max(0, epochMillis - TimeUnit.MILLISECONDS.convert(reset.age())));
        // Fetch the end offset before the offset for the timestamp. Otherwise a member would skip a record that arrives
        // between the two requests.
        var byTime = limits.settled()
                .map(ends -> topics.offsets(
                        ends.values().keySet(), time, IsolationLevel.READ_COMMITTED, Deadline.in(CALL_TIMEOUT)));
        return limits.then((partition, end) ->
                        byTime.then(all -> all.of(partition)).map(found -> found < 0 ? end : found))
                .futures();
    }
}
