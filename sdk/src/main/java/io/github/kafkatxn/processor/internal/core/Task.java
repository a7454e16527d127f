package io.github.kafkatxn.processor.internal.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One unit of work for a worker: consecutive records of one partition. They belong to that worker until it reports how
 * the task has ended.
 */
public final class Task {
    /** Null if the first record is the only one. */
    private final @Nullable List<BufferedRecord> records;

    public final BufferedRecord first;
    public final long startedAt;

    /** The earlier attempts of the first record. A record with earlier attempts has a task of its own. */
    public final History history;

    /** Whether the first record has failed before, for any reason. */
    public final boolean isRetry;

    boolean ended;

    /** Whether the task has failed in the deserializer of its first value. */
    boolean valueFailed;

    /**
     * The next task, if the worker has started it without reporting this one, as a {@link Run} allows. Otherwise null.
     */
    @Nullable
    Task nextInRun;

    Result resultInRun = Result.NONE;

    Task(List<BufferedRecord> records, long startedAt) {
        this(records.getFirst(), records, startedAt);
    }

    Task(BufferedRecord only, long startedAt) {
        this(only, null, startedAt);
    }

    private Task(BufferedRecord first, @Nullable List<BufferedRecord> records, long startedAt) {
        this.records = records;
        this.first = first;
        this.startedAt = startedAt;
        this.history = first.history();
        this.isRetry = first.hasFailed();
    }

    public BufferedRecord last() {
        return get(size() - 1);
    }

    public int size() {
        return records == null ? 1 : records.size();
    }

    public BufferedRecord get(int index) {
        return index == 0 ? first : records().get(index);
    }

    public List<BufferedRecord> records() {
        return records == null ? List.of(first) : records;
    }
}
