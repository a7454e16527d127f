package io.github.kafkatxn.processor;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports how far the committed offsets of a lane are behind the ends of its partitions. The consumer does not know
 * this while it reads nothing, for example during an outage. Only the thread of the lane uses it, and never waits for a
 * response.
 */
final class GroupLag {
    private static final Logger LOG = LoggerFactory.getLogger(Processor.class);
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private final Lane lane;
    private final Map<TopicPartition, Long> ends = new HashMap<>();
    private Map<TopicPartition, CompletableFuture<Long>> requested = Map.of();
    private long next = System.nanoTime();

    GroupLag(Lane lane) {
        this.lane = lane;
    }

    /** Reports the lag with the latest responses, and asks again. Does nothing if it has done so recently. */
    void report(Collection<TopicPartition> partitions) {
        long now = System.nanoTime();
        if (now - next < 0 || !requested.values().stream().allMatch(CompletableFuture::isDone)) {
            return;
        }
        next = now + INTERVAL.toNanos();
        ends.keySet().retainAll(partitions);
        requested.forEach((partition, end) -> {
            if (!end.isCompletedExceptionally() && partitions.contains(partition)) {
                ends.put(partition, end.join());
            }
        });
        long lag = lane.commits.lag(ends);
        lane.notifyListeners(listener -> listener.onLag(lane.number, lag));
        try {
            requested = lane.cluster.offsetsOfLeaders(partitions, OffsetSpec.latest());
        } catch (KafkaException e) {
            LOG.debug("{}: cannot ask for the ends of the partitions", lane, e);
        }
    }
}
