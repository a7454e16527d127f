package io.github.kafkatxn.examples.demo;

import io.github.kafkatxn.examples.Csv;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Finds the separator and the columns of a CSV file, and converts its rows to comma-separated ones. */
final class CsvFile {
    private static final List<Character> SEPARATORS = List.of(',', ';', '\t', '|');

    private static final int MOST_NOTES = 10;

    /** Excel's way to name the separator. */
    private static final Pattern DECLARATION = Pattern.compile("sep=(.)", Pattern.CASE_INSENSITIVE);

    private static final Pattern EMPTY_ROW = Pattern.compile("[\\s,;|\"]*");

    /** The rest of a quoted field, with its closing quote. */
    private static final Pattern END_OF_FIELD = Pattern.compile("(?:[^\"]++|\"\")*+\" *+");

    /** One row. It covers several lines if a quoted field has a line break; {@code number} is the first one. */
    private record Line(int number, String text) {}

    /** With this separator, the most frequent number of fields is {@code width}, and {@code lines} lines have it. */
    private record Shape(char separator, int width, long lines) {}

    private final String name;
    private final List<String> text;

    private CsvFile(String name, List<String> text) {
        this.name = name;
        this.text = new ArrayList<>(text);
    }

    /**
     * Skips empty rows. Keeps a row with a wrong number of fields, which the demo turns into a dead letter.
     *
     * @throws IllegalArgumentException if the separator or the columns are unclear, or a quote is left open
     */
    static Rows parse(String name, List<String> text) {
        return new CsvFile(name, text).rows();
    }

    private Rows rows() {
        List<Character> separators = takeSeparators();
        if (lines(separators.get(0)).size() < 2) {
            return new Rows(List.of(), List.of());
        }
        Shape shape = bestShape(separators);
        List<Line> lines = lines(shape.separator());
        List<List<String>> table =
                lines.stream().map(line -> fields(line, shape.separator())).toList();
        if (table.get(0).size() != shape.width()) {
            throw unclear("line " + lines.get(0).number() + " does not name the " + shape.width()
                    + " columns that most lines have. Delete any title above the column names,"
                    + " and quote each field that contains the separator");
        }
        table = withoutEmptyLastColumns(table);
        List<String> columns = table.get(0);
        checkNames(columns, lines.get(0).number());
        // The transform does not split the rows of a single column.
        Function<List<String>, String> join = fields ->
                columns.size() == 1 ? String.join(String.valueOf(shape.separator()), fields) : Csv.row(fields);
        return new Rows(columns, table.stream().skip(1).map(join).toList(), notes(lines, table));
    }

    /** The rows stay in the input, because the guess can be wrong. */
    private List<String> notes(List<Line> lines, List<List<String>> table) {
        OddRows odd = new OddRows(table.subList(1, table.size()));
        List<String> notes = new ArrayList<>();
        for (int row = 1; row < table.size() && notes.size() < MOST_NOTES; row++) {
            int number = lines.get(row).number();
            odd.kind(row - 1)
                    .ifPresent(kind -> notes.add("line " + number + " of " + name + " looks like a row of " + kind
                            + ". The demo sends it like any other row; delete it if it is not data"));
        }
        return notes;
    }

    /** Returns the possible separators. Empties the first line if it names one. */
    private List<Character> takeSeparators() {
        Line first = lines(',').stream().findFirst().orElse(new Line(0, ""));
        Matcher declared = DECLARATION.matcher(first.text());
        if (!declared.matches()) {
            return SEPARATORS;
        }
        text.set(first.number() - 1, "");
        return List.of(declared.group(1).charAt(0));
    }

    /** The separator decides where a quoted field can begin, and so where a row ends. */
    private List<Line> lines(char separator) {
        List<Line> lines = new ArrayList<>();
        int first = 0;
        while (first < text.size()) {
            int last = lastLine(first, separator);
            String row = String.join("\n", text.subList(first, last + 1));
            if (!EMPTY_ROW.matcher(row).matches()) {
                lines.add(new Line(first + 1, row));
            }
            first = last + 1;
        }
        return lines;
    }

