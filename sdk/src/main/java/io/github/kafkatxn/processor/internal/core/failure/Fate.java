package io.github.kafkatxn.processor.internal.core.failure;

/** How the processing of an input record ends: with a success, a move to a retry topic, or a dead letter. */
public sealed interface Fate {
    Fate PROCESSED = new Processed();

    /** The transform has succeeded. */
    record Processed() implements Fate {}

    /** The record has failed. Its last output is a copy of it, for a retry topic or the dead-letter topic. */
    sealed interface Failed extends Fate {
        /** {@return how many attempts have failed} */
        int attempts();

        /** {@return the last failure} */
        Throwable cause();

        /** {@return the word for that copy of the record in log lines and error messages} */
        default String noun() {
            return this instanceof Retry ? "retry" : "dead letter";
        }
    }

    /**
     * The record moves to a retry topic.
     *
     * @param ownFailure whether the record is marked as bad, rather than as a possible victim of an outage. A marked
     *     record that fails with the same class of exception in the retry topic does not count against
     *     {@code maxDeadLettersInARow} again. It waits for a success only while other records wait for one
     */
    record Retry(String topic, int attempts, Throwable cause, boolean ownFailure) implements Failed {}

    /** The record becomes a dead letter. */
    record DeadLetter(int attempts, Throwable cause) implements Failed {}
}
