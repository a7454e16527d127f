package io.github.kafkatxn.examples.demo;

import io.github.kafkatxn.examples.Csv;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVRecord;

/** Chooses the separator of a CSV file, checks its columns, and converts its rows to comma-separated ones. */
final class CsvFile {
    private final String text;
    private final CSVFormat format;
    private final List<CSVRecord> withEmptyRows;
    private final List<CSVRecord> rows;

    /** The most frequent number of fields. */
    private final int width;

    /** The number of rows that the separator splits into that many fields. */
    private final long splitRows;

    private CsvFile(String text, char separator) {
        this.text = text;
        this.format = Csv.FORMAT.builder().setDelimiter(separator).get();
        // A wrong separator can leave a quote open. With the empty lines, each row has its true position in the text.
        CSVFormat lenient =
                format.builder().setLenientEof(true).setIgnoreEmptyLines(false).get();
        this.withEmptyRows = Csv.parse(text, lenient);
        this.rows = withEmptyRows.stream()
                .filter(row -> !row.stream().allMatch(String::isBlank))
                .toList();
        var usual =
                rows.stream().collect(Collectors.groupingBy(CSVRecord::size, Collectors.counting())).entrySet().stream()
                        .max(Map.Entry.<Integer, Long>comparingByValue().thenComparing(Map.Entry.comparingByKey()))
                        .orElse(Map.entry(0, 0L));
        this.width = usual.getKey();
        this.splitRows = width > 1 ? usual.getValue() : 0;
    }

    /**
     * Skips empty rows. Keeps a row with a wrong number of fields, which the demo turns into a dead letter.
     *
     * @throws IllegalArgumentException if the separator or the columns are unclear, or a quote is left open
     */
    static Rows parse(List<String> lines) {
        String text = String.join("\n", lines);
        List<CsvFile> readings = Stream.of(',', ';', '\t', '|')
                .map(separator -> new CsvFile(text, separator))
                .sorted(Comparator.<CsvFile>comparingLong(file -> -file.splitRows)
                        .thenComparing(file -> -file.names().size()))
                .toList();
        CsvFile best = readings.get(0);
        CsvFile second = readings.get(1);
        if (best.splitRows > 0 && best.splitRows == second.splitRows) {
            throw new IllegalArgumentException(
                    "both '" + best.format.getDelimiterString() + "' and '" + second.format.getDelimiterString()
                            + "' could separate the fields. Quote each field that contains one");
        }
        best.checkQuotes();
        return best.toRows();
    }

    private List<String> names() {
        return rows.isEmpty() ? List.of() : rows.get(0).toList();
    }

    /** An open quote would swallow the following rows. So a row of several lines may have no text after a quote. */
    private void checkQuotes() {
        CSVFormat strict = format.builder().setTrailingData(false).get();
        for (int i = 0; i < withEmptyRows.size(); i++) {
            CSVRecord row = withEmptyRows.get(i);
            int end = i + 1 < withEmptyRows.size() ? start(withEmptyRows.get(i + 1)) : text.length();
            String source = text.substring(start(row), end);
            try {
                Csv.parse(source, source.lines().count() > 1 ? strict : format);
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        line(row) + " leaves a quote open. Close it, and double each quote inside the field", e);
            }
        }
    }

    private Rows toRows() {
        if (rows.size() < 2) {
            return new Rows(List.of(), List.of());
        }
        if (names().size() != width) {
            throw new IllegalArgumentException(line(rows.get(0)) + " does not name the " + width
                    + " columns that most lines have. Delete any line above the column names,"
                    + " and quote each field that contains the separator");
        }
        int used = usedColumns();
        List<String> columns = names().subList(0, used);
        checkNames(columns);
        List<String> lines = rows.stream()
                .skip(1)
                .map(row -> row.size() == width ? row.toList().subList(0, used) : row.toList())
                // The transform does not split the rows of a single column.
                .map(fields -> used == 1
                        ? String.join(format.getDelimiterString(), fields)
                        : CSVFormat.DEFAULT.format(fields.toArray()))
                .toList();
        return new Rows(columns, lines);
    }

    /** Spreadsheets add separators for cells that were once used. */
    private int usedColumns() {
        return IntStream.range(0, width)
                        .filter(column -> rows.stream()
                                .anyMatch(row ->
                                        row.isSet(column) && !row.get(column).isEmpty()))
                        .max()
                        .orElse(0)
                + 1;
    }

    private void checkNames(List<String> columns) {
        Set<String> seen = new HashSet<>();
        for (String column : columns) {
            if (column.isEmpty()) {
                throw new IllegalArgumentException("column " + (seen.size() + 1) + " has no name in "
                        + line(rows.get(0)) + ". Name it, or delete any line above the column names");
            }
            if (!seen.add(column)) {
                throw new IllegalArgumentException(
                        "two columns have the name " + column + " in " + line(rows.get(0)) + ". Rename one");
            }
        }
    }

    private String line(CSVRecord row) {
        return "line " + (text.substring(0, start(row)).lines().count() + 1);
    }

    private static int start(CSVRecord row) {
        return Math.toIntExact(row.getCharacterPosition());
    }
}
