package io.github.kafkatxn.bench;

import org.jspecify.annotations.Nullable;

/** A thread that repeats a step until it is closed. */
final class BackgroundLoop implements AutoCloseable {
    private final Step step;
    private final Thread thread;
    private volatile boolean closed;
    private volatile @Nullable Exception failure;

    private BackgroundLoop(String name, Step step) {
        this.step = step;
        this.thread = new Thread(this::run, name);
    }

    /** The code that the thread repeats. */
    interface Step {
        void run() throws Exception;
    }

    static BackgroundLoop start(String name, Step step) {
        BackgroundLoop loop = new BackgroundLoop(name, step);
        loop.thread.start();
        return loop;
    }

    private void run() {
        try {
            while (!closed) {
                step.run();
            }
        } catch (Exception e) {
            failure = e;
        }
    }

    /** Waits until the current step has ended. */
    @Override
    public void close() {
        closed = true;
        try {
            thread.join();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        Exception thrown = failure;
        if (thrown != null) {
            throw new IllegalStateException(thread.getName() + " has failed", thrown);
        }
    }
}
