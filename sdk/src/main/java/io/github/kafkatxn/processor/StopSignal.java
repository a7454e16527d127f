package io.github.kafkatxn.processor;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Signals all threads of a processor to stop. All steps of the stop share one deadline. Thread-safe. */
final class StopSignal {
    private final CountDownLatch requested = new CountDownLatch(1);
    private final long timeoutNanos;

    /** Written before the latch opens, read afterwards. */
    private long since;

    StopSignal(Duration timeout) {
        this.timeoutNanos = timeout.toNanos();
    }

    synchronized void request() {
        if (!isRequested()) {
            since = System.nanoTime();
            requested.countDown();
        }
    }

    boolean isRequested() {
        return requested.getCount() == 0;
    }

    /** {@return whether this part of the shutdown timeout has passed since the request} */
    boolean isPast(double part) {
        return isRequested() && System.nanoTime() - since >= timeoutNanos * part;
    }

    /** {@return the rest of the shutdown timeout, never negative; all of it before the request} */
    Duration remaining() {
        return Duration.ofNanos(isRequested() ? Math.max(0, timeoutNanos - (System.nanoTime() - since)) : timeoutNanos);
    }

    void await() throws InterruptedException {
        requested.await();
    }

    /**
     * Waits, or returns early if the processor has to stop.
     *
     * @return whether the whole time has passed
     */
    boolean pause(Duration time) throws InterruptedException {
        return !requested.await(TimeUnit.NANOSECONDS.convert(time), TimeUnit.NANOSECONDS);
    }
}
