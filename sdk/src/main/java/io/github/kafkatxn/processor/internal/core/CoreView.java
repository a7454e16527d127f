package io.github.kafkatxn.processor.internal.core;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/**
 * The questions that every part of a lane may ask. Each part has its own view of the {@link LaneCore}, which adds its
 * events.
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

    /** {@return whether a pause of the lane, or a hold of the topic, keeps further transforms from starting} */
    public boolean isPaused(PartitionQueue queue) {
        return core.paused || !queue.state.startsTransforms();
    }

    public boolean isClosed() {
        return core.phase == Phase.CLOSED;
    }

    public boolean isEmpty() {
        return core.memory.records() == 0;
    }

    /** {@return whether a transform of this partition runs, or a commit is to come} */
    public boolean isWorkingOn(PartitionQueue queue) {
        // The removal of a partition would abort a commit that has its position, with the records of other partitions.
        boolean wouldAbort = queue.ownership == Ownership.LEAVING && queue.isInCommit();
        return queue.backlog.isRunning() || (core.commits() && (queue.mustCommit() || wouldAbort));
    }

    /** {@return whether a commit is to come} Records that wait for their transform do not count. */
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
