package io.github.kafkatxn.cluster.internal.share;

import io.github.kafkatxn.cluster.internal.log.LogSlice;
import io.github.kafkatxn.cluster.internal.log.PartitionLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;

/**
 * Acquires available records for one member. Records that were delivered often are throttled: the member gets them in
 * smaller and smaller parts, and not together with others. A record that cannot be processed then affects fewer other
 * records.
 */
final class RecordAcquisition {
    private final List<ShareAcquiredRecords.Range> ranges = new ArrayList<>();
    private final InFlightWindow window;
    private final PartitionLog log;
    private final ShareSettings settings;
    private final ShareAcquiredRecords.Limits limits;
    private final long lockedUntil;
    private final int deliveryLimit;
    /** Records with this delivery count or a higher one are throttled. */
    private final int throttleFrom;

    private int acquired;
    private long currentBatchId = -1;
    /** Whether the current in-flight batch contains throttled records. */
    private boolean throttled;
    /** The number of records acquired from the current in-flight batch. */
    private int acquiredOfBatch;
    /** The maximum for {@code acquiredOfBatch}; -1 before the first throttled record. */
    private int batchLimit = -1;

    private long newBatchId = -1;
    private int newBatchSize;
    private boolean done;

    RecordAcquisition(
            InFlightWindow window,
            PartitionLog log,
            ShareSettings settings,
            ShareAcquiredRecords.Limits limits,
            long now) {
        this.window = window;
        this.log = log;
        this.settings = settings;
        this.limits = limits;
        this.lockedUntil = now + settings.lockMs();
        this.deliveryLimit = settings.deliveryLimit();
        this.throttleFrom = Math.max(2, (deliveryLimit + 1) / 2);
    }

    ShareAcquiredRecords run() {
        window.advanceToLogStart(log.startOffset());
        long first = window.nextAvailable();
        if (first == window.end() && isFull()) {
            return ShareAcquiredRecords.EMPTY;
        }
        boolean committed = settings.readCommitted();
        LogSlice slice = log.read(first, limits.maxBytes(), committed, true);
        for (MutableRecordBatch batch : slice.records().batches()) {
            acquireBatch(Math.max(first, batch.baseOffset()), batch.lastOffset(), committed && log.isAborted(batch));
            if (done) {
                break;
            }
        }
        return ranges.isEmpty()
                ? ShareAcquiredRecords.EMPTY
                : new ShareAcquiredRecords(List.copyOf(ranges), recordsOf(slice));
    }

    private void acquireBatch(long from, long to, boolean ofAbortedTransaction) {
        // Without a strict limit record batches are not split, so the limit only counts at the start of a batch.
        if (acquired >= limits.maxRecords() && !continuesBatch(from)) {
            done = true;
        }
        for (long offset = from; offset <= to && !done; offset++) {
            InFlightRecord entry = window.get(offset);
            if (entry != null && entry.isAvailable()) {
                if (ofAbortedTransaction) {
                    entry.moveTo(RecordState.ARCHIVED);
                } else {
                    acquireAgain(offset, entry);
                }
            } else if (offset >= window.end()) {
                window.fillTo(offset, RecordState.ARCHIVED);
                acquireNew(offset, offset == from, ofAbortedTransaction);
            }
        }
    }

    /** {@return whether the offset belongs to the current in-flight batch, which is not split} */
    private boolean continuesBatch(long offset) {
        InFlightRecord entry = window.get(offset);
        return !limits.strictLimit() && entry != null && entry.batchId() == currentBatchId;
    }

    private void acquireAgain(long offset, InFlightRecord entry) {
        if (entry.batchId() != currentBatchId && !startBatch(entry.batchId())) {
            done = true;
            return;
        }
        int count = entry.deliveryCount();
        // The last delivery of a record contains no other record.
        boolean lastDelivery = deliveryLimit > 2 && count == deliveryLimit - 1;
        if ((lastDelivery && acquiredOfBatch > 0) || (limits.strictLimit() && acquired >= limits.maxRecords())) {
            done = true;
            return;
        }
        if (count >= throttleFrom && batchLimit < 0) {
            batchLimit = Math.max(1, window.batchSize(currentBatchId) >> (count - throttleFrom + 1));
        }
        acquireOffset(offset, entry);
        acquiredOfBatch++;
        done = lastDelivery || acquiredOfBatch == batchLimit;
    }

