package io.github.kafkatxn.processor;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Thrown by a transform if another system does not work at the moment, for example after the HTTP status 503. The
 * record is not at fault, so it does not become a dead letter. The processor repeats the record until it succeeds, and
 * stops after {@link ProcessorBuilder#giveUpAfter}. In a consumer group, the other records of its partition wait too.
 * They wait until that record is processed, even if its next attempts fail for other reasons. If the system works for
 * other records, throw a {@link RecordFailedException} instead.
 */
public class OutageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Null if the processor chooses the delay. */
    private final @Nullable Duration retryAfter;

    /** Whether all records wait for the delay. */
    private boolean allRecords;

    /**
     * Reports an outage.
     *
     * @param message what has failed, for the log
     */
    public OutageException(String message) {
        super(message);
        this.retryAfter = null;
    }

    /**
     * Reports an outage with its cause.
     *
     * @param message what has failed, for the log
     * @param cause the exception behind it
     */
    public OutageException(String message, Throwable cause) {
        super(message, cause);
        this.retryAfter = null;
    }

    /**
     * Reports an outage whose end the other system has named, for example in the HTTP header {@code Retry-After}. That
     * header has seconds or a date.
     *
     * @param message what has failed, for the log
     * @param cause the exception behind it, or null
     * @param retryAfter the record waits at least this long, but at most one day. A negative value means zero. Other
     *     partitions continue; see {@link #forAllRecords}
     */
    public OutageException(String message, @Nullable Throwable cause, Duration retryAfter) {
        super(message, cause);
        this.retryAfter = Objects.requireNonNull(retryAfter, "retryAfter");
    }

    /**
     * Reports that another system refuses all calls for a time, for example with the HTTP status 429 and
     * {@code Retry-After}. No lane of this processor starts a transform until then. Other instances continue until they
     * receive a refusal themselves. Afterwards the lane runs half as many transforms at once as before, and raises that
     * number with each success.
     *
     * <p>The lane repeats a refused call of a {@link BatchTransform} as a batch. The other system may count records
     * instead of calls, so the lane halves its batches after every third refusal without the success of an equally
     * large batch. Each full batch that succeeds lets them grow by a tenth.
     *
     * @param message what has failed, for the log
     * @param cause the exception behind it, or null
     * @param retryAfter all records wait at least this long, but at most one day. A negative value means zero
     * @return the exception to throw
     */
    public static OutageException forAllRecords(String message, @Nullable Throwable cause, Duration retryAfter) {
        OutageException outage = new OutageException(message, cause, retryAfter);
        outage.allRecords = true;
        return outage;
    }

    /** {@return whether {@link #forAllRecords} has created this exception} */
    public final boolean appliesToAllRecords() {
        return allRecords;
    }

    /** {@return how long the record must wait before its next attempt; empty if the processor chooses} */
    public Optional<Duration> retryAfter() {
        return Optional.ofNullable(retryAfter);
    }
}
