package io.github.kafkatxn.processor.internal.ledger.core;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A set of offsets.
 *
 * @param ranges at least one; ascending, and without overlaps
 */
public record OffsetRanges(List<Range> ranges) {

    /** Consecutive offsets. Both ends belong to the range. */
    public record Range(long first, long last) {}

    public OffsetRanges {
        ranges = List.copyOf(ranges);
    }

    /** Rejects an offset that occurs twice, because a transaction would then have its outputs twice. */
    public static OffsetRanges of(long... offsets) {
        long[] sorted = offsets.clone();
        Arrays.sort(sorted);
        List<Range> ranges = new ArrayList<>();
        int from = 0;
        for (int next = 1; next <= sorted.length; next++) {
            if (next < sorted.length && sorted[next] == sorted[next - 1]) {
                throw new IllegalArgumentException("the offset " + sorted[next] + " occurs twice");
            }
            if (next == sorted.length || sorted[next] != sorted[next - 1] + 1) {
                ranges.add(new Range(sorted[from], sorted[next - 1]));
                from = next;
            }
        }
        return new OffsetRanges(ranges);
    }

    long first() {
        return ranges.getFirst().first();
    }

    long last() {
        return ranges.getLast().last();
    }

    boolean contains(long offset) {
        return hasAnyIn(offset, offset);
    }

    boolean overlaps(OffsetRanges other) {
        return hasAnyIn(other.first(), other.last())
                && other.ranges.stream().anyMatch(range -> hasAnyIn(range.first(), range.last()));
    }

    private boolean hasAnyIn(long first, long last) {
        int low = 0;
        int high = ranges.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (ranges.get(middle).last() < first) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low < ranges.size() && ranges.get(low).first() <= last;
    }
}
