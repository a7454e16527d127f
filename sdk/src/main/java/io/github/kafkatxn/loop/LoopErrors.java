package io.github.kafkatxn.loop;

import io.github.kafkatxn.internal.config.ClientCreationException;
import io.github.kafkatxn.internal.failure.Causes;
import io.github.kafkatxn.internal.failure.OutageExceptions;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.result.internal.Advice;
import io.github.kafkatxn.result.internal.ErrorBuilder;
import io.github.kafkatxn.result.internal.ErrorText;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.SerializationException;

/** The errors that a loop returns. */
final class LoopErrors {
    private static final String CALL_AGAIN = "call transact again; the loop recovers by itself.";

    private LoopErrors() {}

    /** {@return the error for an exception of the producer, the consumer or a deserializer} */
    static TxnError of(RuntimeException failure) {
        if (failure instanceof TxnException typed) {
            return typed.error();
        }
        // A schema registry that is unavailable says nothing about the record.
        return failure instanceof SerializationException && isOutage(failure)
                ? error(Operation.POLL, ErrorCategory.RETRIABLE, Action.RETRY_CALL, failure, CALL_AGAIN)
                : ErrorClassifier.classify(Operation.POLL, failure, Condition.USABLE);
    }

    static boolean isOutage(Throwable failure) {
        return Causes.of(failure).anyMatch(OutageExceptions::isOutage);
    }

    /** {@return the error with the next step for the caller of a loop, who has no producer or consumer} */
    static TxnError forCaller(TxnError error) {
        return error.action() == Action.STOP
                ? Advice.forCaller(error, Advice.Caller.PROCESSOR)
                : ErrorBuilder.from(error).nextStep(CALL_AGAIN).build();
    }

    /** {@return whether a new client may avoid this error} A key store can be incomplete while it is renewed. */
    static boolean isOfCredentials(TxnError error) {
        return error.cause() instanceof AuthenticationException || error.cause() instanceof ClientCreationException;
    }

    /** {@return the error with the action that the loop takes instead of {@code STOP}} */
    static TxnError withNewClient(TxnError error) {
        return new TxnError(
                error.operation(),
                error.category(),
                Action.RECREATE,
                error.cause(),
                error.partitions(),
                error.inDoubt(),
                error.recordLevel(),
                error.description(),
                CALL_AGAIN);
    }

    static TxnError stop(Operation operation, Throwable cause, String remedy) {
        return error(operation, ErrorCategory.INVALID_CONFIGURATION, Action.STOP, cause, remedy);
    }

    static TxnError abortable(Action action, Throwable cause) {
        return error(Operation.POLL, ErrorCategory.ABORTABLE, action, cause, CALL_AGAIN);
    }

    static String position(ConsumerRecord<?, ?> record) {
        return "offset " + record.offset() + " of " + record.topic() + "-" + record.partition();
    }

    private static TxnError error(
            Operation operation, ErrorCategory category, Action action, Throwable cause, String nextStep) {
        String description = ErrorText.description(operation, cause, category, action, false);
        return new TxnError(operation, category, action, cause, Map.of(), false, false, description, nextStep);
    }
}
