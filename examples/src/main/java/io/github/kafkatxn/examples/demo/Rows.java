package io.github.kafkatxn.examples.demo;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The input of the demo.
 *
 * @param columns the names of the fields of a row
 * @param lines the rows
 * @param notes one sentence for each row that does not look like data
 */
public record Rows(List<String> columns, List<String> lines, List<String> notes) {
    private static final String BUNDLED = "/io/github/kafkatxn/examples/wildlife-strikes.csv";

    /** Copies the lists. */
    public Rows {
        columns = List.copyOf(columns);
        lines = List.copyOf(lines);
        notes = List.copyOf(notes);
    }

    /**
     * Creates rows without notes.
     *
     * @param columns the names of the fields of a row
     * @param lines the rows
     */
    public Rows(List<String> columns, List<String> lines) {
        this(columns, lines, List.of());
    }

    /**
     * Reads a file, or the rows that belong to this example. Skips blank lines.
     *
     * @param input a CSV or text file
     * @return at least one row
     * @throws IllegalArgumentException if the file cannot be read, is unclear, or has no rows
     */
    public static Rows read(Optional<Path> input) {
        String name = input.map(Path::toString).orElse(BUNDLED);
        try (InputStream file = input.isPresent()
                ? Files.newInputStream(input.get())
                : Objects.requireNonNull(Rows.class.getResourceAsStream(BUNDLED), BUNDLED)) {
            List<String> text = decode(file.readAllBytes()).lines().toList();
            Rows rows = name.toLowerCase(Locale.ROOT).endsWith(".csv")
                    ? CsvFile.parse(name, text)
                    : new Rows(
                            List.of("text"),
                            text.stream().filter(Predicate.not(String::isBlank)).toList());
            if (rows.lines().isEmpty()) {
                throw new IllegalArgumentException("--input " + name + " has no rows");
            }
            return rows;
        } catch (IOException e) {
            throw unreadable(name, e);
        }
    }

    /** Reads UTF-16 after its byte order mark, UTF-8, or Windows-1252, in which Excel saves CSV files by default. */
    private static String decode(byte[] bytes) throws CharacterCodingException {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        Charset charset = StandardCharsets.UTF_8;
        if (bytes.length > 1 && (buffer.getChar(0) == 0xFEFF || buffer.getChar(0) == 0xFFFE)) {
            charset = StandardCharsets.UTF_16;
        } else if (isWindowsText(bytes)) {
            charset = Charset.forName("windows-1252");
        }
        // A new decoder rejects wrong bytes. The constructor of String would replace them silently.
        String text = charset.newDecoder().decode(buffer).toString();
        if (text.lastIndexOf('\0', 1) >= 0) {
            throw new CharacterCodingException(); // UTF-16 without a byte order mark
        }
        return text.startsWith("\uFEFF") ? text.substring(1) : text;
    }

    /**
     * In Windows-1252, almost no letter above ASCII is valid UTF-8. So a file in which most of them are valid is
     * damaged UTF-8. A file with a zero byte is not text.
     */
    private static boolean isWindowsText(byte[] bytes) {
        String utf8 = new String(bytes, StandardCharsets.UTF_8);
        if (utf8.startsWith("\uFEFF")
                || utf8.contains("\0")
                || Arrays.equals(utf8.getBytes(StandardCharsets.UTF_8), bytes)) {
            return false;
        }
        long invalid = utf8.chars().filter(c -> c == '\uFFFD').count();
        return 2 * invalid > utf8.chars().filter(c -> c > 127).count();
    }

    private static IllegalArgumentException unreadable(String name, IOException cause) {
        String reason = String.valueOf(cause.getMessage());
        if (cause instanceof NoSuchFileException) {
            reason = "the file does not exist";
        } else if (Files.isDirectory(Path.of(name))) {
            reason = "it is a directory";
        } else if (cause instanceof CharacterCodingException) {
            reason = "it is not text in UTF-8 or Windows-1252. Save it as CSV with UTF-8";
        }
        return new IllegalArgumentException("--input " + name + " cannot be read: " + reason, cause);
    }
}
