package io.github.kafkatxn.examples.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;

/** Runs the whole demo with all its faults. */
@Timeout(900)
abstract class DemoFixture {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    @AfterEach
    void noInstanceRemains() {
        assertThat(ProcessHandle.current().children().filter(DemoFixture::isInstance))
                .isEmpty();
    }

    /** {@return the output of a successful run} */
    String run(String... args) {
        Arguments arguments = Arguments.parse(
                Stream.concat(Stream.of(args), Stream.of("--rate=100")).toArray(String[]::new));
        PrintStream print = new PrintStream(out, true, StandardCharsets.UTF_8);
        int status = new Demo(arguments, Rows.read(arguments.input(), arguments.encoding()), print, print).run();
        String printed = out.toString(StandardCharsets.UTF_8);
        assertThat(status).as(printed).isZero();

        // At most three instances write three letters each.
        assertThat(printed).containsPattern("replayed ([1-9]|1\\d) dead letters of the broken version");
        return printed;
    }

    /** Runs the demo on a cluster of this kind that the demo starts. */
    void assertExactlyOnceOn(String kafka, String... firstArguments) {
        String printed = run(Stream.concat(Stream.of(firstArguments), Stream.of("--kafka", kafka, "--seconds", "1"))
                .toArray(String[]::new));

        assertThat(lastLine(printed))
                .matches("exactly-once: input \\d+, committed \\d+, dead-lettered 103, lost 0, duplicated 0");
        assertThat(printed).contains("FAULT  killed instance 1", "FAULT  paused instance 2", "FAULT  killed broker");
        assertThat(printed).containsPattern("full speed: \\d+ records/s");
    }

    static String lastLine(String printed) {
        return printed.lines().reduce("", (before, line) -> line);
    }

    private static boolean isInstance(ProcessHandle process) {
        return process.isAlive() && process.info().commandLine().orElse("").contains(Instance.class.getName());
    }
}
