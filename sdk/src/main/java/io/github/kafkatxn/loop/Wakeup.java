package io.github.kafkatxn.loop;

import io.github.kafkatxn.internal.wire.Deadline;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.errors.InterruptException;

/**
 * Ends the waits of one call. The loop polls in short steps and checks this flag. {@code KafkaConsumer.wakeup} could
 * instead hit any later call of the consumer, such as one in a recovery. Thread-safe.
 */
final class Wakeup {
    static final Duration STEP = Duration.ofMillis(100);

    private volatile boolean set;

    synchronized void set() {
        set = true;
        notifyAll();
    }

    boolean isSet() {
        return set;
    }

    void clear() {
        set = false;
    }

    /** @throws InterruptException if the thread is interrupted, also with a duration of zero */
    synchronized void pause(Duration duration) {
        Deadline end = Deadline.in(duration);
        try {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            while (!set && !end.hasPassed()) {
                TimeUnit.NANOSECONDS.timedWait(this, end.remaining().toNanos());
            }
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }
}
