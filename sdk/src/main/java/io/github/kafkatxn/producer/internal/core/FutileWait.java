package io.github.kafkatxn.producer.internal.core;

import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells an outage from a wait that cannot succeed. A call waits long, so that a broker can return. But a broker may
 * also refuse the login of the client, or a record batch that the client then splits without end. The client reports
 * both only as a timeout, and only a new client or another attempt helps. So such a wait ends after the usual time.
 *
 * <p>One instance watches one wait. Thread-safe, because the {@link DeadlineInterrupter} asks too.
 */
public final class FutileWait {
    /** A producer needs no longer than this while its brokers are healthy. */
    static final Duration USUAL = Duration.ofSeconds(5);

    /** For a wait that only its deadline ends. */
    static final FutileWait NEVER = new FutileWait(Deadline.in(Duration.ZERO), () -> false);

    private final Deadline usualEnd;
    private final BooleanSupplier sign;
    private volatile boolean ended;

    /** @param sign says whether the wait is futile */
    FutileWait(Deadline usualEnd, BooleanSupplier sign) {
        this.usualEnd = usualEnd;
        this.sign = sign;
    }

    /**
     * {@return a sign that appears when a counter still grows this long after it has first grown} The client sends
     * records again after a refusal. So one refusal is no sign: a broker that has just returned can cause it.
     */
    static BooleanSupplier keepsGrowing(DoubleSupplier refusals, Duration time) {
        return new BooleanSupplier() {
            private double last = Double.POSITIVE_INFINITY;
            private @Nullable Deadline patience;

            @Override
            public synchronized boolean getAsBoolean() {
                double earlier = last;
                last = refusals.getAsDouble();
                if (last <= earlier) {
                    return false;
                }
                if (patience == null) {
                    patience = Deadline.in(time);
                    return false;
                }
                return patience.hasPassed();
            }
        };
    }

    public Deadline usualEnd() {
        return usualEnd;
    }

    /** {@return whether the usual time is over, and the wait is futile} Call it repeatedly. It stays true. */
    public boolean mustEnd() {
        if (!ended && sign.getAsBoolean() && usualEnd.hasPassed()) {
            ended = true;
        }
        return ended;
    }

    /** {@return whether {@link #mustEnd} has been true} */
    boolean hasEnded() {
        return ended;
    }
}
