package io.github.kafkatxn.processor.internal;

import io.github.kafkatxn.internal.topic.HeldOffsets;
import io.github.kafkatxn.internal.topic.PartitionEnds;
import io.github.kafkatxn.processor.DeadLetterResult;
import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.core.BufferedRecord;
import io.github.kafkatxn.processor.internal.core.PartitionQueue;
import io.github.kafkatxn.processor.internal.core.StatusView;
import io.github.kafkatxn.processor.internal.core.failure.Fate;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import io.github.kafkatxn.processor.internal.shell.SharedCore;
import io.github.kafkatxn.processor.internal.transform.Workers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicPartition;

/** Answers the questions and requests of an operator about the partitions of one lane. Thread-safe. */
public final class LaneOperations {
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(20);
    private static final Duration TIME_ALONE = Duration.ofSeconds(5);
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

    private final LaneContext lane;
    private final SharedCore.ForStatus shared;
    private final PartitionEnds ends;
    private final HeldOffsets heldOffsets;
    private final Workers workers;

    LaneOperations(
            LaneContext lane,
            SharedCore.ForStatus shared,
            PartitionEnds ends,
            HeldOffsets heldOffsets,
            Workers workers) {
        this.lane = lane;
        this.shared = shared;
        this.ends = ends;
        this.heldOffsets = heldOffsets;
        this.workers = workers;
    }

    public List<PartitionStatus> status() {
        return shared.ask(core -> core.isClosed()
                ? List.of()
                : core.partitions().stream().map(queue -> status(core, queue)).toList());
    }

    private PartitionStatus status(StatusView core, PartitionQueue queue) {
        long position = core.progress(queue).offset();
        Optional<PartitionStatus.Wait> wait = core.blocker(queue, lane.now())
                .map(blocker -> new PartitionStatus.Wait(
                        position, blocker.reason(), instant(blocker.since()), blocker.failure(), null))
                .or(() -> core.hold(queue)
                        .map(hold -> new PartitionStatus.Wait(
                                position, hold.reason(), instant(hold.since()), hold.detail(), null)))
                .or(() -> ends.transactionAt(queue.partition, position)
                        .filter(_ -> core.oldest(queue).isEmpty())
                        .map(open -> new PartitionStatus.Wait(
                                position,
                                WaitReason.OPEN_TRANSACTION,
                                instant(open.since()),
                                "",
                                open.transactionalId())))
                .or(() -> heldOffsets.since(queue.partition).stream()
                        .filter(_ -> position < 0)
                        .mapToObj(since -> new PartitionStatus.Wait(
                                position, WaitReason.OPEN_TRANSACTION, instant(since), HeldOffsets.CAUSE, null))
                        .findAny());
        return new PartitionStatus(queue.partition, position, ends.lag(queue.partition, position), wait.orElse(null));
    }

    private Instant instant(long time) {
        return Instant.ofEpochMilli(lane.clock.epochMillis() - TimeUnit.NANOSECONDS.toMillis(lane.now() - time));
    }

    public void setPaused(String topic, boolean paused) {
        shared.tell(core -> core.setPaused(topic, paused, lane.now()));
    }

    public DeadLetterResult deadLetter(TopicPartition partition, long offset) throws InterruptedException {
        Optional<PartitionQueue> owned = shared.ask(core -> core.partitions().stream()
                .filter(queue -> queue.partition.equals(partition) && !core.isLeaving(queue))
                .findAny());
        if (owned.isEmpty()) {
            return DeadLetterResult.NOT_ASSIGNED;
        }
        long end = lane.now() + LONGEST_WAIT.toNanos();
        if (shared.decide(core -> core.releaseAsDeadLetter(owned.get(), offset))) {
            return awaitReleased(owned.get(), end);
        }
        BufferedRecord record = shared.ask(core -> core.oldest(owned.get())).orElse(null);
        if (record == null || record.input.offset() != offset) {
            return DeadLetterResult.NOT_BLOCKING;
        }
        if (!runsAlone(record, end)) {
            return DeadLetterResult.NOT_BLOCKING;
        }
        if (!shared.decide(core -> core.requestDeadLetter(record)) && !isDeadLetter(record)) {
            return shared.isLeaving(record.queue) ? DeadLetterResult.NOT_ASSIGNED : DeadLetterResult.ALREADY_PROCESSED;
        }
        return awaitCommit(record, end);
    }

    /** The lane must first read the record again. */
    private DeadLetterResult awaitReleased(PartitionQueue queue, long end) throws InterruptedException {
        while (lane.now() < end && !shared.isLeaving(queue)) {
            Optional<BufferedRecord> record = shared.ask(core -> core.released(queue));
            if (record.isPresent()) {
                return awaitCommit(record.get(), end);
            }
            shared.awaitChange(CHECK_INTERVAL);
        }
        return DeadLetterResult.PENDING;
    }

    private DeadLetterResult awaitCommit(BufferedRecord record, long end) throws InterruptedException {
        while (lane.now() < end
                && !shared.ask(core -> core.isCommitted(record) || core.isLost(record.queue) || core.isClosed())) {
            if (!shared.ask(core -> core.hasOutputs(record))) {
                workers.interrupt(record);
            }
            shared.awaitChange(CHECK_INTERVAL);
        }
        if (!shared.ask(core -> core.isCommitted(record))) {
            return DeadLetterResult.PENDING;
        }
        return isDeadLetter(record) ? DeadLetterResult.WRITTEN : DeadLetterResult.ALREADY_PROCESSED;
    }

    /** Any record of a slow batch may be the slow one. So the first one gets the time to succeed by itself. */
    private boolean runsAlone(BufferedRecord record, long end) throws InterruptedException {
        boolean separated = false;
        while (shared.decide(core -> core.separate(record))) {
            if (lane.now() > end) {
                return false;
            }
            separated = true;
            workers.interrupt(record);
            shared.awaitChange(CHECK_INTERVAL);
        }
        if (separated) {
            shared.awaitUntil(lane.now() + TIME_ALONE.toNanos(), core -> core.hasOutputs(record));
        }
        return true;
    }

    private boolean isDeadLetter(BufferedRecord record) {
        return shared.ask(_ -> record.result().fate()) instanceof Fate.DeadLetter;
    }
}
