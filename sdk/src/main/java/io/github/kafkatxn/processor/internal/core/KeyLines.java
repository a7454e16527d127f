package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.TransformOrder;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the order of the records of each key in one partition. The unfinished records of a key form a <i>line</i>. A
 * record may run if it is the first of its line, and no other record of the line runs. Two keys with the same hash
 * share a line.
 */
final class KeyLines {
    /**
     * The records of one key that are running, have failed, or wait behind a running or failed one. A later record of
     * the key is added only when the scheduler tries to start it.
     */
    private static final class Line {
        final TreeSet<BufferedRecord> records = new TreeSet<>(BufferedRecord.IN_ORDER);
        boolean running;

        /** Whether a record of this key has failed, and none has succeeded since. */
        boolean fails;

        int behindFailure() {
            return fails ? Math.max(0, records.size() - 1) : 0;
        }
    }

    private final boolean ordered;
    private final Map<Integer, Line> lines = new HashMap<>();

    /** How many records wait because an earlier record with their key has failed. */
    int behindFailures;

    KeyLines(TransformOrder order) {
        this.ordered = order == TransformOrder.KEY;
    }

    /**
     * Returns whether a record may run now. Otherwise it is blocked until {@link #release} returns it.
     *
     * @param parallel whether the lane has several workers. A single worker keeps the order by itself, so it tracks a
     *     key only after a failure
     */
    boolean acquire(BufferedRecord record, boolean parallel) {
        Line line = parallel || lineOf(record) != null ? join(record) : null;
        if (line == null) {
            return true;
        }
        if (line.running || line.records.first() != record) {
            record.moveTo(RecordState.BLOCKED);
            return false;
        }
        line.running = true;
        return true;
    }

    /**
     * A worker has ended its attempt for this record. Returns the record of the same key that may run next, or null.
     */
    @Nullable
    BufferedRecord release(BufferedRecord record) {
        Line line = lineOf(record);
        if (line == null) {
            return null;
        }
        line.running = false;
        if (record.is(RecordState.TRANSFORMED)) {
            behindFailures -= line.behindFailure();
            line.records.remove(record);
            line.fails &= record.result.hasFailed();
            behindFailures += line.behindFailure();
        }
        if (line.records.isEmpty()) {
            lines.remove(Arrays.hashCode(record.input.key()));
            return null;
        }
        return line.records.first().is(RecordState.BLOCKED) ? line.records.first() : null;
    }

    /** {@return the next record with the same key that already waits for this one, or null} */
    @Nullable
    BufferedRecord after(BufferedRecord record) {
        Line line = lineOf(record);
        return line == null ? null : line.records.higher(record);
    }

    /** Makes the later records of the key wait until this one is transformed. */
    void hold(BufferedRecord record) {
        join(record);
    }

    /**
     * An attempt of this record has failed. Makes the later records of its key wait until it is transformed, and counts
     * them in {@link #behindFailures}.
     */
    void failed(BufferedRecord record) {
        Line line = join(record);
        if (line != null && !line.fails) {
            line.fails = true;
            behindFailures += line.behindFailure();
        }
    }

    boolean isEmpty() {
        return lines.isEmpty();
    }

    boolean isFailing(BufferedRecord record) {
        Line line = lineOf(record);
        return line != null && line.fails;
    }

    private @Nullable Line join(BufferedRecord record) {
        if (!ordered || record.input.key() == null) {
            return null;
        }
        Line line = lines.computeIfAbsent(Arrays.hashCode(record.input.key()), _ -> new Line());
        behindFailures -= line.behindFailure();
        line.records.add(record);
        behindFailures += line.behindFailure();
        return line;
    }

    private @Nullable Line lineOf(BufferedRecord record) {
        return lines.isEmpty() || record.input.key() == null ? null : lines.get(Arrays.hashCode(record.input.key()));
    }
}
