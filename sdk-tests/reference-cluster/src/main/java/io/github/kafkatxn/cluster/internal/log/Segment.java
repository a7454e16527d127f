package io.github.kafkatxn.cluster.internal.log;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * A part of a log: consecutive batches in one buffer. Readers get slices of the buffer without a copy, because written
 * bytes never change. The constants are positions in a batch of record format version 2.
 */
final class Segment {
    private static final int LENGTH_AT = 8;
    private static final int LOG_OVERHEAD = 12;
    private static final int LAST_OFFSET_DELTA_AT = 23;
    private static final int MAX_TIMESTAMP_AT = 35;

    private final long baseOffset;
    private final ByteBuffer buffer;
    private int[] positions = new int[4];
    private int count;
    private long nextOffset;
    private long maxTimestamp = Long.MIN_VALUE;

    Segment(long baseOffset, int capacity) {
        this.baseOffset = baseOffset;
        this.nextOffset = baseOffset;
        this.buffer = ByteBuffer.allocate(capacity);
    }

    long baseOffset() {
        return baseOffset;
    }

    long nextOffset() {
        return nextOffset;
    }

    long maxTimestamp() {
        return maxTimestamp;
    }

    int capacity() {
        return buffer.capacity();
    }

    int batches() {
        return count;
    }

    /** Returns the position after the last batch. */
    int end() {
        return buffer.position();
    }

    /** Returns the position after the last batch that ends before an offset, or 0 if there is none. */
    int endBefore(long offset) {
        return offset < nextOffset ? position(find(offset)) : end();
    }

    boolean hasRoom(int bytes) {
        return buffer.remaining() >= bytes;
    }

    /**
     * Appends a copy of a batch.
     *
     * @return the copy with its new offsets and the fields of the leader
     */
    RecordBatch add(MutableRecordBatch batch, LeaderFields fields) {
        if (count == positions.length) {
            positions = Arrays.copyOf(positions, count * 2);
        }
        int at = buffer.position();
        batch.writeTo(buffer);
        positions[count++] = at;
        MutableRecordBatch added = batch(count - 1);
        added.setLastOffset(nextOffset + buffer.getInt(at + LAST_OFFSET_DELTA_AT));
        added.setPartitionLeaderEpoch(fields.leaderEpoch());
        added.setMaxTimestamp(fields.timestampType(), fields.maxTimestamp());
        nextOffset = added.nextOffset();
        maxTimestamp = Math.max(maxTimestamp, added.maxTimestamp());
        return added;
    }

    /** Returns the index of the batch that contains an offset. */
    int find(long offset) {
        int low = 0;
        int high = count - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (baseOffset(middle) <= offset) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Returns the base offset of the first batch at or after a position, or the end offset if there is none. */
    long offsetFrom(int position) {
        int found = Arrays.binarySearch(positions, 0, count, position);
        int next = found >= 0 ? found : -found - 1;
        return next < count ? baseOffset(next) : nextOffset();
    }

    int position(int batch) {
        return positions[batch];
    }

    int sizeInBytes(int batch) {
        return LOG_OVERHEAD + buffer.getInt(positions[batch] + LENGTH_AT);
    }

    long baseOffset(int batch) {
        return buffer.getLong(positions[batch]);
    }

    long maxTimestamp(int batch) {
        return buffer.getLong(positions[batch] + MAX_TIMESTAMP_AT);
    }

    MemoryRecords slice(int from, int to) {
        return MemoryRecords.readableRecords(buffer.slice(from, to - from));
    }

    MutableRecordBatch batch(int batch) {
        int at = positions[batch];
        return slice(at, at + sizeInBytes(batch)).batchIterator().next();
    }
}
