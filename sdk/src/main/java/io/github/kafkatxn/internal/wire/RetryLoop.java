package io.github.kafkatxn.internal.wire;

import io.github.kafkatxn.internal.time.Deadline;
import io.github.resilience4j.core.IntervalFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.errors.ConcurrentTransactionsException;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;

/**
 * Repeats an attempt until it succeeds, has a permanent error, or its deadline has passed. Waits between the attempts.
 */
public final class RetryLoop {
    private static final double JITTER = 0.2;

    private final Pause pause;
    private final IntervalFunction backoff;

    /** For errors that usually end within milliseconds. */
    private final IntervalFunction shortBackoff = IntervalFunction.ofExponentialRandomBackoff(2, 2, JITTER, 100);

    /** Waits between two attempts. */
    public interface Pause {
        /**
         * Waits.
         *
         * @param millis how long to wait
         * @param deadline ends the wait earlier
         */
        void pause(long millis, Deadline deadline);
    }

    /**
     * Reads {@code retry.backoff.ms} and {@code retry.backoff.max.ms}.
     *
     * @param config the return value of {@link BrokerConnections#config}
     * @param pause waits between two attempts
     */
    public RetryLoop(AbstractConfig config, Pause pause) {
        this.pause = pause;
        this.backoff = IntervalFunction.ofExponentialRandomBackoff(
                Math.max(1, config.getLong(ProducerConfig.RETRY_BACKOFF_MS_CONFIG)),
                2,
                JITTER,
                Math.max(1, config.getLong(ProducerConfig.RETRY_BACKOFF_MAX_MS_CONFIG)));
    }

    /**
     * Repeats an attempt until it succeeds.
     *
     * @param attempt returns null after success, or a temporary error; throws a permanent error
     * @param deadlineError creates the exception after the deadline from the last temporary error
     * @param onRetry receives the reason for each repetition
     * @param deadline when to give up
     */
    public void run(
            Supplier<@Nullable RetriableException> attempt,
            Function<RetriableException, RuntimeException> deadlineError,
            Consumer<RuntimeException> onRetry,
            Deadline deadline) {
        int shortWaits = 0;
        int longWaits = 0;
        while (true) {
            RetriableException error = attempt.get();
            if (error == null) {
                return;
            }
            boolean endsSoon = endsSoon(error);
            long millis = endsSoon ? shortBackoff.apply(++shortWaits) : backoff.apply(++longWaits);
            if (deadline.hasPassed()) {
                throw deadlineError.apply(error);
            }
            onRetry.accept(error);
            pause.pause(Math.max(1, millis), deadline);
            if (deadline.hasPassed()) {
                // Another attempt would only fail with a timeout, which would hide this error.
                throw deadlineError.apply(error);
            }
        }
    }

    /** The coordinator reports these errors while it completes the previous transaction of the producer. */
    private static boolean endsSoon(RetriableException error) {
        return error instanceof ConcurrentTransactionsException || error instanceof CoordinatorLoadInProgressException;
    }
}
