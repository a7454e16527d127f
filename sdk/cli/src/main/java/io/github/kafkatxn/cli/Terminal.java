package io.github.kafkatxn.cli;

import java.io.BufferedWriter;
import java.io.Console;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetEncoder;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import tools.jackson.jr.ob.JSON;

/**
 * The only way to standard output and standard error. It escapes each character that a terminal would obey or cannot
 * show, so callers can pass the content of any record. For one thread.
 */
final class Terminal {
    private static final JSON WRITER = JSON.std.with(JSON.Feature.WRITE_NULL_PROPERTIES);
    private static final long PROGRESS_NANOS = 200_000_000;

    private final Writer out;
    private final PrintWriter err;
    private final CharsetEncoder encoder;
    private final boolean interactive;
    private final int width;

    private Set<String> secrets = Set.of();
    private boolean outputFailed;
    private int progressWidth;
    private long nextProgress = System.nanoTime();

    Terminal(OutputStream out, OutputStream err, Charset charset, boolean interactive) {
        this(out, err, charset, interactive, Integer.MAX_VALUE);
    }

    Terminal(OutputStream out, OutputStream err, Charset charset, boolean interactive, int width) {
        this.out = new BufferedWriter(new OutputStreamWriter(out, charset));
        this.err = new PrintWriter(new BufferedWriter(new OutputStreamWriter(err, charset)));
        this.encoder = charset.newEncoder();
        this.interactive = interactive;
        this.width = width;
    }

    /** {@code System.out} would hide a full disk or a closed pipe. */
    @SuppressWarnings("SystemConsoleNull") // Without a terminal, Java 25 has no console.
    static Terminal ofProcess() {
        Console console = System.console();
        boolean interactive = console != null && console.isTerminal();
        return new Terminal(
                new FileOutputStream(FileDescriptor.out),
                System.err,
                console == null ? Charset.defaultCharset() : console.charset(),
                interactive,
                interactive ? TerminalWidth.ofProcess() : Integer.MAX_VALUE);
    }

    /** {@return the characters that fit into a line} A file or a pipe has no limit. */
    int width() {
        return width;
    }

    Writer out() {
        return out;
    }

    void hideInErrors(Set<String> values) {
        secrets = values;
    }

    private List<Pattern> secretPatterns() {
        return secrets.stream()
                .sorted(Comparator.comparingInt(String::length).reversed())
                .map(value -> Pattern.compile("(?<!\\p{Alnum})" + Pattern.quote(value) + "(?!\\p{Alnum})"))
                .toList();
    }

    void line(String text) {
        write(printable(text));
    }

    /** Writes one line of ASCII, which arrives unchanged in every locale. */
    void json(Map<String, ?> fields) {
        write(escape(WRITER.asString(fields), character -> character >= ' ' && character <= '~'));
    }

    /** Writes a line to standard error. */
    void note(String text) {
        flush();
        toError(text);
    }

    void error(String message) {
        String text = message;
        for (Pattern secret : secretPatterns()) {
            text = secret.matcher(text).replaceAll("[hidden]");
        }
        try {
            flush();
        } catch (Failure e) {
            text += ". " + e.getMessage();
        }
        toError("error: " + text);
    }

    /** Shows how far a command is, if a person watches. The next output replaces it. */
    void progress(String unit, long count) {
        if (interactive && System.nanoTime() - nextProgress >= 0) {
            String text = String.format(Locale.ROOT, "%,d %s...", count, unit);
            clearProgress();
            err.append(text).flush();
            progressWidth = text.length();
            nextProgress = System.nanoTime() + PROGRESS_NANOS;
        }
    }

    String printable(String text) {
        return escape(text, character -> switch (Character.getType(character)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.SURROGATE,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR -> false;
            default -> character < 128 || (character != 0xfffd && encoder.canEncode(Character.toString(character)));
        });
    }

    void flush() {
        clearProgress();
        try {
            if (!outputFailed) {
                out.flush();
            }
        } catch (IOException e) {
            throw failed(e);
        }
    }

    private void write(String line) {
        clearProgress();
        try {
            out.append(line).append(System.lineSeparator());
        } catch (IOException e) {
            throw failed(e);
        }
        if (interactive) {
            flush();
        }
    }

    private Failure failed(IOException cause) {
        outputFailed = true;
        return new Failure(Exit.FAILED, "Could not write the output: " + cause.getMessage());
    }

    private void toError(String text) {
        err.println(printable(text));
        err.flush();
    }

    private void clearProgress() {
        if (progressWidth > 0) {
            err.append("\r").append(" ".repeat(progressWidth)).append("\r").flush();
            progressWidth = 0;
        }
    }

    /** The escapes are those of JSON. */
    private static String escape(String text, IntPredicate safe) {
        if (text.codePoints().allMatch(safe)) {
            return text;
        }
        StringBuilder escaped = new StringBuilder();
        text.codePoints().forEach(character -> {
            if (safe.test(character)) {
                escaped.appendCodePoint(character);
            } else if (character == '\n' || character == '\r' || character == '\t') {
                escaped.append('\\').append("nrt".charAt("\n\r\t".indexOf(character)));
            } else {
                for (char unit : Character.toChars(character)) {
                    escaped.append(String.format(Locale.ROOT, "\\u%04x", (int) unit));
                }
            }
        });
        return escaped.toString();
    }
}
