package io.github.kafkatxn.processor.internal.core;

import java.util.List;
import java.util.Optional;

/** The core as an operator sees it: why a partition waits, and the request for a dead letter. */
public final class StatusView extends CoreView {
    StatusView(LaneCore core) {
        super(core);
    }

    public List<PartitionQueue> partitions() {
        return List.copyOf(core.partitions);
    }

    public Optional<Blocker> blocker(PartitionQueue queue, long now) {
        return Blocker.of(queue, core.outages, core.guard, core.scheduler, isPaused(queue), now);
    }

    /** {@return why the lane does not read the partition} A record in memory may block it too. */
    public Optional<Hold> hold(PartitionQueue queue) {
        Hold hold = queue.state.hold();
        // The partition has not yet reached the record that holds it.
        boolean isAhead = queue.state.startsTransforms() && queue.oldest() != null;
        return isAhead ? Optional.empty() : Optional.ofNullable(hold);
    }

    /** Pauses or resumes one topic, whether or not the lane has partitions of it. */
    public void setPaused(String topic, boolean paused, long now) {
        if (paused) {
            core.reading.pause(topic, now);
        } else {
            core.reading.resume(topic, now);
        }
    }

    /**
     * An operator asks for the dead letter of a record that is not in memory. Returns whether it is a misplaced record
     * that holds the partition. The lane then reads it again, and it becomes the {@link #released} one.
     */
    public boolean releaseAsDeadLetter(PartitionQueue queue, long offset) {
        return !isLeaving(queue) && core.reading.releaseAsDeadLetter(queue, offset);
    }

    public Optional<BufferedRecord> released(PartitionQueue queue) {
        return Optional.ofNullable(queue.state.released);
    }

    public boolean isCommitted(BufferedRecord record) {
        return record.is(RecordState.DONE);
    }

    /** {@return whether the record runs together with later ones} Each of them then gets a task of its own next. */
    public boolean separate(BufferedRecord oldest) {
        List<BufferedRecord> together = oldest.runsWith;
        together.forEach(BufferedRecord::batchFailed);
        return !together.isEmpty();
    }

    /** An operator asks for the dead letter of the {@link #oldest} record. Returns false if that has its outputs. */
    public boolean requestDeadLetter(BufferedRecord record) {
        boolean possible = !record.hasOutputs() && !isLeaving(record.queue);
        if (possible) {
            core.transforms.markUnwanted(record);
        }
        return possible;
    }
}
