package io.github.kafkatxn.processor.internal.core;

/**
 * Limits the records of a batch, after another system has asked the whole processor to wait. Most systems count calls,
 * so a refused batch is repeated as it was. But some count records, and never accept a large batch. So repeated
 * refusals halve the batches, and successes let them grow again.
 */
final class BatchSize {
    private static final int REFUSALS_BEFORE_HALVING = 3;

    private int limit = Integer.MAX_VALUE;
    private int refusals;
    private long refusedAt = Times.AT_ONCE;

    int limit() {
        return limit;
    }

    /** The other refusals of the same round have no further effect. */
    void refused(Task task, long now) {
        if (task.startedAt < refusedAt) {
            return;
        }
        refusedAt = now;
        if (++refusals == REFUSALS_BEFORE_HALVING) {
            refusals = 0;
            limit = Math.max(1, Math.min(limit, task.records.size()) / 2);
        }
    }

    /** Raises the limit by a tenth. */
    void succeeded() {
        refusals = 0;
        limit += Math.min(Integer.MAX_VALUE - limit, Math.max(1, limit / 10));
    }
}
