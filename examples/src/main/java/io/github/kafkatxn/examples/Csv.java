package io.github.kafkatxn.examples;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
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

    private Csv() {}

    /**
     * The fields of a row.
     *
     * @param row one row
     * @return its fields, trimmed and without their quotes
     * @throws IllegalArgumentException if a quote is left open, or the text has several rows
     */
    public static List<String> fields(String row) {
        List<CSVRecord> rows = parse(row, FORMAT);
        if (rows.size() > 1) {
            throw new IllegalArgumentException("a line break is not quoted in the row " + row);
        }
        return rows.isEmpty() ? List.of("") : rows.get(0).toList();
    }

    /**
     * The rows of a text.
     *
     * @param text any number of rows
     * @param format for example {@link #FORMAT} with another separator
     * @return the rows
     * @throws IllegalArgumentException if a quote is left open
     */
    public static List<CSVRecord> parse(String text, CSVFormat format) {
        try (CSVParser parser = CSVParser.parse(text, format)) {
            return parser.getRecords();
        } catch (IOException | UncheckedIOException e) {
            throw new IllegalArgumentException("a quote is left open in the row " + text, e);
        }
    }
}
