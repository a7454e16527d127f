package io.github.kafkatxn.examples;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;

/** Comma-separated values. A quoted field can contain separators, line breaks and doubled quotes. */
public final class Csv {
    /** Also accepts what people type: spaces around a field, and text after its closing quote. */
    public static final CSVFormat FORMAT = CSVFormat.DEFAULT
            .builder()
            .setIgnoreSurroundingSpaces(true)
            .setTrim(true)
            .setTrailingData(true)
            .get();

    /** Commons CSV would trim these too, although a wide space that indents a Japanese cell is text. */
    private static final Pattern WIDE_SPACES = Pattern.compile("[\\p{javaWhitespace}&&\\P{ASCII}]++(?!\")");

    /** Stands around wide spaces during the parsing. Unicode reserves this code for such internal uses. */
    private static final String GUARD = "\uFFFF";

    /**
     * One row.
     *
     * @param text as it was written, with its line end
     * @param fields without their quotes
     */
    public record Row(String text, List<String> fields) {}

    private Csv() {}

    /**
     * The fields of a row.
     *
     * @param row one row
     * @return its fields, trimmed and without their quotes
     * @throws IllegalArgumentException if a quote is left open, or the text has several rows
     */
    public static List<String> fields(String row) {
        List<Row> rows = parse(row, FORMAT);
        if (rows.size() > 1) {
            throw new IllegalArgumentException("a line break is not quoted in the row " + row);
        }
        return rows.isEmpty() ? List.of("") : rows.getFirst().fields();
    }

    /**
     * The rows of a text.
     *
     * @param text any number of rows
     * @param format for example {@link #FORMAT} with another separator
     * @return the rows
     * @throws IllegalArgumentException if a quote is left open
     */
    public static List<Row> parse(String text, CSVFormat format) {
        String guarded = WIDE_SPACES.matcher(text).replaceAll(GUARD + "$0" + GUARD);
        List<CSVRecord> records;
        try (CSVParser parser = CSVParser.parse(guarded, format)) {
            records = parser.getRecords();
        } catch (IOException | UncheckedIOException e) {
            throw new IllegalArgumentException("a quote is left open in the row " + text, e);
        }
        List<Row> rows = new ArrayList<>();
        for (int i = 0; i < records.size(); i++) {
            int end = i + 1 < records.size() ? start(records.get(i + 1)) : guarded.length();
            rows.add(new Row(
                    withoutGuards(guarded.substring(start(records.get(i)), end)),
                    records.get(i).stream().map(Csv::withoutGuards).toList()));
        }
        return rows;
    }

    private static int start(CSVRecord record) {
        return Math.toIntExact(record.getCharacterPosition());
    }

    private static String withoutGuards(String text) {
        return text.replace(GUARD, "");
    }
}
