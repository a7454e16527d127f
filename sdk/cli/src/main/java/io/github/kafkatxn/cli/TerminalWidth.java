package io.github.kafkatxn.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.concurrent.TimeUnit;

/** Finds the width of the terminal, for which Java has no API. */
final class TerminalWidth {
    /** The width of a new console on Windows, which has no {@code stty}. */
    private static final int DEFAULT = 120;

    private static final String NUMBER = "[1-9]\\d{0,4}";

    private TerminalWidth() {}

    /** Call it only if standard input is the terminal. */
    static int ofProcess() {
        String columns = System.getenv("COLUMNS");
        if (columns == null || !columns.matches(NUMBER)) {
            columns = askStty();
        }
        return columns.matches(NUMBER) ? Integer.parseInt(columns) : DEFAULT;
    }

    /** {@return the columns, or an empty text} */
    private static String askStty() {
        try {
            Process stty = new ProcessBuilder("stty", "size")
                    .redirectInput(Redirect.INHERIT)
                    .redirectError(Redirect.DISCARD)
                    .start();
            try {
                return stty.waitFor(2, TimeUnit.SECONDS)
                        ? new String(stty.getInputStream().readAllBytes(), US_ASCII)
                                .strip()
                                .replaceFirst("^\\d+ ", "")
                        : "";
            } finally {
                stty.destroy();
            }
        } catch (IOException _) {
            return "";
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return "";
        }
    }
}