    /**
     * Finds the last line of a row. If a quoted field does not end before a separator or a line end, its quote is a
     * mistake. The row then keeps only its first line, and does not swallow the following rows.
     */
    private int lastLine(int first, char separator) {
        boolean open = leavesQuoteOpen(text.get(first), separator);
        for (int last = first + 1; open && last < text.size(); last++) {
            String line = text.get(last);
            Matcher end = END_OF_FIELD.matcher(line);
            if (end.lookingAt()) {
                if (end.end() < line.length() && line.charAt(end.end()) != separator) {
                    return first;
                }
                if (!leavesQuoteOpen(line.substring(end.end()), separator)) {
                    return last;
                }
            }
        }
        return first;
    }

    private static boolean leavesQuoteOpen(String line, char separator) {
        return line.contains("\"") && width(line, separator) == 0;
    }

    private Shape bestShape(List<Character> separators) {
        List<Shape> shapes = separators.stream()
                .map(this::shape)
                .filter(shape -> shape.width() > 1)
                .sorted(Comparator.comparingLong(Shape::lines).reversed())
                .toList();
        if (shapes.size() > 1 && shapes.get(0).lines() == shapes.get(1).lines()) {
            char second = shapes.get(1).separator();
            throw unclear("both '" + shapes.get(0).separator() + "' and '" + second
                    + "' could separate the fields. To choose one, add a first line such as sep=" + second);
        }
        if (!shapes.isEmpty()) {
            return shapes.get(0);
        }
        char separator = separators.stream()
                .max(Comparator.comparingInt(
                        candidate -> width(lines(candidate).get(0).text(), candidate)))
                .orElseThrow();
        return new Shape(separator, 1, lines(separator).size());
    }

    private Shape shape(char separator) {
        Map<Integer, Long> widths = lines(separator).stream()
                .collect(Collectors.groupingBy(line -> width(line.text(), separator), Collectors.counting()));
        return widths.entrySet().stream()
                .map(entry -> new Shape(separator, entry.getKey(), entry.getValue()))
                .max(Comparator.comparingLong(Shape::lines).thenComparingInt(Shape::width))
                .orElseThrow();
    }

    private static int width(String row, char separator) {
        try {
            return Csv.fields(row, separator).size();
        } catch (IllegalArgumentException openQuote) {
            return 0;
        }
    }

    private List<String> fields(Line line, char separator) {
        try {
            return Csv.fields(line.text(), separator);
        } catch (IllegalArgumentException openQuote) {
            throw unclear(
                    "line " + line.number() + " leaves a quote open. Close it, and double each quote inside the field");
        }
    }

    /** Spreadsheets add separators for cells that were once used. */
    private static List<List<String>> withoutEmptyLastColumns(List<List<String>> table) {
        List<String> names = table.get(0);
        int width = names.size();
        while (width > 1 && isEmptyColumn(table, width - 1)) {
            width--;
        }
        int used = width;
        return table.stream()
                .map(row -> row.size() == names.size() ? row.subList(0, used) : row)
                .toList();
    }

    private static boolean isEmptyColumn(List<List<String>> table, int column) {
        return table.stream()
                .allMatch(row -> column >= row.size() || row.get(column).isEmpty());
    }

    private void checkNames(List<String> columns, int line) {
        Set<String> seen = new HashSet<>();
        for (String column : columns) {
            if (column.isEmpty()) {
                throw unclear("column " + (seen.size() + 1) + " has no name in line " + line
                        + ". Name it, or delete any title above the column names");
            }
            if (!seen.add(column)) {
                throw unclear("two columns have the name " + column + " in line " + line + ". Rename one");
            }
        }
    }

    private IllegalArgumentException unclear(String reason) {
        return new IllegalArgumentException("--input " + name + " cannot be read: " + reason);
    }
}
