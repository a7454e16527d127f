package io.github.kafkatxn.bench;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.serialization.Serdes;

/** An instance of a {@link Copy} with default settings, in a JVM of its own. */
final class CopyProcess {
    private final Process process;

    /**
     * Starts the processor or, if the group is named {@code streams}, Kafka Streams. The output has the name of the
     * group.
     */
    CopyProcess(String bootstrapServers, String group, String input) throws IOException {
        process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx200m",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-Dbench.log=OFF",
                        "-cp",
                        System.getProperty("java.class.path"),
                        CopyProcess.class.getName(),
                        bootstrapServers,
                        group,
                        input)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Copies until the standard input ends. */
    public static void main(String[] args) throws Exception {
        Copy copy = args[1].equals("streams")
                ? StreamsCopy.withDefaults(Serdes.ByteArray())
                : ProcessorCopy.withDefaults(Serdes.ByteArray());
        Copy.Running running = copy.start(args[0], args[1], args[2], args[1]);
        System.in.transferTo(OutputStream.nullOutputStream());
        running.close();
        System.exit(0);
    }

    void stop() throws IOException, InterruptedException {
        process.getOutputStream().close();
        if (!process.waitFor(1, TimeUnit.MINUTES)) {
            kill();
        }
    }

    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }
}
