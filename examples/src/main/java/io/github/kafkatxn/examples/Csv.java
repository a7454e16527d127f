package io.github.kafkatxn.examples;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Comma-separated values. A quoted field can contain separators, line breaks and doubled quotes.
 *
 * <p>Libraries read some typed rows differently. Jackson and FastCSV do not accept both a space before a quoted field
 * and text after it. Commons CSV does, but then it drops the wide spaces that indent a Japanese cell.
 */
public final class Csv {
    private static final Pattern NEEDS_QUOTES = Pattern.compile("[,\"\\n]");

    private Csv() {}

    /**
     * The fields of a row.
     *
     * @param row one row
     * @return its fields, trimmed and without their quotes
     * @throws IllegalArgumentException if a quote is left open
     */
    public static List<String> fields(String row) {
        return fields(row, ',');
    }

    /**
     * The fields of a row with another separator.
     *
     * @param row one row
     * @param separator the character between two fields
     * @return its fields, trimmed and without their quotes
     * @throws IllegalArgumentException if a quote is left open
     */
    public static List<String> fields(String row, char separator) {
        List<String> fields = new ArrayList<>();
        StringBuilder field = new StringBuilder();
        boolean quoted = false;
        for (int i = 0; i < row.length(); i++) {
            char c = row.charAt(i);
            if (c == '"' && quoted && i + 1 < row.length() && row.charAt(i + 1) == '"') {
                field.append(c);
                i++;
            } else if (c == '"' && (quoted || field.toString().isBlank())) {
                quoted = !quoted;
            } else if (c == separator && !quoted) {
                fields.add(field.toString().trim());
                field.setLength(0);
            } else {
                field.append(c);
            }
        }
        if (quoted) {
            throw new IllegalArgumentException("a quote is left open in the row " + row);
        }
        fields.add(field.toString().trim());
        return fields;
    }

    /**
     * Joins fields with commas.
     *
     * @param fields the fields
     * @return a row in which only fields with a comma, a quote or a line break are quoted
     */
    public static String row(List<String> fields) {
        return fields.stream()
                .map(field -> NEEDS_QUOTES.matcher(field).find() ? '"' + field.replace("\"", "\"\"") + '"' : field)
                .collect(Collectors.joining(","));
    }
}
