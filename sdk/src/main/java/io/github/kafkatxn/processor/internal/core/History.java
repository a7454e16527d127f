package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.internal.core.failure.Fate;
import io.github.kafkatxn.processor.internal.core.failure.Verdict;
import org.jspecify.annotations.Nullable;

/**
 * The earlier attempts of a record.
 *
 * @param failedAttempts the number of failed attempts that count towards {@code maxAttempts}
 * @param wasInterrupted whether an interrupt from outside the lane has ended an attempt. The first such attempt is not
 *     a failure
 * @param rejection a failure that the worker reports instead of calling the transform, because a topic has rejected an
 *     output of the last attempt
 * @param unstored a dead letter, or a record for a retry topic, that the worker must store in the database instead of
 *     calling the transform
 * @param tooLarge the result of the last move to a retry topic, if the record was too large for that topic
 * @param unwanted whether an operator has asked for its dead letter. The worker then does not call the transform
 */
public record History(
        int failedAttempts,
        boolean wasInterrupted,
        @Nullable Throwable rejection,
        @Nullable Result unstored,
        @Nullable Result tooLarge,
        boolean unwanted) {
    public static final History NONE = new History(0, false, null, null, null, false);

    public History after(Verdict verdict) {
        return new History(
                failedAttempts + (verdict instanceof Verdict.TryAgain ? 1 : 0),
                wasInterrupted || verdict instanceof Verdict.Interrupted,
                null,
                unstored,
                tooLarge,
                unwanted);
    }

    /** {@return the move to a retry topic that has failed because the record was too large for it, or null} */
    public Fate.@Nullable Retry tooLargeMove() {
        return tooLarge != null && tooLarge.fate() instanceof Fate.Retry move ? move : null;
    }

    History withRejection(Throwable reason) {
        return new History(failedAttempts, wasInterrupted, reason, null, tooLarge, unwanted);
    }

    History withUnstored(Result result) {
        return new History(failedAttempts, wasInterrupted, null, result, tooLarge, unwanted);
    }

    History withTooLarge(Result result, Fate.Retry move) {
        return new History(move.attempts() - 1, wasInterrupted, move.cause(), null, result, unwanted);
    }

    History asUnwanted() {
        return new History(failedAttempts, wasInterrupted, rejection, unstored, tooLarge, true);
    }

    History withoutAttempts() {
        return new History(0, wasInterrupted, rejection, unstored, tooLarge, unwanted);
    }
}
