package io.github.kafkatxn.cluster.internal.net;

import io.github.kafkatxn.cluster.internal.metadata.Controller;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the controller on its own thread. */
public final class ControllerThread implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ControllerThread.class);
    private static final long LIMIT_MS = 10_000;

    private final Controller controller;
    private final ThreadPoolExecutor thread;

    /** {@link #close()} joins this thread, because the executor terminates a moment before its thread ends. */
    private volatile @Nullable Thread worker;

    /**
     * Starts the thread.
     *
     * @param controller the controller; only the new thread may use it from now on
     */
    public ControllerThread(Controller controller) {
        this.controller = controller;
        this.thread = new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
            Thread created = new Thread(task, "reference-cluster-controller");
            created.setDaemon(true);
            worker = created;
            return created;
        });
    }

    /**
     * Runs a function on the thread of the controller and waits for the result, at most 10 seconds.
     *
     * @param decide the function
     * @param <T> the type of the result
     * @return the result
     */
    public <T> T call(Function<Controller, T> decide) {
        if (thread.isShutdown()) {
            throw new IllegalStateException("the cluster is closed");
        }
        return BlockingCall.call(thread, "the controller", () -> decide.apply(controller));
    }

    <T> void submit(Function<Controller, T> decide, Consumer<T> then) {
        try {
            thread.execute(() -> {
                try {
                    then.accept(decide.apply(controller));
                } catch (RuntimeException e) {
                    LOG.error("Controller failed to handle a request of a node", e);
                }
            });
        } catch (RejectedExecutionException e) {
            LOG.debug("Controller is closed, so it ignores a request of a node", e);
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
        try {
            if (!thread.awaitTermination(LIMIT_MS, TimeUnit.MILLISECONDS)) {
                throw new IllegalStateException("the thread of the controller did not end within " + LIMIT_MS + " ms");
            }
            Thread last = worker;
            if (last != null) {
                last.join(LIMIT_MS);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
