package io.github.kafkatxn.processor.internal.core.failure;

import io.github.kafkatxn.processor.StopReason;

/** The answer of the core to a {@link Verdict}. The task has ended, unless its record leaves. */
public sealed interface Consequence {
    /** The record gets another attempt, from this lane or from the next owner of its partition. */
    record Retries() implements Consequence {}

    /** The record waits for another system or, if it is suspended, for the success of another record. */
    record Waits(Throwable cause, boolean suspended) implements Consequence {}

    /**
     * The worker must create the record for the next place, and report that it has given up.
     *
     * @param inARow its number among the dead letters since the last success in its topic; 0 if it does not count. For
     *     a record from the replay topic, its number among the failed replays since the last successful one
     */
    record Leaves(Fate.Failed fate, long inARow) implements Consequence {}

    /** The lane stops, so the failure does not count: the application may have closed what the transform needs. */
    record Unprocessed() implements Consequence {}

    /** The processor must stop. No further transform starts, because a database would skip the record. */
    record Stops(StopReason reason) implements Consequence {}
}
