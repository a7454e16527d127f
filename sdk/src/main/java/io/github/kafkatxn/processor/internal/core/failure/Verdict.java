package io.github.kafkatxn.processor.internal.core.failure;

import io.github.kafkatxn.processor.StopReason;
import java.time.Duration;

/**
 * The reaction that the exception of a failed attempt calls for, for example another attempt or a wait for an
 * unavailable system.
 */
public sealed interface Verdict {
    /**
     * The attempt counts, and the record gets another one after this delay.
     *
     * @param exact whether the application has chosen the delay, or a longer delay would be useless. If false, the lane
     *     may lengthen the delay
     */
    record TryAgain(Duration delay, boolean exact) implements Verdict {
        public TryAgain(Duration delay) {
            this(delay, false);
        }
    }

    /** An interrupt from outside the lane has ended the attempt. It is repeated at once, and does not count. */
    record Interrupted() implements Verdict {}

    /**
     * Another system is unavailable. The partition waits, and the attempt does not count.
     *
     * @param ofAllRecords whether no transform of the processor may start before the end of {@code retryAfter}
     */
    record Outage(Throwable cause, Duration retryAfter, boolean ofAllRecords) implements Verdict {
        public Outage(Throwable cause) {
            this(cause, Duration.ZERO, false);
        }
    }

    /**
     * The record gets no further attempt now. {@code RetryRoute} chooses its retry topic, or makes it a dead letter.
     */
    record GiveUp(int failedAttempts, Reason reason, Throwable cause) implements Verdict {
        public enum Reason {
            /** The record has used its attempts. A later one may succeed, so it can go to a retry topic. */
            ATTEMPTS,
            /** A deserializer has failed. The record or the deployment is broken. */
            UNREADABLE,
            /**
             * The record is known to be bad, for example because the transform threw {@code RejectedRecordException}.
             */
            REJECTED
        }
    }

    /** The processor must stop until a person changes something, such as a setting. The record stays unprocessed. */
    record Stop(StopReason reason) implements Verdict {}
}
