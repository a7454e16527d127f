package io.github.kafkatxn.loop;

import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;

/**
 * Ends the waits of one call. The loop polls in short steps and checks this flag. {@code KafkaConsumer.wakeup} could
 * instead hit any later call of the consumer, such as one in a recovery. Thread-safe.
 */
final class Wakeup {
    static final Duration FOR_EVER = Duration.ofDays(100 * 365);
    static final Duration STEP = Duration.ofMillis(100);

    private volatile boolean set;
    private volatile @Nullable TxnError stop;

    synchronized void set() {
        set = true;
        notifyAll();
    }

    /** Ends all waits for good. The loop commits nothing more, and returns the first such reason. */
    synchronized void stop(TxnError reason) {
        if (stop == null) {
            stop = reason;
            // The application may have closed the loop already.
            LoopReports.LOG.error("The loop stops: {}", reason.message(), reason.cause());
            notifyAll();
        }
    }

    void throwIfStopped() {
        TxnError reason = stop;
        if (reason != null) {
            throw new LoopFailure(reason);
        }
    }

    boolean isSet() {
        return set || stop != null;
    }

    void clear() {
        set = false;
    }

    /** @throws InterruptException if the thread is interrupted, also with a duration of zero */
    synchronized void sleep(Duration duration) {
        Deadline end = Deadline.in(duration);
        try {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            while (!isSet() && !end.hasPassed()) {
                TimeUnit.NANOSECONDS.timedWait(this, end.remaining().toNanos());
            }
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }
}
