package io.github.kafkatxn.processor.internal.core;

import java.time.Duration;

/**
 * Saves requests while records arrive a few at a time. A fetch, a produce request and the wake-ups of their threads
 * then cost more than the records, which must wait for the end of a transaction anyway.
 */
final class Trickle {
    /** A lane with more bytes of records and outputs fetches and sends as early as it can. */
    private static final long BYTES = 64L << 10;

    /** A burst waits at most this long for a slow commit. */
    private static final long LONGEST_REST = Duration.ofMillis(50).toNanos();

    private final boolean adapts;
    private final MemoryBudget memory;
    private final Scheduler scheduler;
    private final AcquisitionSize acquisitions;
    private long pollAt = Times.AT_ONCE;

    Trickle(CoreSettings settings, MemoryBudget memory, Scheduler scheduler, AcquisitionSize acquisitions) {
        this.adapts = settings.adaptsInterval();
        this.memory = memory;
        this.scheduler = scheduler;
        this.acquisitions = acquisitions;
    }

    /** A share group has few records even during a backlog, and its next ones can depend on the commit. */
    private boolean applies() {
        return adapts && !acquisitions.isInUse() && memory.hasAtMost(BYTES);
    }

    /**
     * {@return until when a transaction keeps its outputs while the previous one commits} One request then takes them
     * all. Distant brokers receive them at once, because early offsets would collide with that request.
     */
    long holdsOutputsUntil(TransactionContents transaction) {
        return !transaction.sendsOffsetsEarly && applies() ? transaction.begunAt + LONGEST_REST : Times.AT_ONCE;
    }

    /** {@return when a producer must look for more records, unless its transaction ends before} */
    long sendAt(long now) {
        return applies() ? now + LONGEST_REST : Times.AT_ONCE;
    }

    /**
     * A transaction takes no more records. New records could not be committed before its commit, so the next poll waits
     * for {@link #commitBegins}, at most {@link #LONGEST_REST}. But if transforms are running, the lane polls at once:
     * they need that time for the new records.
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
