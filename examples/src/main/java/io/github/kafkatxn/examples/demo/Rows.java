package io.github.kafkatxn.examples.demo;

import com.glaforge.i18n.io.SmartEncodingInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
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
 */
public record Rows(List<String> columns, List<String> lines) {
    private static final String BUNDLED = "/io/github/kafkatxn/examples/wildlife-strikes.csv";
    private static final Charset WINDOWS_1252 = Charset.forName("windows-1252");

    /** Copies the lists. */
    public Rows {
        columns = List.copyOf(columns);
        lines = List.copyOf(lines);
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
        Rows rows;
        try (InputStream file = input.isPresent()
                ? Files.newInputStream(input.get())
                : Objects.requireNonNull(Rows.class.getResourceAsStream(BUNDLED), BUNDLED)) {
            rows = parse(name, decode(file.readAllBytes()).lines().toList());
        } catch (IOException | IllegalArgumentException e) {
            throw unreadable(name, e);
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

    /** Reads UTF-8, UTF-16 after its byte order mark, or Windows-1252, in which Excel saves CSV files by default. */
    private static String decode(byte[] bytes) throws IOException {
        // The library examines its buffer except for the last six bytes.
        var in = new SmartEncodingInputStream(new ByteArrayInputStream(bytes), bytes.length + 6, WINDOWS_1252, false);
        // A new decoder rejects wrong bytes. The library's reader would replace them silently.
        String text = in.getEncoding()
                .newDecoder()
                .decode(ByteBuffer.wrap(in.readAllBytes()))
                .toString();
        // UTF-16 without a byte order mark has a zero in its first two bytes.
        if (text.lastIndexOf('\0', 1) >= 0 || (in.getEncoding().equals(WINDOWS_1252) && isBinaryOrDamaged(bytes))) {
            throw new CharacterCodingException();
        }
        return text;
    }

    /** In Windows-1252, almost no letter above ASCII is valid UTF-8. If most are valid, the file is damaged UTF-8. */
    private static boolean isBinaryOrDamaged(byte[] bytes) {
        String utf8 = new String(bytes, StandardCharsets.UTF_8);
        long invalid = utf8.chars().filter(c -> c == '\uFFFD').count();
        return utf8.contains("\0")
                || 2 * invalid <= utf8.chars().filter(c -> c > 127).count();
    }

    private static IllegalArgumentException unreadable(String name, Exception cause) {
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
