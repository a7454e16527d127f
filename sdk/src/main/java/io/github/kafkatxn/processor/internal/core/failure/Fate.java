package io.github.kafkatxn.processor.internal.core.failure;

/** How a record leaves its partition. */
public sealed interface Fate {
    Fate PROCESSED = new Processed();

    /** The transform has succeeded. */
    record Processed() implements Fate {}

    /** The record has failed. Its last output takes it to another topic. */
    sealed interface Failed extends Fate {
        /** {@return how many attempts have failed} */
        int attempts();

        /** {@return the last failure} */
        Throwable cause();

        /** {@return what messages call its last output} */
        default String noun() {
            return this instanceof Retry ? "retry" : "dead letter";
        }
    }

    /**
     * The record moves to a retry topic.
     *
     * @param ownFailure whether the {@code DeadLetterGuard} has blamed the record. While it fails with the same class
     *     of exception, it does not count again, and waits only if other records do
     */
    record Retry(String topic, int attempts, Throwable cause, boolean ownFailure) implements Failed {}

    /** The record becomes a dead letter. */
    record DeadLetter(int attempts, Throwable cause) implements Failed {}
}
