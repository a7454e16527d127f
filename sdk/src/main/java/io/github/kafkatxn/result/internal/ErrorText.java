package io.github.kafkatxn.result.internal;

import io.github.kafkatxn.internal.failure.Causes;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorCategory;
import io.github.kafkatxn.result.Operation;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.errors.ProducerFencedException;

/** Writes the description of an error. */
public final class ErrorText {
    static final String DOUBT = "The transaction may have been committed.";

    private ErrorText() {}

    static String description(
            String call, Operation operation, Throwable cause, ErrorCategory category, Action action, boolean inDoubt) {
        StringBuilder text = new StringBuilder();
        text.append(call).append(" failed (").append(category).append("): ");
        describe(text, cause);
        if (operation == Operation.INIT) {
            // The constructor of the client wraps a reason such as a wrong password several times.
            Causes.missingFrom(text, cause).forEach(inner -> sentence(text.append(" Caused by "), inner));
        }
        if (inDoubt) {
            text.append(' ').append(DOUBT);
        }
        if (action == Action.RECREATE && cause instanceof ProducerFencedException) {
            text.append(
                    " If the producer is fenced often, look for another running producer with the same transactional.id.");
        } else if (cause instanceof InvalidProducerEpochException) {
            text.append(" The transaction has timed out, or another producer uses the same transactional.id.");
        } else if (cause instanceof InvalidRecordStateException) {
            text.append(
                    " If locks expire often, commit sooner, or increase the group's share.record.lock.duration.ms.");
        }
        return text.toString();
    }

    /** {@return sentences with the class and message of an exception and of its cause} */
    public static String of(Throwable cause) {
        StringBuilder text = new StringBuilder();
        describe(text, cause);
        return text.toString();
    }

    /** {@return a description with more sentences at its end} */
    public static String withDetail(String description, String detail) {
        return description + (description.endsWith(".") ? " " : ". ") + detail;
    }

    static String withDoubt(String description, boolean inDoubt) {
        return inDoubt ? withDetail(description, DOUBT) : description;
    }

    /** Appends the class and message of an exception and of its cause. */
    @SuppressWarnings("ReferenceEquality") // It must be the same object.
    private static void describe(StringBuilder text, Throwable cause) {
        sentence(text, cause);
        Throwable inner = cause.getCause();
        if (inner != null && inner != cause) {
            text.append(" Caused by ");
            sentence(text, inner);
        }
    }

    private static void sentence(StringBuilder text, Throwable cause) {
        text.append(cause.getClass().getSimpleName());
        String message = Causes.message(cause);
        if (!message.isEmpty()) {
            text.append(": ").append(message);
        }
        if (text.charAt(text.length() - 1) != '.') {
            text.append('.');
        }
    }
}
