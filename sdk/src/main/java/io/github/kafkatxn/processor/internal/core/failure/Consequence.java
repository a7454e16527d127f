package io.github.kafkatxn.processor.internal.core.failure;

import io.github.kafkatxn.processor.StopReason;

/** The consequence of a failed attempt for its record. The worker's task has ended, except with {@link Leaves}. */
public sealed interface Consequence {
    /** The record gets another attempt, from this lane or from the next owner of its partition. */
    record Retries() implements Consequence {}

    /**
     * The record waits for an unavailable system. With {@code suspended}, it has used its attempts, but too many
     * records have failed in a row, so it waits until another record succeeds.
     */
    record Waits(Throwable cause, boolean suspended) implements Consequence {}

    /**
     * The record becomes a dead letter, or moves to a retry topic. The worker must create its dead letter or its record
     * for a retry topic, as the fate says, and report that with {@code gaveUp}.
     *
     * @param inARow its number in the current series of failed records of its topic that count against
     *     {@code maxDeadLettersInARow}. A success ends the series. The number is 0 if this record does not count
     *     against that limit, for example because it is known to be bad. For a record from the replay topic, it is the
     *     number of failed replays since the last successful one
     */
    record Leaves(Fate.Failed fate, long inARow) implements Consequence {}

    /**
     * The record stays unprocessed, and its failure does not count, because the lane is stopping. The application may
     * already have closed what the transform needs, so the record may be good.
     */
    record Unprocessed() implements Consequence {}

    /**
     * The processor must stop. No further transform starts. With a database, a later record would move the stored input
     * position past the failed record, which would then never be applied.
     */
    record Stops(StopReason reason) implements Consequence {}
}
