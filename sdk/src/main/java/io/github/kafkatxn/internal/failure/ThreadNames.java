package io.github.kafkatxn.internal.failure;

/** Names threads in messages. */
public final class ThreadNames {
    private ThreadNames() {}

    /** {@return the name of a thread, or its id} A virtual thread has no name by default. */
    public static String of(Thread thread) {
        return thread.getName().isEmpty() ? "#" + thread.threadId() : thread.getName();
    }
}
