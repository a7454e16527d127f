package io.github.kafkatxn.internal.group;

import java.time.Duration;

/**
 * Says when records may pass {@code maxDeadLettersInARow} without a success, so that bad records cannot block for ever.
 */
public final class TimedRelease {
    private static final long FIRST_DELAY = Duration.ofMinutes(1).toNanos();
    private static final long LONGEST_DELAY = Duration.ofHours(1).toNanos();

    private long delay = FIRST_DELAY;
    private long dueAt;

    /** Begins the present delay, or begins it again. */
    public void postpone(long now) {
        dueAt = now + delay;
    }

    /** {@return whether a release happens now} The next one then has twice the delay. */
    public boolean happens(long now) {
        if (now - dueAt < 0) {
            return false;
        }
        delay = Math.min(LONGEST_DELAY, 2 * delay);
        postpone(now);
        return true;
    }
}
