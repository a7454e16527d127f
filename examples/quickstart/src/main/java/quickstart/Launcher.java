package quickstart;

import io.github.kafkatxn.result.TxnException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.KafkaException;

/** Reads the command line, and runs an application until Ctrl-C or SIGTERM. */
final class Launcher {
    interface Application {
        /** Processes records while {@code running} is true. A loop or a producer keeps its name after a restart. */
        void run(String servers, String instance, BooleanSupplier running) throws InterruptedException;
    }

    private Launcher() {}

    static void run(String[] args, Application application) throws InterruptedException {
        if (args.length == 0) {
            Trial.run(application); // Delete this block together with Trial.java.
            return;
        }
        if (!String.join(" ", args).matches("\\S+:\\d+( \\S+)?")) {
            System.err.println(
                    "Arguments: HOST:PORT [INSTANCE]. Except for ProcessorApp, each instance needs its own name.");
            System.exit(2);
        }
        var running = new AtomicBoolean(true);
        var closed = new CompletableFuture<Void>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            running.set(false);
            closed.join(); // Without a clean close, the group would wait for this member's session to expire.
        }));
        try {
            application.run(args[0], args.length == 2 ? args[1] : "0", running::get);
            return;
        } catch (TxnException | KafkaException e) {
            System.err.println(e.getMessage() + (e.getCause() == null ? "" : " Cause: " + e.getCause()));
        } finally {
            closed.complete(null);
        }
        System.exit(1);
    }
}
