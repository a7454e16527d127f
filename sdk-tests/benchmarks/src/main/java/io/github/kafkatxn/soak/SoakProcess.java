package io.github.kafkatxn.soak;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The process of a {@link SoakInstance}. It ends with this JVM. */
final class SoakProcess {
    private final Process process;
    private final PrintStream input;
    private final Path log;
    private final CountDownLatch started = new CountDownLatch(1);

    /**
     * Starts an instance.
     *
     * @param reports receives each line that a program prints
     */
    SoakProcess(List<String> arguments, Path log, Consumer<String> reports) throws IOException {
        this.log = log;
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx768m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UnlockDiagnosticVMOptions",
                "-XX:-BytecodeVerificationRemote", // for a quicker start
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:-UsePerfData",
                "-Dbench.log=INFO",
                "-Dbench.log.kafka=" + System.getProperty("bench.log.kafka", "ERROR"),
                "-cp",
                System.getProperty("java.class.path"),
                SoakInstance.class.getName()));
        command.addAll(arguments);
        process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        // A frozen instance would not notice the end of its input.
        Runtime.getRuntime().addShutdownHook(new Thread(process.toHandle()::destroyForcibly));
        input = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
        Thread.ofPlatform().daemon().start(() -> readOutput(reports));
    }

    private void readOutput(Consumer<String> reports) {
        try (var lines = process.inputReader(StandardCharsets.UTF_8).lines()) {
            lines.forEach(line -> {
                if (line.equals(SoakInstance.STARTED)) {
                    started.countDown();
                } else {
                    reports.accept(line);
                }
            });
        }
    }

    void awaitStart() throws InterruptedException {
        while (!started.await(1, TimeUnit.SECONDS)) {
            requireAlive();
        }
    }

    void requireAlive() {
        if (!process.isAlive()) {
            throw new IllegalStateException("the programs have ended with " + process.exitValue() + "; see " + log);
        }
    }

    void announce(int orders) {
        input.println(orders);
    }

    void freeze(int seconds) throws IOException, InterruptedException {
        signal("-STOP");
        TimeUnit.SECONDS.sleep(seconds);
        signal("-CONT");
    }

    private void signal(String name) throws IOException, InterruptedException {
        if (new ProcessBuilder("sh", "-c", "kill " + name + " " + process.pid())
                        .start()
                        .waitFor()
                != 0) {
            throw new IllegalStateException("could not send " + name + " to the programs; see " + log);
        }
    }

    /** Leaves the pipes open, so that the last reports still arrive. */
    void kill() throws InterruptedException {
        process.toHandle().destroyForcibly();
        process.waitFor();
    }

    /** Lets the programs finish their transactions and leave their groups. They hear of no further order. */
    void beginStop() {
        input.close();
    }

    void awaitEnd() throws InterruptedException {
        process.waitFor();
    }
}
