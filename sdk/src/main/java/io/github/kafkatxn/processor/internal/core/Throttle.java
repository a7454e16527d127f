package io.github.kafkatxn.processor.internal.core;

import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a transform may start: under the rate limit, and after another system has asked the processor to wait.
 * All lanes of a processor share one, so another thread can make an answer outdated at once.
 */
public interface Throttle {
    /** {@return when the next transform may start} It is {@link Times#AT_ONCE} while nothing holds transforms back. */
    long opensAt();

    /**
     * {@return whether transforms may begin without calling {@link #start}} That is so if there is no rate limit, and
     * no external system has asked the processor to wait. After such a wait, the answer can stay false until the next
     * call of {@code start}.
     */
    boolean isFree(long now);

    /** {@return until when another system has asked the whole processor to wait} */
    long heldUntil();

    /**
     * Starts a task if a transform may start now, and counts its records.
     *
     * @param next receives how many records the task may have, or {@link Integer#MAX_VALUE} without a rate limit;
     *     returns the task, or null if there is no work
     */
    @Nullable
    Task start(long now, IntFunction<@Nullable Task> next);

    /** This many records of a task have not reached the transform, so they no longer count against the rate limit. */
    void unused(Task task, int records);

    /** No transform starts before this time. */
    void holdUntil(long time);
}
