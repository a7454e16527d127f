package io.github.kafkatxn.processor.internal.core;

/**
 * Limits the number of records in a batch, after an external system has refused a batch and asked the processor to
 * wait. Most systems limit the number of calls, so a refused batch is repeated as it was. But some limit the number of
 * records, and never accept a large batch. So repeated refusals halve the batches, and successes let them grow again.
 * The success of a small batch does not cancel the refusals of larger ones.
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

    /**
     * Counts a refused batch. At each third refusal, the limit becomes half the size of the largest batch among those
     * refusals, and at most half of the old limit, but at least 1. Batches that ran at the same time are refused
     * together, so they count as one refusal.
     */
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

    /** A batch with this many records has succeeded. If it was as large as the limit, the limit grows by a tenth. */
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
