package io.github.kafkatxn.internal.time;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * The deadline of a call. All waits of the call share it.
 *
 * @param startNanos when the call began, as {@link System#nanoTime()}
 * @param limit the longest duration of the call
 */
public record Deadline(long startNanos, Duration limit) {

    /**
     * Creates the deadline of a call that begins now.
     *
     * @param limit the longest duration of the call
     * @return the deadline
     */
    public static Deadline in(Duration limit) {
        return new Deadline(System.nanoTime(), limit);
    }

    /** {@return the deadline as {@link System#nanoTime()}} */
    public long nanoTime() {
        return startNanos + limit.toNanos();
    }

    /** {@return whether the deadline has passed} */
    public boolean hasPassed() {
        return System.nanoTime() - nanoTime() >= 0;
    }

    /**
     * Creates an earlier deadline for the same call.
     *
     * @param by how much earlier
     * @return the earlier deadline
     */
    public Deadline earlier(Duration by) {
        return new Deadline(startNanos, limit.minus(by));
    }

    /**
     * Creates the deadline of a part of the call. The part begins now.
     *
     * @param part the longest duration of the part
     * @return the end of the part, but never later than this deadline
     */
    public Deadline within(Duration part) {
        return part.compareTo(remaining()) < 0 ? in(part) : this;
    }

    /** {@return the remaining time; zero after the deadline} */
    public Duration remaining() {
        return Duration.ofNanos(Math.max(0, nanoTime() - System.nanoTime()));
    }

    /**
     * Waits until a thread has ended or the deadline has passed. An interrupt does not end the wait; this method
     * restores the interrupt flag.
     */
    public void join(Thread thread) {
        awaitUninterruptibly(() -> !thread.isAlive(), nanos -> TimeUnit.NANOSECONDS.timedJoin(thread, nanos));
    }

    /**
     * Waits until a condition is true or the deadline has passed. An interrupt does not end the wait; this method
     * restores the interrupt flag.
     *
     * @param monitor the caller holds it; other threads notify it when the condition changes
     */
    public void await(Object monitor, BooleanSupplier condition) {
        awaitUninterruptibly(condition, nanos -> TimeUnit.NANOSECONDS.timedWait(monitor, nanos));
    }

    private void awaitUninterruptibly(BooleanSupplier condition, TimedWait wait) {
        boolean interrupted = false;
        while (!condition.getAsBoolean() && !hasPassed()) {
            try {
                wait.atMost(remaining().toNanos());
            } catch (InterruptedException _) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private interface TimedWait {
        void atMost(long nanos) throws InterruptedException;
    }

    /** {@return true when this deadline has passed; false as soon as the thread is interrupted} The flag stays set. */
    public boolean awaitUnlessInterrupted() {
        while (!hasPassed() && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(remaining().toNanos());
        }
        return !Thread.currentThread().isInterrupted();
    }
}
