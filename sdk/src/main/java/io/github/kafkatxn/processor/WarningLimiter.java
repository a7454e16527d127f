package io.github.kafkatxn.processor;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Allows one warning per minute about a problem that lasts. Thread-safe. */
final class WarningLimiter {
    private static final Duration INTERVAL = Duration.ofMinutes(1);

    private @Nullable Object last;
    private long lastAt;

    /** {@return whether to log this problem now: it differs from the last one, or that warning is old} */
    synchronized boolean allows(Object problem) {
        boolean allowed = !problem.equals(last) || System.nanoTime() - lastAt > INTERVAL.toNanos();
        if (allowed) {
            last = problem;
            lastAt = System.nanoTime();
        }
        return allowed;
    }

    /** Allows the next warning, because the problem has ended. */
    synchronized void reset() {
        last = null;
    }
}
