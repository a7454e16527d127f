package io.github.kafkatxn.examples.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.commons.io.ByteOrderMark;
import org.apache.commons.io.Charsets;
import org.apache.commons.io.input.BOMInputStream;

/**
 * The input of the demo.
 *
 * @param columns the names of the fields of a row
 * @param lines the rows
 */
public record Rows(List<String> columns, List<String> lines) {
    private static final String BUNDLED = "/io/github/kafkatxn/examples/wildlife-strikes.csv";

    /** Copies the lists. */
    public Rows {
        columns = List.copyOf(columns);
        lines = List.copyOf(lines);
    }

    /** Like {@link #read(Optional, Charset)}, for UTF-8. */
    static Rows read(Optional<Path> input) {
        return read(input, UTF_8);
    }

    /**
     * Reads a file, or the rows that belong to this example. Skips blank lines.
     *
     * @param input a CSV or text file
     * @param encoding applies unless the file begins with a byte order mark
     * @return at least one row
     * @throws IllegalArgumentException if the file cannot be read, is unclear, or has no rows
     */
    public static Rows read(Optional<Path> input, Charset encoding) {
        String name = input.map(Path::toString).orElse(BUNDLED);
        Rows rows;
        try (InputStream file = input.isPresent()
                ? Files.newInputStream(input.get())
                : Objects.requireNonNull(Rows.class.getResourceAsStream(BUNDLED), BUNDLED)) {
            rows = parse(name, decode(file, encoding).lines().toList());
        } catch (IOException | IllegalArgumentException e) {
            throw unreadable(name, encoding, e);
        }
        if (rows.lines().isEmpty()) {
            throw new IllegalArgumentException("--input " + name + " has no rows");
        }
        return rows;
    }

    private static Rows parse(String name, List<String> lines) {
        return name.toLowerCase(Locale.ROOT).endsWith(".csv")
                ? CsvFile.parse(lines)
                : new Rows(
                        List.of("text"),
                        lines.stream().filter(Predicate.not(String::isBlank)).toList());
    }

    /** The bytes of a file do not show its code page, so a guess would garble letters. */
    @SuppressWarnings("PreferCharsetOverload") // The mark gives only a name.
    private static String decode(InputStream file, Charset encoding) throws IOException {
        try (var in = BOMInputStream.builder()
                .setInputStream(file)
                .setByteOrderMarks(ByteOrderMark.UTF_8, ByteOrderMark.UTF_16LE, ByteOrderMark.UTF_16BE)
                .get()) {
            String text = Charsets.toCharset(in.getBOMCharsetName(), encoding)
                    .newDecoder()
                    .decode(ByteBuffer.wrap(in.readAllBytes()))
                    .toString();
            // UTF-16 without a mark can be valid UTF-8.
            if (text.contains("\0")) {
                throw new IOException(
                        "it has a NUL character. Remove that character, or, if the file is UTF-16 without a"
                                + " byte order mark, add --encoding UTF-16LE");
            }
            return text;
        }
    }

    private static IllegalArgumentException unreadable(String name, Charset encoding, Exception cause) {
        String reason = String.valueOf(cause.getMessage());
        if (cause instanceof NoSuchFileException) {
            reason = "the file does not exist";
        } else if (Files.isDirectory(Path.of(name))) {
            reason = "it is a directory";
        } else if (cause instanceof CharacterCodingException) {
            reason = "it is not text in " + encoding + ". Save it as UTF-8, or name its encoding, as in --encoding"
                    + " windows-1252";
        }
        return new IllegalArgumentException("--input " + name + " cannot be read: " + reason, cause);
    }
}
