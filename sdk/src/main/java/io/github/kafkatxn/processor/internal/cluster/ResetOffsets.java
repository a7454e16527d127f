package io.github.kafkatxn.processor.internal.cluster;

import io.github.kafkatxn.processor.internal.settings.OffsetReset;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import io.github.kafkatxn.processor.internal.shell.ProcessorLog;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigException;
import org.slf4j.Logger;

/** Fetches and reports the offsets that {@code auto.offset.reset} chooses. */
public final class ResetOffsets {
    private static final Logger LOG = ProcessorLog.LOGGER;

    private ResetOffsets() {}

    /** {@return where to start to read these partitions} Does not wait for the responses. */
    public static Map<TopicPartition, CompletableFuture<Long>> fetch(
            LaneContext lane, AdminQueries cluster, OffsetReset reset, Collection<TopicPartition> partitions) {
        if (reset.policy.equals("none")) {
            throw new ConfigException("auto.offset.reset=none, and the partitions " + partitions
                    + " have no valid committed offset. Set the offsets with kafka-consumer-groups.sh --reset-offsets");
        }
        var topics = cluster.admin().topics();
        OffsetSpec limit = reset.isEarliest() ? OffsetSpec.earliest() : OffsetSpec.latest();
        var limits = topics.offsets(partitions, limit, IsolationLevel.READ_COMMITTED, cluster.deadline());
        if (!reset.isByDuration()) {
            return limits.futures();
        }
        OffsetSpec time = OffsetSpec.forTimestamp(
                Math.max(0, lane.clock.epochMillis() - TimeUnit.MILLISECONDS.convert(reset.age())));
        // Fetch the end offset before the offset for the timestamp. Otherwise the lane would skip a record that arrives
        // between the two requests.
        var byTime = limits.settled()
                .map(ends -> topics.offsets(
                        ends.values().keySet(), time, IsolationLevel.READ_COMMITTED, cluster.deadline()));
        return limits.then((partition, end) ->
                        byTime.then(all -> all.of(partition)).map(found -> found < 0 ? end : found))
                .futures();
    }

    /**
     * Reports where the group begins to read a partition without a committed offset, whose log begins at {@code first}.
     */
    public static void reportStart(LaneContext lane, TopicPartition partition, long first, long offset) {
        if (offset <= first) {
            LOG.info("{}: {} has no committed offset, starting at {}", lane, partition, offset);
            return;
        }
        lane.notifyListeners(listener -> listener.onSkipped(lane.number, partition, first, offset));
        LOG.warn(
                "{}: {} has no committed offset; skipping the offsets {} to {} because of auto.offset.reset={}."
                        + " If this is not the first start of the group, its offsets have expired or were deleted",
                lane,
                partition,
                first,
                offset - 1,
                lane.settings.offsetReset.policy);
    }
}
