package io.github.kafkatxn.internal.admin;

import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * How long a thread waits for the answers to one question.
 *
 * @param endsEarly receives the time since the start of the deadline, and returns whether to stop waiting
 */
record Wait(Deadline deadline, Predicate<Duration> endsEarly) {
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(20);

    /** {@return whether the future has completed} An interrupt ends the wait, and its flag stays set. */
    boolean until(Future<?> future) {
        while (!future.isDone() && !isOver()) {
            try {
                future.get(deadline.within(CHECK_INTERVAL).remaining().toNanos(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException _) {
                Thread.currentThread().interrupt();
            } catch (ExecutionException | java.util.concurrent.TimeoutException _) {
                // The loop checks the future and the deadline.
            }
        }
        return future.isDone();
    }

    boolean isOver() {
        return deadline.hasPassed()
                || Thread.currentThread().isInterrupted()
                || endsEarly.test(Duration.ofNanos(System.nanoTime() - deadline.startNanos()));
    }

    TimeoutException noAnswer() {
        return Thread.currentThread().isInterrupted()
                ? new TimeoutException(
                        "the thread was interrupted before a broker answered", new InterruptedException())
                : new TimeoutException(
                        deadline.hasPassed()
                                ? "no broker has answered within "
                                        + deadline.limit().toMillis() + " ms"
                                : "no broker has answered in time");
    }
}
