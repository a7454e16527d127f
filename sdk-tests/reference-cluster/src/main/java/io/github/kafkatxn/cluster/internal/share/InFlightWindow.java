package io.github.kafkatxn.cluster.internal.share;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The in-flight records of a share partition: all offsets from its start offset to its end offset (SPSO and SPEO in
 * KIP-932).
 */
final class InFlightWindow {
    private final NavigableMap<Long, InFlightRecord> offsets = new TreeMap<>();
    private final Map<Long, Integer> batchSizes = new HashMap<>();
    private long start;
    private long end;
    private long lastBatchId;

    InFlightWindow(long start, List<StateBatch> batches) {
        this.start = start;
        this.end = start;
        for (StateBatch batch : batches) {
            fillTo(batch.first(), RecordState.AVAILABLE);
            long batchId = newBatchId();
            for (long offset = Math.max(end, batch.first()); offset <= batch.last(); offset++) {
                add(new InFlightRecord(batchId, batch.state(), batch.deliveryCount(), batch.staged()));
            }
        }
        advance();
    }

    /** {@return the first offset whose state is not final} */
    long start() {
        return start;
    }

    /** {@return the first offset that was never acquired} */
    long end() {
        return end;
    }

    int size() {
        return offsets.size();
    }

    NavigableMap<Long, InFlightRecord> offsets() {
        return offsets;
    }

    @Nullable
    InFlightRecord get(long offset) {
        return offsets.get(offset);
    }

    /**
     * {@return the first offset that can be acquired} This is the end offset if no record in the window is available.
     */
    long nextAvailable() {
        for (Map.Entry<Long, InFlightRecord> entry : offsets.entrySet()) {
            if (entry.getValue().isAvailable()) {
                return entry.getKey();
            }
        }
        return end;
    }

    long newBatchId() {
        return ++lastBatchId;
    }

    /** {@return the size of an in-flight batch, including offsets that have left the window} */
    int batchSize(long batchId) {
        return batchSizes.getOrDefault(batchId, 0);
    }

    /** Adds a record at the end offset. */
    void add(InFlightRecord entry) {
        offsets.put(end++, entry);
        batchSizes.merge(entry.batchId(), 1, Integer::sum);
    }

    /** Adds records up to an offset, exclusive. */
    void fillTo(long offset, RecordState state) {
        long batchId = newBatchId();
        while (end < offset) {
            add(new InFlightRecord(batchId, state, 0, null));
        }
    }

    /** Archives available records that the log no longer contains. */
    void advanceToLogStart(long logStart) {
        if (logStart <= start) {
            return;
        }
        offsets.headMap(logStart).values().stream()
                .filter(InFlightRecord::isAvailable)
                .forEach(entry -> entry.moveTo(RecordState.ARCHIVED));
        advance();
        if (offsets.isEmpty() && start < logStart) {
            start = logStart;
            end = logStart;
        } else {
            fillTo(logStart, RecordState.ARCHIVED);
        }
    }

    /** Moves the start offset past final records. */
    void advance() {
        Map.Entry<Long, InFlightRecord> head = offsets.firstEntry();
        while (head != null
                && head.getValue().state().isFinal()
                && !head.getValue().isChanging()) {
            offsets.pollFirstEntry();
            start = head.getKey() + 1;
            long removedBatchId = head.getValue().batchId();
            head = offsets.firstEntry();
            if (head == null || head.getValue().batchId() != removedBatchId) {
                batchSizes.remove(removedBatchId);
            }
        }
    }

    /**
     * Builds the write for the share coordinator. As in Apache Kafka, it contains the current start offset. The start
     * offset moves after the coordinator has stored the changes, and the next write contains it.
     */
    StateChange toStateChange(int stateEpoch, int leaderEpoch, Map<Long, StateBatch> changes) {
        int complete = (int)
                offsets.values().stream().filter(InFlightRecord::isComplete).count();
        return new StateChange(stateEpoch, leaderEpoch, start, complete, merge(changes));
    }

    private static List<StateBatch> merge(Map<Long, StateBatch> changes) {
        List<StateBatch> merged = new ArrayList<>();
        for (StateBatch change : new TreeMap<>(changes).values()) {
            int last = merged.size() - 1;
            if (last >= 0 && change.follows(merged.get(last))) {
                StateBatch before = merged.get(last);
                merged.set(
                        last,
                        new StateBatch(
                                before.first(),
                                change.last(),
                                before.state(),
                                before.deliveryCount(),
                                before.staged()));
            } else {
                merged.add(change);
            }
        }
        return merged;
    }
}
