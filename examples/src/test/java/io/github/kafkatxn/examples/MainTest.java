package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class MainTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @Test
    void helpIsPrinted() {
        assertThat(run("--help")).isZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("--bootstrap-servers", "Exit status");
    }

    /** Each scene checks its own results. */
    @Test
    void theTourShowsFourKipsOnOneScreenWithoutALog() {
        PrintStream original = System.err;
        PrintStream log = print(err);
        System.setErr(log);
        try {
            assertThat(run("kips")).as("%s%s", out, err).isZero();
            assertThat(System.err).as("the log after the tour").isSameAs(log);
        } finally {
            System.setErr(original);
        }

        String printed = out.toString(StandardCharsets.UTF_8);
        assertThat(printed)
                .containsSubsequence(
                        "KIP-1050",
                        "[A, B, C]",
                        "KIP-1319",
                        "v6",
                        "v5",
                        "KIP-1289",
                        "abort",
                        "commit",
                        "KIP-1228",
                        "v1",
                        "v2");
        assertThat(printed.lines())
                .hasSizeLessThan(30)
                .allSatisfy(line -> assertThat(line).hasSizeLessThanOrEqualTo(100));
        assertThat(err.toString(StandardCharsets.UTF_8)).isEmpty();
    }

    @Test
    void wrongArgumentsAreNamedWithStatusTwo() {
        assertThat(run("--brokers", "4")).isEqualTo(2);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("--brokers 4 must be a number from 1 to 3", "--help");
        assertThat(out.size()).isZero();
    }

    @Test
    void aMissingFileIsAWrongArgument() {
        assertThat(run("--input", "nowhere.csv")).isEqualTo(2);
        assertThat(err.toString(StandardCharsets.UTF_8))
                .contains("--input nowhere.csv cannot be read: the file does not exist");
    }

    private int run(String... args) {
        return Main.run(args, print(out), print(err));
    }

    private static PrintStream print(ByteArrayOutputStream bytes) {
        return new PrintStream(bytes, true, StandardCharsets.UTF_8);
    }
}
