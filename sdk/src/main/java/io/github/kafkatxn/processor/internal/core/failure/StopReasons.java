package io.github.kafkatxn.processor.internal.core.failure;

import io.github.kafkatxn.internal.failure.Causes;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.internal.ErrorBuilder;
import io.github.kafkatxn.result.internal.Reader;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/** Creates the reasons for which a processor stops. */
public final class StopReasons {
    private StopReasons() {}

    public static StopReason of(Kind kind, String message) {
        return new StopReason(kind, message, Optional.empty());
    }

    public static StopReason of(Kind kind, String message, Throwable cause) {
        return new StopReason(kind, message, Optional.of(cause));
    }

    /** Creates the reason for an error that a person has to fix. The message of the error says what to change. */
    public static StopReason of(TxnError error) {
        boolean configuration = error.category() == ErrorCategory.INVALID_CONFIGURATION
                || (error.operation() == Operation.INIT && error.cause() instanceof KafkaException);
        // A ConfigException already says what to change, so no advice is added to it.
        String message = error.cause() instanceof ConfigException
                ? error.description()
                : ErrorBuilder.forReader(error, Reader.PROCESSOR).message();
        return of(configuration ? Kind.CONFIGURATION : Kind.UNEXPECTED, message, error.cause());
    }

    public static StopReason requested() {
        return of(Kind.REQUESTED, "The application, a signal or an interrupt has requested the stop.");
    }

    /**
     * Creates the reason for an unexpected exception.
     *
     * @param where names the code that has thrown it
     */
    public static StopReason unexpected(String where, Throwable thrown) {
        // If a client cannot be created, only the cause of its exception says why.
        Throwable cause = thrown instanceof KafkaException && thrown.getCause() != null ? thrown.getCause() : thrown;
        String message = Causes.withAll("Unexpected exception in " + where + ": " + cause, cause);
        try {
            TxnError error = ErrorClassifier.classify(Operation.INIT, cause, Condition.NEW);
            return error.category() == ErrorCategory.INVALID_CONFIGURATION
                    ? of(error)
                    : of(Kind.UNEXPECTED, message, cause);
        } catch (Throwable _) {
            // ErrorClassifier itself has failed, for example because its classes cannot be loaded. The processor still
            // needs a reason to report, so use the plain message.
            return of(Kind.UNEXPECTED, message, cause);
        }
    }

    /**
     * Removes the period at the end of an exception, so that a message can continue with the next sentence. Only some
     * exceptions end with a period.
     */
    public static String withoutPeriod(@Nullable Object exception) {
        String text = String.valueOf(exception);
        return text.endsWith(".") ? text.substring(0, text.length() - 1) : text;
    }
}
