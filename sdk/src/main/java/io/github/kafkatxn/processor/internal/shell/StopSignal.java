package io.github.kafkatxn.processor.internal.shell;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Signals all threads of a processor to stop, and divides the shutdown timeout among the steps of the stop.
 * Thread-safe.
 */
public final class StopSignal {
    /** The stages of a stop. Each ends when a part of the shutdown timeout has passed since the request. */
    public enum Stage {
        /**
         * A member of a share group still starts its acquired records, and a question to the brokers has its usual
         * time.
         */
        FINISH_RECORDS(0.25),

        /** Running transforms end, and the producers commit their outputs. */
        COMMIT(0.5),

        /** The clients close. */
        CLOSE(1);

        private final double end;

        Stage(double end) {
            this.end = end;
        }
    }

    /** The waits of a stop. Each may use a part of the time that is left, so that later ones have time too. */
    public enum Wait {
        LAST_FETCH(8),
        ACKNOWLEDGEMENTS(2),
        CLOSE_CLIENT(3),
        INTERRUPT_OF_CLOSE(2),
        LAST_CLEANUP(4);

        private final int divisor;

        Wait(int divisor) {
            this.divisor = divisor;
        }
    }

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

    public synchronized boolean isPast(Stage stage) {
        return isRequested() && clock.nanos() - since >= timeoutNanos * stage.end;
    }

    /** {@return how long a wait may take, in the range that Kafka's clients accept} */
    public Duration timeFor(Wait wait) {
        return Duration.ofMillis(Math.clamp(remaining().toMillis() / wait.divisor, 1, Integer.MAX_VALUE));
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
