package io.github.kafkatxn.examples.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConsoleTest {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final PrintStream out = new PrintStream(bytes, true, UTF_8);

    @Test
    void aFileGetsTheProgressEveryFiveSeconds() {
        try (var console = new Console(out, Console.isTerminal(out))) {
            IntStream.rangeClosed(1, 7).forEach(second -> console.onSecond("sent " + second));
            console.line("FAULT");
            IntStream.rangeClosed(8, 14).forEach(second -> console.onSecond("sent " + second));
        }

        assertThat(screen()).containsExactly("sent 5", "FAULT", "sent 10", "");
        assertThat(printed()).doesNotContain("\r");
    }

    @Test
    void aTerminalShowsOneLineOfProgressBelowTheFaults() {
        try (var console = new Console(out, true)) {
            console.onSecond("sent 1000, committed 900");
            console.onSecond("sent 2000");
            assertThat(screen()).containsExactly("sent 2000");

            console.line("FAULT");
            assertThat(screen()).containsExactly("FAULT", "sent 2000");
        }
    }

    @Test
    void noProgressRemainsAfterTheEnd() {
        var console = new Console(out, true);
        console.onSecond("sent 1000, committed 900");

        console.close();
        console.onSecond("sent 2000, committed 1900");
        console.line("done");

        assertThat(screen()).containsExactly("done", "");
    }

    private String printed() {
        return bytes.toString(UTF_8).replace(System.lineSeparator(), "\n");
    }

    /** {@return the lines that a terminal would show, without their times} */
    private List<String> screen() {
        return Stream.of(printed().split("\n", -1))
                .map(line -> Stream.of(line.split("\r", -1)).reduce("", ConsoleTest::overwrite))
                .map(line -> line.replaceFirst("^ *\\d+ s  ", "").stripTrailing())
                .toList();
    }

    private static String overwrite(String before, String text) {
        return text + before.substring(Math.min(text.length(), before.length()));
    }
}
