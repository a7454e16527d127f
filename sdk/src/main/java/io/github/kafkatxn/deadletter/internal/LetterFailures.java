package io.github.kafkatxn.deadletter.internal;

import io.github.kafkatxn.deadletter.DeadLettersException;
import io.github.kafkatxn.deadletter.DeadLettersException.Kind;
import io.github.kafkatxn.internal.failure.Causes;
import io.github.kafkatxn.internal.failure.RefusedIds;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.apache.kafka.common.errors.UnknownServerException;

/** Creates the exceptions of {@code DeadLetters}. */
final class LetterFailures {
    private static final String REPEAT = "Check the brokers, and repeat the call";
    private static final String CHANGE = "Check the settings and the permissions; the guide security.md lists the ACLs";

    private LetterFailures() {}

    static DeadLettersException of(Kind kind, String message) {
        return new DeadLettersException(kind, message, null, 0, 0);
    }

    /** @param step completes "Could not", and names the topic, group or id */
    static DeadLettersException ofClient(String step, Throwable cause) {
        return ofClient(step, cause, CHANGE);
    }

    /** {@return the failure of a question about the transactional id of the calls} */
    static DeadLettersException ofId(String id, String prefix, Throwable cause) {
        return ofClient(
                "describe the transactional id " + id,
                cause,
                cause instanceof TransactionalIdAuthorizationException
                        ? RefusedIds.grantPrefix(prefix) + " " + CHANGE
                        : CHANGE);
    }

    private static DeadLettersException ofClient(String step, Throwable cause, String change) {
        boolean temporary = Causes.of(cause)
                .anyMatch(each -> each instanceof RetriableException
                        || each instanceof InterruptException
                        || each instanceof UnknownServerException);
        return new DeadLettersException(
                temporary ? Kind.UNAVAILABLE : Kind.CONFIGURATION,
                "Could not " + step + " (" + Causes.withRoot(cause.toString(), cause) + "). "
                        + (temporary ? REPEAT : change),
                cause,
                0,
                0);
    }

    static DeadLettersException ofTransaction(TxnError error, long inDoubt) {
        if (isFenced(error) || wasAbortedByCoordinator(error)) {
            return new DeadLettersException(
                    Kind.FENCED,
                    "Another replay or discard for this group has taken over, or a transaction has timed out. Wait for"
                            + " the other call, and repeat this one",
                    error.cause(),
                    0,
                    inDoubt);
        }
        // The next step of the error is for the owner of the producer, so the caller cannot take it.
        boolean temporary = error.action() != Action.STOP;
        return new DeadLettersException(
                temporary ? Kind.UNAVAILABLE : Kind.CONFIGURATION,
                error.description() + " " + (temporary ? REPEAT : CHANGE),
                error.cause(),
                0,
                inDoubt);
    }

    /** With transaction version 2, a commit can get this error if another call or a timeout has aborted it. */
    private static boolean wasAbortedByCoordinator(TxnError error) {
        return error.operation() == Operation.COMMIT && error.cause() instanceof InvalidTxnStateException;
    }

    static boolean isFenced(TxnError error) {
        return Causes.of(error.cause())
                .anyMatch(each ->
                        each instanceof ProducerFencedException || each instanceof InvalidProducerEpochException);
    }
}
