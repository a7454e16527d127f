package io.github.kafkatxn.examples.demo;

import io.github.kafkatxn.examples.Csv;
import io.github.kafkatxn.examples.Csv.Row;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.csv.CSVFormat;

/** Chooses the separator of a CSV file, checks its columns, and converts its rows to comma-separated ones. */
final class CsvFile {
    private static final Pattern EMPTY_ROW = Pattern.compile("[\\s,;|\"]*");

    private final CSVFormat format;
    private final List<Row> withEmptyRows;
    private final List<Row> rows;

    /** The most frequent number of fields. */
    private final int width;

    /** The number of rows that the separator splits into that many fields. */
    private final long splitRows;

    private CsvFile(String text, char separator) {
        this.format = Csv.FORMAT.builder().setDelimiter(separator).get();
        // A wrong separator can leave a quote open. The empty lines count for the line numbers in messages.
        CSVFormat lenient =
                format.builder().setLenientEof(true).setIgnoreEmptyLines(false).get();
        this.withEmptyRows = Csv.parse(text, lenient);
        this.rows = withEmptyRows.stream()
                .filter(row -> !EMPTY_ROW.matcher(row.text()).matches())
                .toList();
        var usual = rows.stream()
                .collect(Collectors.groupingBy(row -> row.fields().size(), Collectors.counting()))
                .entrySet()
                .stream()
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
                        .thenComparingInt(file -> -file.names().size()))
                .toList();
        CsvFile best = readings.getFirst();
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
        return rows.isEmpty() ? List.of() : rows.getFirst().fields();
    }

    private void checkQuotes() {
        for (Row row : rows) {
            if (leavesQuoteOpen(row.text())) {
                throw new IllegalArgumentException(
                        line(row) + " leaves a quote open. Close it, and double each quote inside the field");
            }
        }
    }

    /** An open quote would swallow the following rows. So a field of several lines may have no text after its quote. */
    private boolean leavesQuoteOpen(String row) {
        try {
            return Csv.parse(row, format.builder().setTrim(false).get()).stream()
                    .flatMap(untrimmed -> untrimmed.fields().stream())
                    .filter(field -> field.contains("\n"))
                    .map(field -> Pattern.quote('"' + field.stripTrailing().replace("\"", "\"\"")))
                    .anyMatch(field -> !Pattern.compile(field + "\\p{javaWhitespace}*\"")
                            .matcher(row)
                            .find());
        } catch (IllegalArgumentException openAtTheEnd) {
            return true;
        }
    }

    private Rows toRows() {
        if (rows.size() < 2) {
            return new Rows(List.of(), List.of());
        }
        if (names().size() != width) {
            throw new IllegalArgumentException(line(rows.getFirst()) + " does not name the " + width
                    + " columns that most lines have. Delete any line above the column names,"
                    + " and quote each field that contains the separator");
        }
        int used = usedColumns();
        List<String> columns = names().subList(0, used);
        checkNames(columns);
        List<String> lines = rows.stream()
                .skip(1)
                .map(Row::fields)
                .map(fields -> fields.size() == width ? fields.subList(0, used) : fields)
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
                                .map(Row::fields)
                                .anyMatch(fields -> column < fields.size()
                                        && !fields.get(column).isEmpty()))
                        .max()
                        .orElse(0)
                + 1;
    }

    private void checkNames(List<String> columns) {
        Set<String> seen = new HashSet<>();
        for (String column : columns) {
            if (column.isEmpty()) {
                throw new IllegalArgumentException("column " + (seen.size() + 1) + " has no name in "
                        + line(rows.getFirst()) + ". Name it, or delete any line above the column names");
            }
            if (!seen.add(column)) {
                throw new IllegalArgumentException(
                        "two columns have the name " + column + " in " + line(rows.getFirst()) + ". Rename one");
            }
        }
    }

    private String line(Row row) {
        long before = withEmptyRows.subList(0, withEmptyRows.indexOf(row)).stream()
                .mapToLong(earlier -> earlier.text().lines().count())
                .sum();
        return "line " + (before + 1);
    }
}
