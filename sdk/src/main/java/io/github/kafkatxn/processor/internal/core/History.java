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
 * @param rejection null unless a topic has rejected an output of the last attempt. The worker then reports this failure
 *     instead of calling the transform
 * @param unstored null unless a record of a database transform has got a dead letter, or a record for a retry topic.
 *     The database stores each result before a producer sends it, so the worker must store this one instead of calling
 *     the transform
 * @param tooLarge null unless the record was too large for a retry topic. It is then the result of the last such move
 * @param unwanted whether an operator has asked to turn the record into a dead letter. The worker then does not call
 *     the transform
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

    public History withoutAttempts() {
        return new History(0, wasInterrupted, rejection, unstored, tooLarge, unwanted);
    }
}
