package io.github.kafkatxn.cluster.internal.log;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Stores the batches of a log in segments. The segments grow with the log, so that small logs need little memory. */
final class RecordStore {
    private static final int MIN_SEGMENT_BYTES = 8 * 1024;
    /** With its header, such an array fits into one G1 region of a small heap. A larger array would need two. */
    private static final int MAX_SEGMENT_BYTES = 1024 * 1024 - 64;

    /**
     * The default of {@code index.interval.bytes}. It makes {@link LogSlice#upperBound()} as inexact as on a broker.
     */
    private static final int INDEX_INTERVAL = 4096;

    private final List<Segment> segments = new ArrayList<>();
    private long endOffset;

    /**
     * Creates an empty store.
     *
     * @param endOffset the offset of the next record
     */
    RecordStore(long endOffset) {
        this.endOffset = endOffset;
    }

    long endOffset() {
        return endOffset;
    }

    /**
     * Appends a copy of a batch.
     *
     * @return the copy with its new offsets
     */
    RecordBatch add(MutableRecordBatch batch, LeaderFields fields) {
        Segment last = segments.isEmpty() ? null : segments.getLast();
        if (last == null || !last.hasRoom(batch.sizeInBytes())) {
            int capacity = last == null ? MIN_SEGMENT_BYTES : Math.min(MAX_SEGMENT_BYTES, last.capacity() * 2);
            last = new Segment(endOffset, Math.max(capacity, batch.sizeInBytes()));
            segments.add(last);
        }
        RecordBatch added = last.add(batch, fields);
        endOffset = last.nextOffset();
        return added;
    }

    /**
     * Reads from the batch that contains an offset. Continues in the next segments, because those of a broker are much
     * larger.
     *
     * @param from the offset, which must not be deleted
     * @param maxBytes the maximum size
     * @param before stops before the batch with this offset
     * @param wholeBatch whether to return the first batch even if it is larger than {@code maxBytes}
     */
    LogSlice read(long from, int maxBytes, long before, boolean wholeBatch) {
        if (from >= before) {
            return LogSlice.empty(from);
        }
        int index = indexOf(from);
        Segment segment = segments.get(index);
        int first = segment.find(from);
        int start = segment.position(first);
        int size = Math.max(maxBytes, wholeBatch ? segment.sizeInBytes(first) : 0);
        if (segment.endBefore(before) <= start || size < segment.sizeInBytes(first)) {
            return LogSlice.empty(from);
        }
        MemoryRecords records = join(slices(index, start, size, before));
        long end = (long) start + records.sizeInBytes();
        return new LogSlice(records, offsetFrom(index, end), offsetFrom(index, end + INDEX_INTERVAL));
    }

    /** Returns one slice for each segment, from a position in the segment with this index on. */
    private List<MemoryRecords> slices(int index, int position, int maxBytes, long before) {
        List<MemoryRecords> slices = new ArrayList<>();
        int start = position;
        int left = maxBytes;
        for (Segment segment : segments.subList(index, segments.size())) {
            int size = Math.min(left, segment.endBefore(before) - start);
            if (size == 0) {
                break;
            }
            slices.add(segment.slice(start, start + size));
            left -= size;
            start = 0;
        }
        return slices;
    }

    private static MemoryRecords join(List<MemoryRecords> slices) {
        if (slices.size() == 1) {
            return slices.getFirst();
        }
        ByteBuffer joined = ByteBuffer.allocate(
                slices.stream().mapToInt(MemoryRecords::sizeInBytes).sum());
        slices.forEach(slice -> joined.put(slice.buffer()));
        return MemoryRecords.readableRecords(joined.flip());
    }

    /** Like {@link Segment#offsetFrom}, but the position may be after the end of the segment with this index. */
    private long offsetFrom(int index, long position) {
        long left = position;
        for (Segment segment : segments.subList(index, segments.size())) {
            if (left < segment.end()) {
                return segment.offsetFrom((int) left);
            }
            left -= segment.end();
        }
        return endOffset;
    }

    /** Finds the first batch with a record that has this timestamp or a later one. */
    Optional<MutableRecordBatch> firstWithTimestamp(long from, long timestamp) {
        return firstBatch(from, segment -> segment.maxTimestamp() >= timestamp, timestamp);
    }

    /** Finds the first batch with the latest timestamp. */
    Optional<MutableRecordBatch> withLatestTimestamp() {
        long latest = segments.stream().mapToLong(Segment::maxTimestamp).max().orElse(Long.MIN_VALUE);
        return firstBatch(0, segment -> segment.maxTimestamp() == latest, latest);
    }

    /** Removes segments that contain only records before an offset. */
    void dropBefore(long offset) {
        segments.removeIf(segment -> segment.nextOffset() <= offset);
    }

    /** Iterates over the batches from an offset on. */
    Iterator<RecordBatch> iterator(long from) {
        return new Iterator<>() {
            private long next = from;

            @Override
            public boolean hasNext() {
                return next < endOffset;
            }

            @Override
            public RecordBatch next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                Segment segment = segments.get(indexOf(next));
                RecordBatch batch = segment.batch(segment.find(next));
                next = batch.nextOffset();
                return batch;
            }
        };
    }

    private Optional<MutableRecordBatch> firstBatch(long from, Predicate<Segment> candidate, long timestamp) {
        for (Segment segment : segments) {
            if (segment.nextOffset() <= from || !candidate.test(segment)) {
                continue;
            }
            for (int i = segment.find(from); i < segment.batches(); i++) {
                if (segment.maxTimestamp(i) >= timestamp) {
                    return Optional.of(segment.batch(i));
                }
            }
        }
        return Optional.empty();
    }

    private int indexOf(long offset) {
        int low = 0;
        int high = segments.size() - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (segments.get(middle).baseOffset() <= offset) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }
}
