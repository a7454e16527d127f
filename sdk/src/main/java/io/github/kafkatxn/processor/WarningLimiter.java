package io.github.kafkatxn.processor;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** Allows one warning per minute about a problem that lasts. Thread-safe. */
final class WarningLimiter {
    private static final Duration INTERVAL = Duration.ofMinutes(1);

    /** The problems of the last minute, with the time of their warning. */
    private final Map<Object, Long> logged = new HashMap<>();

    /** {@return whether to log this problem now, because the last minute had no warning about it} */
    synchronized boolean allows(Object problem) {
        long now = System.nanoTime();
        logged.values().removeIf(time -> now - time > INTERVAL.toNanos());
        return logged.putIfAbsent(problem, now) == null;
    }

    /** Allows the next warning, because the problem has ended. */
    synchronized void reset() {
        logged.clear();
    }
}
