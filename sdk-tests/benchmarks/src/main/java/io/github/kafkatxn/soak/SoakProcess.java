package io.github.kafkatxn.soak;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/** The process of a {@link SoakInstance}. */
final class SoakProcess {
    private final Process process;
    private final List<Integer> memoryKiB = new CopyOnWriteArrayList<>();
    private final List<String> stops;

    /**
     * Starts an instance.
     *
     * @param program has the main method
     * @param arguments of the instance
     * @param log receives its log
     * @param stops receives the reason if the instance stops without a request
     */
    SoakProcess(Class<?> program, List<String> arguments, Path log, List<String> stops) throws IOException {
        this.stops = stops;
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-Dbench.log=INFO",
                "-Dbench.log.kafka=WARN",
                "-cp",
                System.getProperty("java.class.path"),
                program.getName()));
        command.addAll(arguments);
        process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
                .start();
        Thread reader = new Thread(this::readOutput, "output of " + log.getFileName());
        reader.setDaemon(true);
        reader.start();
    }

    private void readOutput() {
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (line.startsWith(SoakInstance.MEMORY)) {
                    memoryKiB.add(Integer.parseInt(line.substring(SoakInstance.MEMORY.length())));
                } else {
                    stops.add(line);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** {@return the used heap after each garbage collection that the instance requested} */
    List<Integer> memoryKiB() {
        return memoryKiB;
    }

    void pause() throws Exception {
        signal("-STOP");
    }

    void resume() throws Exception {
        signal("-CONT");
    }

    private void signal(String name) throws Exception {
        new ProcessBuilder("kill", name, Long.toString(process.pid())).start().waitFor();
    }

    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    /** Lets the instance finish its records; kills it after a minute. */
    void stop() throws Exception {
        process.getOutputStream().close();
        if (!process.waitFor(1, TimeUnit.MINUTES)) {
            stops.add("an instance did not stop within a minute");
            kill();
        }
    }
}
