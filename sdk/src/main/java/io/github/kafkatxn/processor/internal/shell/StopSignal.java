package io.github.kafkatxn.processor.internal.shell;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Signals all threads of a processor to stop. All steps of the stop share one deadline. Thread-safe. */
public final class StopSignal {
    private final CountDownLatch requested = new CountDownLatch(1);
    private final long timeoutNanos;

    @GuardedBy("this")
    private long since;

    private final Clock clock;

    public StopSignal(Duration timeout, Clock clock) {
        this.clock = clock;
        this.timeoutNanos = timeout.toNanos();
    }

    public synchronized void request() {
        if (!isRequested()) {
            since = clock.nanos();
            requested.countDown();
        }
    }

    public boolean isRequested() {
        return requested.getCount() == 0;
    }

    /** {@return whether this part of the shutdown timeout has passed since the request} */
    public synchronized boolean isPast(double part) {
        return isRequested() && clock.nanos() - since >= timeoutNanos * part;
    }

    /** {@return the rest of the shutdown timeout, never negative; all of it before the request} */
    public synchronized Duration remaining() {
        return Duration.ofNanos(isRequested() ? Math.max(0, timeoutNanos - (clock.nanos() - since)) : timeoutNanos);
    }

    public void await() throws InterruptedException {
        requested.await();
    }

    /**
     * Waits, or returns early if the processor has to stop.
     *
     * @return whether the whole time has passed
     */
    public boolean pause(Duration time) throws InterruptedException {
        return !requested.await(TimeUnit.NANOSECONDS.convert(time), TimeUnit.NANOSECONDS);
    }
}
