package io.github.kafkatxn.cli;

import io.github.kafkatxn.deadletter.DeadLettersException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Lets Ctrl-C or SIGTERM end a change between two transactions, so that the tool can say how far it has come. A crash
 * loses and doubles nothing either, but its open transaction blocks the readers of the target until it times out.
 */
final class StopSignal implements AutoCloseable {
    private static final long WAIT_SECONDS = 10;

    private final Thread worker = Thread.currentThread();
    private final Thread hook = new Thread(this::stop, "kafka-txn-stop");
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile boolean received;

    StopSignal() {
        Runtime.getRuntime().addShutdownHook(hook);
    }

    /** Call it from a filter, which never runs during a transaction. The library adds its counts to the exception. */
    void check() {
        if (received) {
            throw new DeadLettersException(
                    DeadLettersException.Kind.UNAVAILABLE,
                    "Stopped by a signal. Repeat the command to continue",
                    null,
                    0,
                    0);
        }
    }

    private void stop() {
        received = true;
        System.err.println("Stopping after the current transaction...");
        try {
            if (!closed.await(WAIT_SECONDS, TimeUnit.SECONDS)) {
                worker.interrupt();
                closed.await(WAIT_SECONDS, TimeUnit.SECONDS);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        closed.countDown();
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException _) {
            // The hook is running, and the latch has released it.
        }
    }
}
