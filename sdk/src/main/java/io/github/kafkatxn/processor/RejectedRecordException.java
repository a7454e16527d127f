package io.github.kafkatxn.processor;

/**
 * Thrown by a transform or a deserializer for an input record that no further attempt can process, for example an order
 * with an unknown currency. The processor writes a dead letter immediately, or stops if it has no dead-letter topic.
 */
public class RejectedRecordException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Rejects the record.
     *
     * @param message the reason; the dead letter contains it
     */
    public RejectedRecordException(String message) {
        super(message);
    }

    /**
     * Rejects the record because of another exception.
     *
     * <p>In a {@code JdbcTransform}, do not pass a database error that counts as an outage: for example a timeout, a
     * deadlock, a version conflict, a connection error, or a missing schema, table or permission. The processor would
     * repeat the record instead of writing a dead letter.
     *
     * @param message the reason; the dead letter contains it
     * @param cause the exception behind it
     */
    public RejectedRecordException(String message, Throwable cause) {
        super(message, cause);
    }
}