    /** {@return whether records of another in-flight batch can be acquired too} If so, it becomes the current one. */
    private boolean startBatch(long batchId) {
        boolean nextIsThrottled = isThrottled(batchId);
        if (acquired >= limits.maxRecords() || throttled || (nextIsThrottled && acquired > 0)) {
            return false;
        }
        currentBatchId = batchId;
        throttled = nextIsThrottled;
        acquiredOfBatch = 0;
        batchLimit = -1;
        return true;
    }

    private boolean isThrottled(long batchId) {
        return window.offsets().values().stream()
                .anyMatch(entry ->
                        entry.batchId() == batchId && entry.isAvailable() && entry.deliveryCount() >= throttleFrom);
    }

    /**
     * Adds a record that was never delivered. The whole record batch enters the window. With a strict limit the rest of
     * the batch stays available.
     */
    private void acquireNew(long offset, boolean atBatchStart, boolean ofAbortedTransaction) {
        boolean limitReached = isFull() || acquired >= limits.maxRecords();
        if ((atBatchStart && limitReached) || throttled) {
            done = true;
            return;
        }
        boolean mayStartBatch = atBatchStart && !limits.strictLimit();
        if (newBatchId < 0 || (mayStartBatch && newBatchSize >= limits.batchSize())) {
            newBatchId = window.newBatchId();
            newBatchSize = 0;
        }
        newBatchSize++;
        InFlightRecord entry = new InFlightRecord(newBatchId, RecordState.AVAILABLE, 0, null);
        currentBatchId = newBatchId;
        window.add(entry);
        if (ofAbortedTransaction) {
            entry.moveTo(RecordState.ARCHIVED);
        } else if (!limitReached || !limits.strictLimit()) {
            acquireOffset(offset, entry);
        }
    }

    private void acquireOffset(long offset, InFlightRecord entry) {
        entry.acquire(limits.memberId(), lockedUntil);
        acquired++;
        int last = ranges.size() - 1;
        if (last >= 0
                && ranges.get(last).last() + 1 == offset
                && ranges.get(last).deliveryCount() == entry.deliveryCount()
                && isSameBatch(offset - 1, entry)) {
            ShareAcquiredRecords.Range before = ranges.get(last);
            ranges.set(last, new ShareAcquiredRecords.Range(before.first(), offset, before.deliveryCount()));
        } else {
            ranges.add(new ShareAcquiredRecords.Range(offset, offset, entry.deliveryCount()));
        }
    }

    private boolean isSameBatch(long offset, InFlightRecord entry) {
        Map.Entry<Long, InFlightRecord> before = window.offsets().floorEntry(offset);
        return before != null && before.getValue().batchId() == entry.batchId();
    }

    private boolean isFull() {
        return window.size() >= settings.maxLocks();
    }

    /** {@return the record batches from the first to the last acquired offset} */
    private MemoryRecords recordsOf(LogSlice slice) {
        long first = ranges.getFirst().first();
        long last = ranges.getLast().last();
        ByteBuffer bytes = slice.records().buffer();
        int from = 0;
        int to = 0;
        for (MutableRecordBatch batch : slice.records().batches()) {
            if (batch.lastOffset() < first) {
                from += batch.sizeInBytes();
            }
            if (batch.baseOffset() <= last) {
                to += batch.sizeInBytes();
            }
        }
        // A slice would keep all that was read in memory, for as long as the request log has the response.
        byte[] copy = new byte[to - from];
        bytes.get(bytes.position() + from, copy);
        return MemoryRecords.readableRecords(ByteBuffer.wrap(copy));
    }
}
