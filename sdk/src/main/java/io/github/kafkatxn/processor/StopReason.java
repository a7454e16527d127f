package io.github.kafkatxn.processor;

import java.util.Optional;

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
        /**
         * An {@link Error}, or another exception that the processor does not expect; see the cause.
         *
         * <p>After an {@link OutOfMemoryError}, restart the process. The JVM also throws that error if it cannot create
         * a thread. Kafka's clients may then neither work nor close. Log lines can be missing, file descriptors can
         * leak, and a stopped processor can keep its partitions until the JVM ends.
         */
        UNEXPECTED
    }

    /** {@return whether the application, a signal or an interrupt has requested the stop} */
    public boolean isRequested() {
        return kind == Kind.REQUESTED;
    }

    /** {@return the kind and the message} */
    @Override
    public String toString() {
        return kind + ": " + message;
    }
}
