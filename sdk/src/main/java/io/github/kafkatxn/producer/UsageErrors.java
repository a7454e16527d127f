package io.github.kafkatxn.producer;

import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import java.util.Map;

/** Errors of calls that are rejected before a request is sent. */
final class UsageErrors {
    private UsageErrors() {}

    static TxnError refused(Operation operation, Action action, String why) {
        String message = operation + " refused: " + why;
        return error(operation, action, new IllegalStateException(message), false, message);
    }

    /**
     * Another thread has closed the producer during a call. If the call was a commit, the transaction may be committed.
     */
    static TxnError closedMeanwhile(Operation operation, Throwable failure, boolean inDoubt) {
        String message = operation + " failed: another thread has closed the producer."
                + (inDoubt ? " The transaction may be committed." : "")
                + " Next: create a producer with the same transactional.id, and continue at the "
                + "committed offsets (without one, seek to the first record that you have read).";
        return error(operation, Action.RECREATE, failure, inDoubt, message);
    }

    static TxnError otherThread(Operation operation, Thread owner) {
        return refused(
                operation,
                Action.STOP,
                "thread " + Thread.currentThread().getName() + " does not own this transaction, thread "
                        + owner.getName() + " does; only the thread that began it may use it");
    }

    static TxnError ended(Operation operation) {
        return refused(
                operation,
                Action.STOP,
                "this transaction has ended; use the one that the latest beginTransaction() returned");
    }

    static TxnError fromCallback(Operation operation) {
        return refused(
                operation,
                Action.STOP,
                "called from a send callback, which can block the I/O thread of the producer; make "
                        + "this call on the thread that began the transaction");
    }

    static TxnError inDoubt(TxnError error) {
        return error(error.operation(), error.action(), error.cause(), true, error.message());
    }

    private static TxnError error(
            Operation operation, Action action, Throwable cause, boolean inDoubt, String message) {
        return new TxnError(
                operation, ErrorCategory.APPLICATION_RECOVERABLE, action, cause, Map.of(), inDoubt, false, message);
    }

    /**
     * {@return the error for a call that is not allowed in this state; its message names the allowed call} The action
     * is never RETRY_CALL, because the caller would loop forever.
     */
    static TxnError wrongState(Operation operation, ProducerState state) {
        return switch (state) {
            case NEW -> refused(operation, Action.STOP, "call init() first");
            case READY -> refused(operation, Action.STOP, "no transaction is open");
            case IN_TRANSACTION, MUST_ABORT ->
                refused(operation, Action.STOP, "a transaction is open; commit or abort it first");
            case COMMIT_PENDING ->
                inDoubt(refused(
                        operation,
                        Action.RECREATE,
                        "a commit has not been answered yet, so the transaction may be committed; "
                                + "repeat commit, or close this producer and create one with the same "
                                + "transactional.id"));
            case ABORT_PENDING ->
                refused(
                        operation,
                        Action.RECREATE,
                        "an abort has not been answered yet; repeat"
                                + " abort, or close this producer and create one with the same transactional.id");
            case DEAD ->
                refused(
                        operation,
                        Action.RECREATE,
                        "this producer can no longer be used; close it, create one with the same "
                                + "transactional.id, and continue at the committed offsets (without one, seek to the"
                                + " first record that you have read)");
            case CLOSED -> refused(operation, Action.RECREATE, "this producer is closed");
        };
    }
}
