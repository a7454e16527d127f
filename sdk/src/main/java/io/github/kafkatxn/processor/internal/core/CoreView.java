package io.github.kafkatxn.processor.internal.core;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/**
 * The queries about the state of a lane that all its threads share. There is one subclass each for the polling thread,
 * the workers, the producers and the status. A subclass adds the events that its callers report to the
 * {@link LaneCore}.
 */
public abstract class CoreView {
    final LaneCore core;

    CoreView(LaneCore core) {
        this.core = core;
    }

    /** {@return whether the lane stops, is giving up the partition, or has lost it} */
    public boolean isLeaving(PartitionQueue queue) {
        return core.phase.compareTo(Phase.STOPPING) >= 0 || queue.ownership != Ownership.OWNED;
    }

    public boolean isLost(PartitionQueue queue) {
        return queue.ownership == Ownership.LOST;
    }

    public boolean isStopping() {
        return core.phase != Phase.RUNNING;
    }

    public boolean isPaused() {
        return core.paused;
    }

    /**
     * {@return whether no transform of this partition may start, because the lane or the topic is paused, or the
     * brokers deny access to the topic}
     */
    public boolean isPaused(PartitionQueue queue) {
        return core.paused || !queue.state.startsTransforms();
    }

    public boolean isClosed() {
        return core.phase == Phase.CLOSED;
    }

    public boolean isEmpty() {
        return core.memory.records() == 0;
    }

    /** {@return whether a transform of this partition runs, or the partition has results or offsets to commit} */
    public boolean isWorkingOn(PartitionQueue queue) {
        // An open transaction may have an offset of a revoked partition, but none of its records. If the lane dropped
        // the partition now, that transaction would have to abort, with the records of other partitions.
        boolean wouldAbort = queue.ownership == Ownership.LEAVING && queue.isInCommit();
        return queue.backlog.isRunning() || (core.commits() && (queue.mustCommit() || wouldAbort));
    }

    /**
     * {@return whether the lane still has something to commit for any partition} That is either the result of a
     * transform, or the offset at which the lane began to read because the group had no valid one. Records that wait
     * for their transform do not count.
     */
    public boolean mustCommit() {
        return core.commits() && core.partitions.stream().anyMatch(PartitionQueue::mustCommit);
    }

    public boolean hasOutputs(BufferedRecord record) {
        return record.hasOutputs();
    }

    public Optional<BufferedRecord> oldest(PartitionQueue queue) {
        return Optional.ofNullable(queue.oldest());
    }

    public PartitionQueue.Progress progress(PartitionQueue queue) {
        return queue.progress();
    }

    /** {@return the offset of the first uncommitted record, for each partition whose position is known} */
    public Map<TopicPartition, Long> positions() {
        Map<TopicPartition, Long> positions = new HashMap<>();
        core.partitions.forEach(
                queue -> positions.put(queue.partition, queue.progress().offset()));
        positions.values().removeIf(offset -> offset < 0);
        return positions;
    }
}
