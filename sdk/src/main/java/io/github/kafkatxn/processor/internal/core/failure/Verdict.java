package io.github.kafkatxn.processor.internal.core.failure;

import io.github.kafkatxn.processor.StopReason;
import java.time.Duration;

/** The meaning of a failed attempt. */
public sealed interface Verdict {
    /**
     * The attempt counts, and the record gets another one after this delay.
     *
     * @param exact whether the application has chosen the delay, or a longer one is useless. Otherwise the lane may
     *     lengthen it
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

    /** The record gets no further attempt now. {@code Places} says where it goes. */
    record GiveUp(int failedAttempts, Reason reason, Throwable cause) implements Verdict {
        public enum Reason {
            /** A later attempt may succeed. */
            ATTEMPTS,
            /** A deserializer has failed. The record or the deployment is broken. */
            UNREADABLE,
            /** The application has blamed the record. */
            REJECTED
        }
    }

    /** A person has to change something. The record stays unprocessed. */
    record Stop(StopReason reason) implements Verdict {}
}
