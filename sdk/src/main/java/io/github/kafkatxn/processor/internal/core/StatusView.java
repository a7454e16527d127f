package io.github.kafkatxn.processor.internal.core;

import java.util.List;
import java.util.Optional;

/**
 * The queries and requests of an operator: why a partition waits, the pause of a topic, and the request for a dead
 * letter.
 */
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

    /**
     * {@return why the lane does not fetch from the partition, for example a pause; empty if there is no such reason to
     * report} A record in memory may block the partition too, which {@link #blocker} reports.
     */
    public Optional<Hold> hold(PartitionQueue queue) {
        Hold hold = queue.state.hold();
        // Fetching has stopped at a record, but earlier records are still being processed. So that record does not
        // block the partition yet, and is not reported.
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
     * An operator asks for the dead letter of a record that is not in memory. That is possible if the record blocks its
     * partition because it does not belong in its topic, such as the group's own dead letter in an input topic. Returns
     * whether such a record is at this offset, and the lane is not giving up the partition. If so, the lane fetches the
     * record again to make it a dead letter, and {@link #released} then returns it.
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

    /**
     * Breaks up the batch that a worker is transforming, if it begins with this record: at the next attempt, each of
     * its records runs alone. Returns whether there is such a batch. When an operator asks for the dead letter of a
     * slow record, this finds out which record of the batch is the slow one.
     */
    public boolean separate(BufferedRecord oldest) {
        List<BufferedRecord> together = oldest.runsWith;
        together.forEach(BufferedRecord::batchFailed);
        return !together.isEmpty();
    }

    /**
     * An operator asks for the dead letter of the {@link #oldest} record of a partition. Returns false if it is too
     * late: the record has its outputs, or the lane is giving up the partition.
     */
    public boolean requestDeadLetter(BufferedRecord record) {
        boolean possible = !record.hasOutputs() && !isLeaving(record.queue);
        if (possible) {
            core.transforms.markUnwanted(record);
        }
        return possible;
    }
}
