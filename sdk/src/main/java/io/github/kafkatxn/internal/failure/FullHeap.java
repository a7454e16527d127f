package io.github.kafkatxn.internal.failure;

/** Keeps a thread of the library alive while the heap is full. */
public final class FullHeap {
    private FullHeap() {}

    /**
     * Runs the loop of a thread, and starts it again after an {@link OutOfMemoryError}. The loop cannot handle that
     * error reliably, because logging it needs memory too.
     */
    public static void survive(Runnable loop) {
        while (true) {
            try {
                loop.run();
                return;
            } catch (OutOfMemoryError _) {
                // If the heap is full, its garbage collections delay the next attempt.
            }
        }
    }
}
