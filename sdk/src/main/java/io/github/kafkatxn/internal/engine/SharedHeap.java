package io.github.kafkatxn.internal.engine;

import java.util.concurrent.atomic.AtomicInteger;

/** Divides the heap among the lanes and the loops that run in this JVM. Thread-safe. */
public final class SharedHeap {
    private static final long HEAP = Runtime.getRuntime().maxMemory();
    private static final AtomicInteger RUNNING = new AtomicInteger();

    private SharedHeap() {}

    public static void join() {
        RUNNING.incrementAndGet();
    }

    public static void leave() {
        RUNNING.decrementAndGet();
    }

    /** {@return the bytes for one of them, if at least this many will run} */
    public static long part(int fewest) {
        return HEAP / Math.max(fewest, RUNNING.get());
    }
}
