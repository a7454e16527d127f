package io.github.kafkatxn.result;

import io.github.kafkatxn.internal.failure.WarningLimiter;
import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Implements {@link TxnResult#repeat}. */
final class Repetition {
    private static final Logger LOG = LoggerFactory.getLogger(TxnResult.class);
    private static final long FIRST_PAUSE_MILLIS = 100;
    private static final long LONGEST_PAUSE_MILLIS = 1_000;

    private Repetition() {}

    static <T> TxnResult<T> repeat(
            Supplier<TxnResult<T>> call,
            Function<TxnResult<T>, @Nullable TxnError> errorOf,
            BooleanSupplier keepTrying) {
        Objects.requireNonNull(keepTrying, "keepTrying");
        WarningLimiter warnings = new WarningLimiter();
        for (long pause = FIRST_PAUSE_MILLIS; ; pause = Math.min(2 * pause, LONGEST_PAUSE_MILLIS)) {
            TxnResult<T> result = call.get();
            TxnError error = errorOf.apply(result);
            // The pause comes first, so that a stop during it does not cost another call.
            if (error == null
                    || error.action() != Action.RETRY_CALL
                    || !Deadline.in(Duration.ofMillis(pause)).awaitUnlessInterrupted()
                    || !keepTrying.getAsBoolean()) {
                return result;
            }
            if (warnings.allows(error.cause().getClass(), System.nanoTime())) {
                LOG.warn("{} Calling again.", error.description());
            }
        }
    }
}
