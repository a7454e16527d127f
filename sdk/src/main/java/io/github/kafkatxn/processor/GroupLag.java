package io.github.kafkatxn.processor;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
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

    /** A change of the leader causes one or two failures. */
    private static final int ROUNDS_BEFORE_WARNING = 3;

    private final Lane lane;
    private final Map<TopicPartition, Long> ends = new HashMap<>();
    private final WarningLimiter warnings = new WarningLimiter();
    private Map<TopicPartition, CompletableFuture<Long>> requested = Map.of();
    private long next = System.nanoTime();
    private int failedRounds;

    GroupLag(Lane lane) {
        this.lane = lane;
    }

    /** Reports the lag with the latest responses, and asks again. Does nothing if it has done so recently. */
    void report(Map<TopicPartition, PartitionQueue> queues) {
        long now = System.nanoTime();
        if (now - next < 0 || !requested.values().stream().allMatch(CompletableFuture::isDone)) {
            return;
        }
        next = now + INTERVAL.toNanos();
        Set<TopicPartition> partitions = Set.copyOf(queues.keySet());
        Set<Uuid> readIds = queues.values().stream()
                .flatMap(queue -> Stream.ofNullable(queue.topicId))
                .collect(Collectors.toSet());
        ends.keySet().retainAll(partitions);
        List<TopicPartition> failed = new ArrayList<>();
        requested.forEach((partition, end) -> {
            if (partitions.contains(partition) && end.isCompletedExceptionally()) {
                failed.add(partition);
            } else if (partitions.contains(partition)) {
                ends.put(partition, end.join());
            }
        });
        failedRounds = failed.isEmpty() ? 0 : failedRounds + 1;
        if (failedRounds >= ROUNDS_BEFORE_WARNING && warnings.allows(Set.copyOf(failed))) {
            LOG.warn(
                    "{}: no broker has returned the end offsets of {}, so their lag is not up to date."
                            + " Check that the brokers respond, and that these partitions have a leader",
                    lane,
                    failed);
        }
        long lag = lane.commits.lag(ends);
        lane.notifyListeners(listener -> listener.onLag(lane.number, lag));
        try {
            // With READ_COMMITTED, an open transaction on an input topic would hide all later records.
            requested = lane.cluster.offsetsOfLeaders(
                    partitions,
                    OffsetSpec.latest(),
                    IsolationLevel.READ_UNCOMMITTED,
                    topic -> checkTopicId(topic, readIds));
        } catch (KafkaException e) {
            LOG.debug("{}: cannot ask for the ends of the partitions", lane, e);
        }
    }

    /** If the end offset of a recreated topic equals the position in the old topic, no fetch or commit fails. */
    private void checkTopicId(TopicDescription topic, Set<Uuid> readIds) {
        if (lane.cluster.hasSeenOlderTopic(topic.name(), topic.topicId()) && !readIds.contains(topic.topicId())) {
            lane.possiblyRecreated.add(topic.name());
        }
    }
}
