package io.github.kafkatxn.result;

import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;

/**
 * An exception without its wrappers, and its kind. In four cases kafka-clients has no exception class of its own. This
 * class then compares the message with that of kafka-clients 4.4.0.
 *
 * <p>If Kafka changes one of these texts, the error is classified by its exception class alone, and can get another
 * action. {@code ErrorClassifierCompletenessTest} finds each text of the client in its jar.
 *
 * @param cause the exception that determines the kind
 * @param kind its kind
 */
record Failure(Throwable cause, ExceptionKind kind) {
    /** After a failure, every call throws an exception with this text. Its cause is the failure. */
    static final String ERROR_STATE = "in an error state";

    /** The client has detected an error in its own state (KAFKA-14831). The caller did nothing wrong. */
    static final String BROKEN_STATE = "previous invalid state transition attempt";

    /** The client rejects other calls with this text while it waits for the response to a commit. */
    static final String COMMIT_PENDING = "previous call to `commitTransaction` timed out";

    /**
     * If a batch contains an invalid record, its other records fail with this text. Only the exception of the invalid
     * record itself shows which record is invalid.
     */
    static final String INVALID_NEIGHBOUR = "part of a batch which had one more more invalid records";

    static Failure of(Throwable thrown) {
        if (thrown.getClass() == KafkaException.class) {
            return ofKafkaException(thrown);
        }
        if (thrown instanceof IllegalStateException) {
            if (messageContains(thrown, COMMIT_PENDING)) {
                return new Failure(thrown, ExceptionKind.COMMIT_PENDING);
            } else if (messageContains(thrown, BROKEN_STATE)) {
                return new Failure(thrown, ExceptionKind.UNKNOWN);
            }
        }
        return new Failure(thrown, KnownExceptions.kindOf(thrown));
    }

    private static Failure ofKafkaException(Throwable thrown) {
        Throwable reason = thrown.getCause();
        if (reason != null && messageContains(thrown, ERROR_STATE)) {
            return new Failure(reason, KnownExceptions.kindOf(reason).asReasonForErrorState());
        }
        return new Failure(
                thrown,
                messageContains(thrown, INVALID_NEIGHBOUR) ? ExceptionKind.INVALID_RECORD : ExceptionKind.UNKNOWN);
    }

    /**
     * {@return the kind for the category} The client reports a timeout if new metadata has not ended an error in time.
     */
    ExceptionKind underlyingKind() {
        Throwable reason = cause.getCause();
        boolean needsMetadata = kind == ExceptionKind.TIMEOUT
                && reason != null
                && KnownExceptions.kindOf(reason) == ExceptionKind.REFRESH_RETRIABLE;
        return needsMetadata ? ExceptionKind.REFRESH_RETRIABLE : kind;
    }

    /** {@return the exception without the wrappers of futures} */
    static Throwable unwrapFuture(Throwable failure) {
        Throwable thrown = failure;
        while (thrown instanceof ExecutionException || thrown instanceof CompletionException) {
            Throwable cause = thrown.getCause();
            if (cause == null) {
                break;
            }
            thrown = cause;
        }
        return thrown;
    }

    /**
     * Copies an exception that kafka-clients shares. It has one instance per error code for the whole process, so
     * suppressed exceptions would accumulate in it.
     *
     * @return the exception, or a copy if it is shared
     */
    @SuppressWarnings("ReferenceEquality") // It must be the same object.
    static Throwable copyIfShared(Throwable cause) {
        if (cause instanceof ApiException shared) {
            Errors code = Errors.forException(shared);
            return code.exception() == shared ? code.exception(code.message()) : shared;
        }
        return cause;
    }

    private static boolean messageContains(Throwable thrown, String words) {
        String message = thrown.getMessage();
        return message != null && message.contains(words);
    }
}
