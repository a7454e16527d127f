package io.github.kafkatxn.internal.failure;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/** Allows one warning per minute about a problem that lasts. Thread-safe. */
public final class WarningLimiter {
    private static final Duration INTERVAL = Duration.ofMinutes(1);

    /** The problems of the last minute, with the time of their warning. */
    @GuardedBy("this")
    private final Map<Object, Long> logged = new HashMap<>();

    /** {@return whether to log this problem now, because the last minute had no warning about it} */
    public synchronized boolean allows(Object problem, long now) {
        logged.values().removeIf(time -> now - time > INTERVAL.toNanos());
        return logged.putIfAbsent(problem, now) == null;
    }

    /** Allows the next warning, because the problem has ended. */
    public synchronized void reset() {
        logged.clear();
    }
}
