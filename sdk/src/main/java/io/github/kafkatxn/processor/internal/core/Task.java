package io.github.kafkatxn.processor.internal.core;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Consecutive records of one partition that belong to a worker, until it reports how the task has ended. */
public final class Task {
    public final List<BufferedRecord> records;
    public final BufferedRecord first;
    public final long startedAt;

    /** Of the first record. A record with earlier attempts has a task of its own. */
    public final History history;

    /** Whether the first record has failed before, for any reason. */
    public final boolean isRetry;

    boolean ended;

    /** Null unless the worker has continued a {@link Run} after this task. */
    @Nullable
    Task nextInRun;

    Result resultInRun = Result.NONE;

    Task(List<BufferedRecord> records, long startedAt) {
        this.records = records;
        this.first = records.get(0);
        this.startedAt = startedAt;
        this.history = first.history();
        this.isRetry = first.hasFailed();
    }

    public BufferedRecord last() {
        return records.get(records.size() - 1);
    }
}
