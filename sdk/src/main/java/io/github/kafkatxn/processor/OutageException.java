package io.github.kafkatxn.processor;

/**
 * Thrown by a transform if another system does not work at the moment, for example after the HTTP status 503. The
 * record is not at fault, so it does not become a dead letter. The processor repeats the record until it succeeds, and
 * stops after {@link ProcessorBuilder#giveUpAfter}. In a consumer group, the other records of its partition wait too.
 */
public class OutageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Reports an outage.
     *
     * @param message what has failed, for the log
     */
    public OutageException(String message) {
        super(message);
    }

    /**
     * Reports an outage with its cause.
     *
     * @param message what has failed, for the log
     * @param cause the exception behind it
     */
    public OutageException(String message, Throwable cause) {
        super(message, cause);
    }
}
