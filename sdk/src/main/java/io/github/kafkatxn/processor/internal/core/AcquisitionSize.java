package io.github.kafkatxn.processor.internal.core;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * Decides how many records a member of a share group acquires at once: about as many as its workers can finish soon.
 * With too few, the lane mostly waits for commits. With too many, other members have no work, and a crash adds a
 * delivery to records that have only waited.
 *
 * <p>The size begins at one record for each worker, at most doubles with each poll, and shrinks at once. Only the time
 * of the transforms counts, because smaller polls would not make slow commits faster.
 *
 * <p>The broker counts offsets, not records. If a sender commits each job by itself, a marker takes every other offset,
 * and the size could never grow without the gaps between the records. But slow jobs behind many gaps must not all go to
 * one member. So gaps count only if they arrive with records, and the size stays within what the workers could finish
 * if each offset had a job.
 */
public final class AcquisitionSize {
    /** By default, a broker lets a whole group lock this many records of a partition. */
    private static final int MOST_RECORDS = 2_000;

    /** The time in which the workers should finish one acquisition. */
    static final long SOON = Duration.ofSeconds(1).toNanos();

    private static final long MOST_BYTES = 32L << 20;

    /** The lane's part of the heap. */
    long heap;

    private final int workers;
    private int size;
    private boolean inUse;

    private final Map<TopicPartition, Long> lastOffsets = new HashMap<>();

    // The records that the workers have received since they were last idle
    private int records;
    private long gaps;
    private long bytes;
    private long since;

    // The largest poll since the last review of the size
    private int mostOffsets;
    private long reviewAt = Times.AT_ONCE;

    AcquisitionSize(int workers, long heap) {
        this.workers = workers;
        this.heap = heap;
        this.size = workers;
    }

    /** {@return the size that a lane with this many workers never exceeds} */
    public static int largest(int workers) {
        return Math.max(workers, MOST_RECORDS);
    }

    /** {@return the size for a consumer that cannot be resized} */
    public static int fixed(int workers) {
        return Math.max(workers, Math.min(500, 50 * workers));
    }

    void acquired(List<BufferedRecord> acquired, long now) {
        inUse = true;
        since = records == 0 ? now : since;
        records += acquired.size();
        Set<TopicPartition> begun = new HashSet<>();
        for (BufferedRecord record : acquired) {
            bytes += record.size;
            long offset = record.input.offset();
            Long previous = lastOffsets.put(record.queue.partition, offset);
            long gap = previous == null ? 0 : Math.max(0, offset - previous - 1);
            // Other members may have the offsets between two polls, so only the marker of the previous job counts.
            gaps += begun.add(record.queue.partition) ? Math.min(1, gap) : gap;
        }
        mostOffsets = Math.max(mostOffsets, usedOffsets());
    }

    private int usedOffsets() {
        return (int) Math.max(records, Math.min(size, records + gaps));
    }

    long mostBytes() {
        return Math.min(MOST_BYTES, heap / 20);
    }

    /** The workers have tried all acquired records, and need further ones. */
    void finished(long now) {
        if (records == 0) {
            return;
        }
        long recordsPerWorker = ((long) records + workers - 1) / workers;
        long inTime = workers * (SOON * recordsPerWorker / Math.max(1, now - since));
        long inMemory = mostBytes() * records / bytes;
        long proven = Math.min(largest(workers), Math.max(size, 2L * usedOffsets()));
        size = (int) Math.max(workers, Math.min(proven, Math.min(inTime, inMemory)));
        forgetRecords();
    }

    /** The member has lost records. The next failure should cost fewer records a delivery. */
    void lost() {
        size = workers;
        forgetRecords();
    }

    private void forgetRecords() {
        records = 0;
        gaps = 0;
        bytes = 0;
    }

    /** A size that recent polls have not used expires, because the next records may be much slower. */
    int size(long now) {
        if (now >= reviewAt) {
            size = (int) Math.max(workers, Math.min(size, 2L * mostOffsets));
            mostOffsets = 0;
            reviewAt = now + SOON;
        }
        return size;
    }

    /** {@return whether the lane acquires its records} It then commits them before it acquires many others. */
    boolean isInUse() {
        return inUse;
    }
}
