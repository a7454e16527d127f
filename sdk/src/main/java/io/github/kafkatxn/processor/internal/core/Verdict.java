package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.StopReason;
import java.time.Duration;

/** The meaning of a failed attempt. */
public sealed interface Verdict {
    /** The attempt counts, and the record gets another one after at least this delay. */
    record TryAgain(Duration delay) implements Verdict {}

    /** An interrupt from outside the lane has ended the attempt. It is repeated at once, and does not count. */
    record Interrupted() implements Verdict {}

    /** Another system is unavailable. The partition waits, and the attempt does not count. */
    record Outage(Throwable cause) implements Verdict {}

    /** The record fails by its own fault. */
    record GiveUp(int failedAttempts) implements Verdict {}

    /** A person has to change something. The record stays unprocessed. */
    record Stop(StopReason reason) implements Verdict {}
}
