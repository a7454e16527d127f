package io.github.kafkatxn.cluster.internal.log;

import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.record.internal.RecordBatch;

/** The start offsets of the leader epochs of a log, like the leader epoch cache of a broker. */
final class LeaderEpochs {
    private static final long UNKNOWN = -1;

    private final NavigableMap<Integer, Long> starts = new TreeMap<>();

    /** Starts an epoch. Removes earlier epochs without records. */
    void begin(int epoch, long offset) {
        if (!starts.isEmpty() && starts.lastKey() >= epoch) {
            return;
        }
        starts.values().removeIf(start -> start >= offset);
        starts.put(epoch, offset);
    }

    /** Finds the end of the latest epoch that is not higher than the given one. */
    EpochEnd endOf(int epoch, long endOffset) {
        if (epoch == RecordBatch.NO_PARTITION_LEADER_EPOCH || starts.isEmpty()) {
            return new EpochEnd(RecordBatch.NO_PARTITION_LEADER_EPOCH, UNKNOWN);
        }
        if (epoch == starts.lastKey()) {
            return new EpochEnd(epoch, endOffset);
        }
        Map.Entry<Integer, Long> higher = starts.higherEntry(epoch);
        if (higher == null) {
            return new EpochEnd(RecordBatch.NO_PARTITION_LEADER_EPOCH, UNKNOWN);
        }
        Integer floor = starts.floorKey(epoch);
        return new EpochEnd(floor == null ? epoch : floor, higher.getValue());
    }

    /** Returns the epoch of the first offset in the log; empty if it is unknown. */
    Optional<Integer> earliest(long startOffset) {
        return Optional.ofNullable(starts.firstEntry())
                .filter(entry -> entry.getValue() <= startOffset)
                .map(Map.Entry::getKey);
    }

    /** Removes the epochs before a new start of the log. */
    void truncateBefore(long startOffset) {
        Integer current = null;
        for (Map.Entry<Integer, Long> entry : starts.entrySet()) {
            if (entry.getValue() <= startOffset) {
                current = entry.getKey();
            }
        }
        if (current != null) {
            starts.headMap(current, false).clear();
            starts.put(current, startOffset);
        }
    }
}
