package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.internal.core.failure.Consequence;
import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The core as the workers see it. Each task ends with one call of a method that takes it. */
public final class WorkerView extends CoreView {
    /** No running task began after this time. It spares the workers a look at the clock for each success. */
    private long lastStart;

    WorkerView(LaneCore core) {
        super(core);
    }

    /** {@return the records that a worker transforms next, or null} */
    public @Nullable Task nextTask(long now) {
        core.measureAcquisition(now);
        lastStart = now;
        return core.startsTransforms() ? core.scheduler.next(now) : null;
    }

    /**
     * {@return the run that begins with the task which {@link #nextTask} has just returned, or null} There is one only
     * while a producer has an open transaction. That producer asks again by itself, and so ends the run. An idle one
     * would wait for a signal.
     */
    public @Nullable Run runFrom(Task task) {
        return core.turns.waitsForRecords() ? null : core.scheduler.runFrom(task);
    }

    /** The worker has come as far as this task, which then ends like any other. */
    public void endRun(Run run, Task running) {
        if (running != run.first) {
            lastStart = running.startedAt;
            core.transforms.endRun(run, running);
        }
    }

    /** {@return when an idle worker must call {@link #nextTask}} Each event can change the answer. */
    public long nextTaskAt() {
        return core.startsTransforms() ? core.scheduler.nextAt() : Times.NEVER;
    }

    /** The records of the task share this result, so one transaction contains all of them. */
    public void transformed(Task task, Result result) {
        core.transforms.transformed(task, result, lastStart + 1);
        outputsAdded(task);
    }

    /** Each of the first records of the task has a result of its own. The others wait for a worker again. */
    public void applied(Task task, List<Result> results, long now) {
        core.transforms.applied(task, results, task.startedAt, now);
        outputsAdded(task);
    }

    /** Like {@link #applied}, for results that the database had stored. They do not show that the transform works. */
    public void restored(Task task, List<Result> results, long now) {
        core.transforms.applied(task, results, Times.AT_ONCE, now);
        outputsAdded(task);
    }

    /** One of these records has made the task fail. Each of them gets a task of its own, and no attempt counts. */
    public void split(Task task, List<BufferedRecord> suspects) {
        core.transforms.split(task, suspects);
    }

    /** Like {@link #split}, but the task continues. */
    public void suspect(List<BufferedRecord> suspects) {
        core.transforms.suspect(suspects);
    }

    /**
     * The first record of the task has failed. If it leaves, the task ends with {@link #gaveUp}.
     *
     * @param existingTopics the output topics that are known to exist
     */
    public Consequence failed(Task task, Verdict verdict, Set<String> existingTopics, long now) {
        if (isStopping()) {
            core.advanceTo(Phase.STOPPING);
            abandon(task);
            return new Consequence.Unprocessed();
        }
        Consequence consequence =
                core.transforms.failed(task, limited(task, verdict, existingTopics, now), existingTopics, now);
        if (consequence instanceof Consequence.Stops) {
            core.advanceTo(Phase.STOPPING);
        }
        return consequence;
    }

    /** Precedes {@link #failed} if the deserializer of the value has thrown. */
    public void valueFailed(Task task) {
        task.valueFailed = true;
    }

    /** A retry of deleted topics must neither wait forever nor stop the other topics. */
    private Verdict limited(Task task, Verdict verdict, Set<String> existingTopics, long now) {
        return verdict instanceof Verdict.Outage outage
                        && outage.cause() instanceof MissingTopicException missing
                        && core.outages.abandons(task.first, missing, existingTopics, now)
                ? new Verdict.GiveUp(task.history.failedAttempts() + 1, Verdict.GiveUp.Reason.REJECTED, missing)
                : verdict;
    }

    /** Keeps the description of a failure for {@code blocker}. */
    public void describeFailure(BufferedRecord record, String failure) {
        if (record.queue.isOldest(record)) {
            record.queue.failureOfOldest = failure;
        }
    }

    /** The first record of the task has its dead letter, or its record for a retry topic. */
    public void gaveUp(Task task, Result result) {
        core.transforms.gaveUp(task, result, lastStart + 1);
        outputsAdded(task);
    }

    /** The task has no result, because the lane stops or has lost the partition. Does nothing if it has ended. */
    public void abandon(Task task) {
        if (!task.ended) {
            core.transforms.end(task);
        }
    }

    private void outputsAdded(Task task) {
        if (core.isExhausted() || (core.turns.waitsForRecords() && task.first.queue.isNextToSend(task.first))) {
            core.changes++;
        }
    }

    /** {@return how many records polls have returned, for each partition of a topic with uncommitted records} */
    public Map<PartitionQueue, Long> received(String topic) {
        return core.partitions.stream()
                .filter(queue -> queue.size() > 0 && queue.partition.topic().equals(topic))
                .collect(Collectors.toMap(
                        queue -> queue, queue -> queue.progress().received()));
    }

    /** {@return the number of records that wait for their next attempt} */
    public int delayedRecords() {
        return isClosed() ? 0 : core.retries.size() + core.guard.size();
    }

    public int suspendedRecords() {
        return isClosed() ? 0 : core.guard.suspendedRecords();
    }

    public boolean hasOutage() {
        return !isClosed() && !core.outages.isEmpty();
    }

    /** {@return since when a record waits for the end of an outage} */
    public OptionalLong outageSince(BufferedRecord record) {
        return core.outages.since(record);
    }

    /** {@return the description of the last failure of the oldest record; empty if there is none} */
    public String lastFailure(PartitionQueue queue) {
        return queue.failureOfOldest;
    }
}
