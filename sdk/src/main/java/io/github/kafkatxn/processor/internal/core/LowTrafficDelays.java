package io.github.kafkatxn.processor.internal.core;

import java.time.Duration;

/**
 * Delays polls and sends a little while records arrive a few at a time, to save requests. A fetch, a produce request
 * and the wake-ups of their threads then cost more than the records themselves. Those records must wait for the end of
 * a transaction anyway.
 */
final class LowTrafficDelays {
    /**
     * Traffic counts as low while the buffered records and outputs have at most this many bytes. With more, the lane
     * fetches and sends as early as it can.
     */
    private static final long BYTES = 64L << 10;

    /**
     * The longest delay of a poll or a send. So if a commit is slow, a sudden burst of records waits at most this long.
     */
    private static final long LONGEST_REST = Duration.ofMillis(50).toNanos();

    private final boolean adapts;
    private final MemoryBudget memory;
    private final Scheduler scheduler;
    private final AcquisitionSize acquisitions;
    private long pollAt = Times.AT_ONCE;

    LowTrafficDelays(CoreSettings settings, MemoryBudget memory, Scheduler scheduler, AcquisitionSize acquisitions) {
        this.adapts = settings.adaptsInterval();
        this.memory = memory;
        this.scheduler = scheduler;
        this.acquisitions = acquisitions;
    }

    /**
     * {@return whether the traffic is low enough for delays} They never apply in a share group. Its member buffers few
     * records even during a backlog, and may get the next ones only after the commit.
     */
    private boolean applies() {
        return adapts && !acquisitions.isInUse() && memory.hasAtMost(BYTES);
    }

    /**
     * {@return until when a transaction keeps its outputs unsent while the previous one commits} One request can then
     * take them all. A transaction that sends its offsets early, because the brokers are distant, keeps nothing. Its
     * outputs and its offsets would add partitions to the transaction at the same time, and the coordinator would make
     * one request retry.
     */
    long holdsOutputsUntil(TransactionContents transaction) {
        return !transaction.sendsOffsetsEarly && applies() ? transaction.begunAt + LONGEST_REST : Times.AT_ONCE;
    }

    /**
     * {@return when a producer with an open transaction next looks for outputs, unless the transaction ends before}
     * With low traffic, it looks less often.
     */
    long sendAt(long now) {
        return applies() ? now + LONGEST_REST : Times.AT_ONCE;
    }

    /**
     * A transaction takes no more records. New records could only join the next one, so the next poll waits for
     * {@link #commitBegins}, at most {@link #LONGEST_REST}. But if the workers are busy, the lane polls at once,
     * because the transforms of the new records need that time.
     */
    void filled(long now) {
        pollAt = scheduler.isIdle() ? now + LONGEST_REST : Times.AT_ONCE;
    }

    void commitBegins() {
        pollAt = Times.AT_ONCE;
    }

    long pollAt() {
        return pollAt != Times.AT_ONCE && applies() ? pollAt : Times.AT_ONCE;
    }
}
