package io.github.kafkatxn.examples;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/** Runs an application that has its own loop, until Ctrl-C or SIGTERM. */
final class Launcher {
    interface Application {
        void run(String servers, String instance, BooleanSupplier running);
    }

    private Launcher() {}

    static void run(String[] args, Application application) {
        if (args.length != 2) {
            System.err.println("Arguments: BOOTSTRAP_SERVERS INSTANCE");
            System.exit(2);
        }
        var running = new AtomicBoolean(true);
        var closed = new CompletableFuture<Boolean>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            running.set(false);
            closed.join();
        }));
        try {
            application.run(args[0], args[1], running::get);
        } finally {
            closed.complete(true);
        }
    }
}
