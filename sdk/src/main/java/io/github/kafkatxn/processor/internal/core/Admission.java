package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.core.failure.RetryOrigin;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Decides which records of one poll reach the core, and where the consumer continues. Each record is taken, skipped by
 * a {@link Ruling}, or read again.
 *
 * <p>It begins with {@link Reading#admission} and ends with {@link InputView#admit}. In between it uses no state of the
 * core, so the lane examines the records without the lock.
 */
public final class Admission {
    /**
     * The part of a poll that belongs to one partition.
     *
     * @param complete how many of the records have their data. The others have exceeded the limit of the poll
     * @param next the position of the consumer after the poll, if it has reported one
     */
    public record Polled(
            PartitionQueue queue,
            List<ConsumerRecord<byte[], byte[]>> records,
            int complete,
            @Nullable OffsetAndMetadata next) {}

    /**
     * The decision for one partition.
     *
     * @param rewindTo the first record that the consumer must return again, or null
     * @param hold why the partition waits at that record, or null
     */
    public record Admitted(
            List<BufferedRecord> records,
            int skipped,
            @Nullable OffsetAndMetadata rewindTo,
            @Nullable Hold hold) {}

    record Part(Polled polled, Admitted admitted) {}

    final List<Part> parts = new ArrayList<>();

    private final Set<PartitionQueue> withoutPosition;

    /** The offsets of the misplaced records that an operator wants as dead letters. */
    private final Map<PartitionQueue, Long> released;

    private final long now;

    Admission(Set<PartitionQueue> withoutPosition, Map<PartitionQueue, Long> released, long now) {
        this.withoutPosition = withoutPosition;
        this.released = released;
        this.now = now;
    }

    /** Asks {@code rule} about each record in order, until one of them holds the partition. */
    public Admitted add(Polled polled, Function<ConsumerRecord<byte[], byte[]>, Ruling> rule) {
        // The poll that assigns a partition can return records before the lane has paused it. Without the topic id
        // their offsets may belong to a deleted topic, so the lane reads them again.
        if (withoutPosition.contains(polled.queue)) {
            return new Admitted(List.of(), 0, null, null);
        }
        List<BufferedRecord> taken = new ArrayList<>(polled.complete);
        Hold hold = null;
        int decided = 0;
        for (; decided < polled.complete; decided++) {
            ConsumerRecord<byte[], byte[]> record = polled.records.get(decided);
            Ruling ruling = rule.apply(record);
            if (ruling instanceof Ruling.Misplaced misplaced) {
                ruling = releaseOrHold(polled.queue, record, misplaced.problem());
            }
            if (ruling instanceof Ruling.Take take) {
                taken.add(new BufferedRecord(polled.queue, record, take.origin()));
            } else if (ruling instanceof Ruling.Wait wait) {
                hold = new Hold(wait.reason(), now, wait.detail());
                break;
            }
        }
        OffsetAndMetadata rewindTo = decided < polled.records.size() ? positionOf(polled.records.get(decided)) : null;
        Admitted admitted = new Admitted(taken, decided - taken.size(), rewindTo, hold);
        parts.add(new Part(polled, admitted));
        return admitted;
    }

    private Ruling releaseOrHold(PartitionQueue queue, ConsumerRecord<byte[], byte[]> record, String problem) {
        return released.getOrDefault(queue, -1L) == record.offset()
                ? new Ruling.Take(new RetryOrigin(record, 0, problem, null, false))
                : new Ruling.Wait(WaitReason.MISPLACED_RECORD, problem);
    }

    private static OffsetAndMetadata positionOf(ConsumerRecord<?, ?> record) {
        return new OffsetAndMetadata(record.offset(), record.leaderEpoch(), "");
    }
}
