package io.github.kafkatxn.processor.internal.core;

import java.time.Duration;
import java.util.List;

/**
 * Decides how many records a member of a share group acquires at once: about as many as its workers can finish soon.
 * With too few, the lane mostly waits for commits. With too many, other members have no work, and a crash adds a
 * delivery to records that have only waited.
 *
 * <p>The size begins at one record for each worker, at most doubles with each poll, and shrinks at once. Only the time
 * of the transforms counts, because smaller polls would not make slow commits faster.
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

    // The records that the workers have received since they were last idle
    private int records;
    private long bytes;
    private long since;

    // The largest poll since the last review of the size
    private int mostRecords;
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
        mostRecords = Math.max(mostRecords, records);
        for (BufferedRecord record : acquired) {
            bytes += record.size;
        }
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
        long proven = Math.min(largest(workers), Math.max(size, 2L * records));
        size = (int) Math.max(workers, Math.min(proven, Math.min(inTime, inMemory)));
        records = 0;
        bytes = 0;
    }

    /** The member has lost records. The next failure should cost fewer records a delivery. */
    void lost() {
        size = workers;
        records = 0;
        bytes = 0;
    }

    /** A size that recent polls have not used expires, because the next records may be much slower. */
    int size(long now) {
        if (now >= reviewAt) {
            size = (int) Math.max(workers, Math.min(size, 2L * mostRecords));
            mostRecords = 0;
            reviewAt = now + SOON;
        }
        return size;
    }

    /** {@return whether the lane acquires its records} It then commits them before it acquires many others. */
    boolean isInUse() {
        return inUse;
    }
}
