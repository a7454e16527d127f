package io.github.kafkatxn.processor.internal.core;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * Decides how many records a member of a share group acquires with one poll: about as many as its workers can finish in
 * a second. With too few, the member mostly waits for commits. With too many, other members have no work, and a crash
 * raises the delivery count of records that have only waited.
 *
 * <p>The size begins at one record for each worker, at most doubles with each poll, and shrinks at once. Only the time
 * of the transforms counts, because smaller polls would not make slow commits faster.
 *
 * <p>The size grows only if polls are full. But the broker applies the size to offsets, not to records. If a sender
 * commits each record by itself, every other offset is a transaction marker, and no poll would look full. So the gaps
 * between the records of a poll count too. Still, the size never exceeds the number of records that the workers can
 * finish in time. Otherwise, when the gaps end, one member could acquire far too many slow records.
 *
 * <p>Each lane is one member, and no other member can take the records that it has acquired. A poll acquires at least
 * {@code parallelism} records, and otherwise at most 2,000 records or 32 MiB. {@code max.poll.records} sets a lower
 * limit.
 */
public final class AcquisitionSize {
    /** By default, a broker lets a whole group lock this many records of a partition. */
    private static final int MOST_RECORDS = 2_000;

    /** The time in which the workers should finish the records of one poll. */
    static final long SOON = Duration.ofSeconds(1).toNanos();

    private static final long MOST_BYTES = 32L << 20;

    /** The bytes of the JVM's heap that this lane may use. The lanes of all processors share the heap. */
    long heap;

    private final int workers;
    private int size;
    private boolean inUse;

    private final Map<TopicPartition, Long> lastOffsets = new HashMap<>();

    // The records that the workers have received since they were last idle: their number, the unused offsets between
    // them, their size, and when the first one arrived
    private int records;
    private long gaps;
    private long bytes;
    private long since;

    // The highest value of usedOffsets() since size() last checked whether to shrink the polls, and the time of its
    // next check
    private int mostOffsets;
    private long reviewAt = Times.AT_ONCE;

    AcquisitionSize(int workers, long heap) {
        this.workers = workers;
        this.heap = heap;
        this.size = workers;
    }

    /** {@return the most records that a member with this many workers ever acquires with one poll} */
    public static int largest(int workers) {
        return Math.max(workers, MOST_RECORDS);
    }

    /**
     * {@return how many records each poll acquires, for a share consumer whose poll size cannot change while it runs}
     */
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
            // A gap before the first record of a partition in this poll may consist of records that other members have
            // acquired. So count at most one offset of that gap, which stands for a transaction marker.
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

    /** The workers have tried all acquired records. Sets the size of the next poll from the time that they took. */
    void finished(long now) {
        if (records == 0) {
            return;
        }
        long recordsPerWorker = Math.ceilDiv(records, workers);
        long inTime = workers * (SOON * recordsPerWorker / Math.max(1, now - since));
        long inMemory = mostBytes() * records / bytes;
        long proven = Math.min(largest(workers), Math.max(size, 2L * usedOffsets()));
        size = (int) Math.max(workers, Math.min(proven, Math.min(inTime, inMemory)));
        forgetRecords();
    }

    /**
     * The member has lost or released records, which raises their delivery counts. It returns to the smallest polls, so
     * that another such failure affects few records.
     */
    void lost() {
        size = workers;
        forgetRecords();
    }

    private void forgetRecords() {
        records = 0;
        gaps = 0;
        bytes = 0;
    }

    /**
     * {@return how many records the next poll should acquire} Once a second, this size is capped at twice the most
     * records that the member has recently acquired at a time. Gaps between their offsets, such as transaction markers,
     * count as records. Without the cap, a member would keep a large size while it is idle, and then acquire far too
     * many records if the next ones are slow.
     */
    int size(long now) {
        if (now >= reviewAt) {
            size = (int) Math.max(workers, Math.min(size, 2L * mostOffsets));
            mostOffsets = 0;
            reviewAt = now + SOON;
        }
        return size;
    }

    /**
     * {@return whether the lane has ever acquired records, which means that it reads a share group} Such a lane commits
     * the records of one poll before it acquires many others.
     */
    boolean isInUse() {
        return inUse;
    }
}
