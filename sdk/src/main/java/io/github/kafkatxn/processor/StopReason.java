package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.Causes;
import io.github.kafkatxn.internal.error.ErrorBuilder;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * Why a processor has stopped.
 *
 * @param kind the kind of reason
 * @param message what happened, and what to change before the next start
 * @param cause the exception behind it, if there was one
 */
public record StopReason(Kind kind, String message, Optional<Throwable> cause) {

    /** Kinds of reasons. */
    public enum Kind {
        /**
         * The application called {@code stop} or {@code close}, the JVM shuts down, or a thread of the processor was
         * interrupted.
         */
        REQUESTED,
        /**
         * A setting, a permission, a topic, a table or the application's code must be changed; the message names it.
         */
        CONFIGURATION,
        /** Another running processor uses the same {@link ProcessorBuilder#instance}. */
        DUPLICATE_INSTANCE_NAME,
        /** Another running member of the group uses the same {@code group.instance.id}. */
        DUPLICATE_GROUP_INSTANCE_ID,
        /**
         * A record could not be processed, and no dead letter could be written; or a transform ignores its interrupt.
         */
        POISON_RECORD,
        /**
         * A record waited for the end of an outage, or the processor could not start or commit, for longer than
         * {@link ProcessorBuilder#giveUpAfter}. Or a database transaction lasted 5 minutes longer than
         * {@link ProcessorBuilder#transformTimeout}.
         */
        GAVE_UP,
        /** An {@link Error}, or another exception that the processor does not expect; see the cause. */
        UNEXPECTED;

        /**
         * Another name for {@link #DUPLICATE_INSTANCE_NAME}.
         *
         * @deprecated Use that constant.
         */
        @Deprecated
        public static final Kind FENCED = DUPLICATE_INSTANCE_NAME;

        /**
         * Another name for {@link #DUPLICATE_GROUP_INSTANCE_ID}.
         *
         * @deprecated Use that constant.
         */
        @Deprecated
        public static final Kind DUPLICATE_INSTANCE = DUPLICATE_GROUP_INSTANCE_ID;
    }

    static StopReason of(Kind kind, String message) {
        return new StopReason(kind, message, Optional.empty());
    }

    static StopReason of(Kind kind, String message, Throwable cause) {
        return new StopReason(kind, message, Optional.of(cause));
    }

    static StopReason requested() {
        return of(Kind.REQUESTED, "The application, a signal or an interrupt has requested the stop.");
    }

    /** Creates the reason for an error that a person has to fix. The message of the error says what to change. */
    static StopReason of(TxnError error) {
        boolean configuration = error.category() == ErrorCategory.INVALID_CONFIGURATION
                || (error.operation() == Operation.INIT && error.cause() instanceof KafkaException);
        // The processor ends its transactions itself.
        String change = error.nextStep()
                .replace("abort an open transaction or close the producer, and ", "")
                .replaceFirst("close this producer, (change .*?), then create one[^)]*\\)", "$1 before trying again");
        // A ConfigException has its own advice.
        String message = error.cause() instanceof ConfigException
                ? error.description()
                : ErrorBuilder.from(error).nextStep(change).build().message();
        return of(configuration ? Kind.CONFIGURATION : Kind.UNEXPECTED, message, error.cause());
    }

    /**
     * Creates the reason for an unexpected exception.
     *
     * @param where names the code that has thrown it
     */
    static StopReason unexpected(String where, Throwable thrown) {
        // If a client cannot be created, only the cause of its exception says why.
        Throwable cause = thrown instanceof KafkaException && thrown.getCause() != null ? thrown.getCause() : thrown;
        String message = Causes.withAll("Unexpected exception in " + where + ": " + cause, cause);
        try {
            TxnError error = ErrorClassifier.classify(Operation.INIT, cause, Condition.NEW);
            return error.category() == ErrorCategory.INVALID_CONFIGURATION
                    ? of(error)
                    : of(Kind.UNEXPECTED, message, cause);
        } catch (Throwable classes) {
            // A class of the classifier cannot be loaded. The processor still needs a reason.
            return of(Kind.UNEXPECTED, message, cause);
        }
    }

    /**
     * Removes the period at the end of an exception, so that a message can continue with the next sentence. Only some
     * exceptions end with a period.
     */
    static String withoutPeriod(@Nullable Object exception) {
        String text = String.valueOf(exception);
        return text.endsWith(".") ? text.substring(0, text.length() - 1) : text;
    }

    /** {@return whether the application, a signal or an interrupt has requested the stop} */
    public boolean isRequested() {
        return kind == Kind.REQUESTED;
    }

    /**
     * {@return the cause and the message, as an error with the action {@code STOP}} Its operation is {@code TRANSFORM}
     * for a poison record, and otherwise {@code INIT}. It does not say whether a commit is in doubt.
     *
     * @deprecated Use {@link #cause()} and {@link #message()}.
     */
    @Deprecated
    public Optional<TxnError> error() {
        boolean poison = kind == Kind.POISON_RECORD;
        Operation operation = poison ? Operation.TRANSFORM : Operation.INIT;
        return cause.map(thrown -> {
            ErrorCategory category = ErrorClassifier.classify(operation, thrown, Condition.USABLE)
                    .category();
            return new TxnError(operation, category, Action.STOP, thrown, Map.of(), false, poison, message, "");
        });
    }

    /** {@return the kind and the message} */
    @Override
    public String toString() {
        return kind + ": " + message;
    }
}
