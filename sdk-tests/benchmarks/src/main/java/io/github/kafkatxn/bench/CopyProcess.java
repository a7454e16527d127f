package io.github.kafkatxn.bench;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/** An instance of a {@link Candidate}, in a JVM of its own. */
final class CopyProcess {
    private static final String USAGE = "usage ";

    /**
     * What the process has used since its start.
     *
     * @param peakMegabytes its largest resident memory; NaN on other systems than Linux
     * @param allocatedBytes by the threads that still run
     */
    record Usage(double cpuSeconds, double peakMegabytes, double allocatedBytes) {}

    private final Process process;

    /**
     * Starts the processor or, if the group is named {@code streams}, Kafka Streams. The output has the name of the
     * group.
     */
    CopyProcess(String bootstrapServers, String group, String input) throws IOException {
        this(
                group.equals("streams") ? Candidate.STREAMS : Candidate.PROCESSOR,
                List.of("-Xmx200m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"),
                bootstrapServers,
                group,
                input,
                group);
    }

    CopyProcess(
            Candidate candidate,
            List<String> options,
            String bootstrapServers,
            String group,
            String input,
            String output)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Dbench.log=OFF",
                "-cp",
                System.getProperty("java.class.path")));
        command.addAll(options);
        command.addAll(List.of(CopyProcess.class.getName(), candidate.name(), bootstrapServers, group, input, output));
        process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Copies until the standard input ends. Answers each byte of it with its usage. */
    public static void main(String[] args) throws Exception {
        Copy.Running running = Candidate.valueOf(args[0]).copy(Shape.SIMPLE).start(args[1], args[2], args[3], args[4]);
        while (System.in.read() >= 0) {
            ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
            System.out.println(USAGE + peakMegabytes() + " "
                    + LongStream.of(threads.getThreadAllocatedBytes(threads.getAllThreadIds()))
                            .sum());
        }
        running.close();
        System.exit(0);
    }

    private static double peakMegabytes() throws IOException {
        Path status = Path.of("/proc/self/status");
        return Files.exists(status)
                ? Files.readAllLines(status).stream()
                        .filter(line -> line.startsWith("VmHWM"))
                        .mapToDouble(line -> Double.parseDouble(line.replaceAll("\\D", "")) / 1024)
                        .sum()
                : Double.NaN;
    }

    Usage usage() throws IOException {
        double cpu = process.info().totalCpuDuration().orElseThrow().toMillis() / 1e3;
        process.getOutputStream().write(0);
        process.getOutputStream().flush();
        String[] words = process.inputReader()
                .lines()
                .filter(line -> line.startsWith(USAGE))
                .findFirst()
                .orElseThrow()
                .split(" ", -1);
        return new Usage(cpu, Double.parseDouble(words[1]), Double.parseDouble(words[2]));
    }

    boolean isAlive() {
        return process.isAlive();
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
