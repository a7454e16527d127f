package io.github.kafkatxn.producer.internal.core;

import io.github.kafkatxn.internal.time.Deadline;

/**
 * Tells an outage from a wait for records that cannot succeed. A pool or a processor with one replica waits longer than
 * usual, so that a broker can return. But a broker may also refuse the login of the client, or a record batch that the
 * client then splits without end. The client reports both only at its delivery timeout, and only another attempt helps.
 *
 * <p>One instance watches one wait. Not thread-safe.
 */
public final class FutileWait {
    private final ProducerCore<?, ?> core;
    private final Deadline usualEnd;
    private double lastSplits = Double.POSITIVE_INFINITY;

    FutileWait(ProducerCore<?, ?> core, Deadline usualEnd) {
        this.core = core;
        this.usualEnd = usualEnd;
    }

    public Deadline usualEnd() {
        return usualEnd;
    }

    /** {@return whether the usual time is over, and the wait is futile} Call it repeatedly: an old split is no sign. */
    public boolean mustEnd() {
        if (!usualEnd.hasPassed()) {
            return false;
        }
        double earlier = lastSplits;
        lastSplits = core.splitBatches.getAsDouble();
        return lastSplits > earlier || core.refusedLogins.getAsDouble() > 0;
    }
}
