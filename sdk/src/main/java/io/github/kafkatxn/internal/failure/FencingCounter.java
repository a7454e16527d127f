package io.github.kafkatxn.internal.failure;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Counts how often another client takes over one id of a lane or a loop. That happens once after a restart or a pause.
 * If two running instances use the same id, it happens again and again. Not thread-safe.
 *
 * <p>Each id needs its own counter. The instance that reaches the limit does not take the id back, so the other one
 * keeps it and does not reach the limit.
 */
public final class FencingCounter {
    private static final Duration WINDOW = Duration.ofMinutes(5);

    /** The sixth fencing within the window stops the lane or the loop. */
    private static final int MAX = 5;

    private final Deque<Long> times = new ArrayDeque<>();
    private final int max;

    /**
     * Creates a counter.
     *
     * @param extra raises the limit: by the number of the lane, for example, or by 0 for a loop. With equal limits, one
     *     instance could stop because of one lane, and the other instance at the same time because of another lane
     */
    public FencingCounter(int extra) {
        this.max = MAX + extra;
    }

    /** The last takeover had another cause: the group had removed the member, and the next owner has fenced it. */
    public void forgetLast() {
        times.pollLast();
    }

    /** {@return whether the id was taken over too often, this time included} */
    public boolean isTooOften(long now) {
        times.add(now);
        while (now - times.getFirst() > WINDOW.toNanos()) {
            times.removeFirst();
        }
        return times.size() > max;
    }
}
