package io.github.kafkatxn.processor.internal.core;

/** Two special answers to the question when something is due. */
public final class Times {
    /** Before all other times. */
    public static final long AT_ONCE = Long.MIN_VALUE;

    /** After all other times: only an event can end the wait. */
    public static final long NEVER = Long.MAX_VALUE;

    private Times() {}
}
