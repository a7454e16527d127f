package io.github.kafkatxn.cluster;

import java.util.List;

/** Runs all steps of a shutdown, even if some of them fail. */
final class Shutdown {
    private Shutdown() {}

    /** Throws the first exception after the last step. The other exceptions are suppressed in it. */
    static void runAll(List<Runnable> steps) {
        // The steps wait for other threads. An interrupt of the test must not leave these threads running.
        boolean interrupted = Thread.interrupted();
        RuntimeException failure = null;
        for (Runnable step : steps) {
            try {
                step.run();
            } catch (RuntimeException e) {
                if (failure == null) {
                    failure = e;
                } else {
                    failure.addSuppressed(e);
                }
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        if (failure != null) {
            throw failure;
        }
    }
}
