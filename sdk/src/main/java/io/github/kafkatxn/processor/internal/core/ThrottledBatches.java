package io.github.kafkatxn.processor.internal.core;

/**
 * Limits the records of a batch, after another system has asked the whole processor to wait. Most systems count calls,
 * so a refused batch is repeated as it was. But some count records, and never accept a large batch. So repeated
 * refusals halve the batches, and successes let them grow again. A success says nothing about larger batches.
 */
final class ThrottledBatches {
    private static final int REFUSALS_BEFORE_HALVING = 3;

    private int limit = Integer.MAX_VALUE;
    private int refusals;
    private int largestRefused;
    private long refusedAt = Times.AT_ONCE;

    int limit() {
        return limit;
    }

    /** The refusals of one round count once. */
    void refused(Task task, long now) {
        largestRefused = Math.min(limit, Math.max(largestRefused, task.size()));
        if (task.startedAt < refusedAt) {
            return;
        }
        refusedAt = now;
        if (++refusals == REFUSALS_BEFORE_HALVING) {
            refusals = 0;
            limit = Math.max(1, largestRefused / 2);
            largestRefused = 0;
        }
    }

    /** A task that has reached the limit raises it by a tenth. */
    void succeeded(int records) {
        if (records >= largestRefused) {
            refusals = 0;
            largestRefused = 0;
        }
        if (records >= limit) {
            limit += Math.max(1, limit / 10);
        }
    }
}
