package io.github.kafkatxn.apache;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Main class of a broker's JVM. It formats the data directory at the first start and then runs {@code kafka.Kafka}.
 *
 * <p>The standard input is a pipe from the JVM that started this one (the parent). The operating system closes the pipe
 * when the parent ends, even if it was killed. This JVM then halts, so a killed test run leaves no broker behind.
 *
 * <p>This class may use only the JDK and the broker's jars, because the class path has no other libraries.
 */
final class BrokerMain {

    /** Exit status if the parent JVM has ended. */
    static final int ORPHANED = 97;

    private BrokerMain() {}

    /**
     * Arguments: the server properties; a file that exists if the data directory is formatted; the arguments of Kafka's
     * storage tool.
     */
    public static void main(String[] args) throws Exception {
        haltWithParent();
        Path formatted = Path.of(args[1]);
        if (!Files.exists(formatted)) {
            format(Arrays.copyOfRange(args, 2, args.length));
        }
        Class.forName("kafka.Kafka").getMethod("main", String[].class).invoke(null, (Object) new String[] {args[0]});
    }

    /** Runs the storage tool in this JVM, because another JVM would take more than a second. */
    private static void format(String[] args) throws ReflectiveOperationException {
        Object status = Class.forName("kafka.tools.StorageTool")
                .getMethod("execute", String[].class, PrintStream.class)
                .invoke(null, args, System.err);
        if (!Integer.valueOf(0).equals(status)) {
            throw new IllegalStateException(
                    "Kafka's storage tool returned status " + status + ": " + Arrays.toString(args));
        }
    }

    private static void haltWithParent() {
        Thread.ofPlatform().name("parent-watch").daemon().start(() -> {
            try {
                while (System.in.read() >= 0) {
                    // The parent never writes to the pipe.
                }
            } catch (IOException e) {
                System.err.println("cannot read the pipe from the parent JVM: " + e);
            }
            Runtime.getRuntime().halt(ORPHANED);
        });
    }
}
