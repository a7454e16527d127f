package io.github.kafkatxn.examples.demo;

import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Recognises the rows of a spreadsheet that are not data: units below the column names, and totals. */
final class OddRows {
    private static final Pattern NUMBER = Pattern.compile("-?\\p{Sc}?\\d[\\d.,]* ?[\\p{Sc}%]?");
    private static final Pattern TOTAL = Pattern.compile("(?i)((grand|sub)[ -]?)?(totals?|sum|summe|gesamt):?");
    private static final Pattern NO_UNIT = Pattern.compile("(?i)-?|units?:?|[(\\[].*[)\\]]");

    private final List<List<String>> rows;

    /** @param rows the fields of each row below the column names */
    OddRows(List<List<String>> rows) {
        this.rows = rows;
    }

    /** {@return "totals" or "units", or empty if the row looks like data} */
    Optional<String> kind(int index) {
        List<String> row = rows.get(index);
        boolean last = index == rows.size() - 1;
        boolean hasGap = row.contains("");
        if (((last || hasGap) && hasTotalLabel(row)) || (last && hasGap && addsUp(row))) {
            return Optional.of("totals");
        }
        return index == 0 && hasUnits(row) ? Optional.of("units") : Optional.empty();
    }

    private static boolean hasTotalLabel(List<String> row) {
        String label = row.stream().filter(cell -> !cell.isBlank()).findFirst().orElse("");
        return TOTAL.matcher(label.strip()).matches() && row.stream().anyMatch(OddRows::isNumber);
    }

    /** The first column often numbers the rows, and 3 is the sum of 1 and 2. */
    private boolean addsUp(List<String> last) {
        List<List<String>> others = rows.subList(0, rows.size() - 1);
        return others.size() > 1
                && IntStream.range(1, last.size()).anyMatch(column -> {
                    BigDecimal sum = others.stream()
                            .map(row -> value(cell(row, column)))
                            .reduce(BigDecimal.ZERO, BigDecimal::add);
                    return sum.signum() != 0 && sum.compareTo(value(cell(last, column))) == 0;
                });
    }

    /** One word in a column of numbers can also be a missing value. Then the other cells must have no data. */
    private boolean hasUnits(List<String> first) {
        int units = 0;
        boolean hasText = false;
        for (int column = 0; column < first.size(); column++) {
            String cell = cell(first, column);
            if (isNumber(cell)) {
                return false;
            }
            if (!cell.isEmpty() && hasNumbers(column)) {
                units++;
            } else {
                hasText |= !NO_UNIT.matcher(cell).matches();
            }
        }
        return units > (hasText ? 1 : 0);
    }

    private boolean hasNumbers(int column) {
        return 2 * rows.stream().filter(row -> isNumber(cell(row, column))).count() >= rows.size();
    }

    private static String cell(List<String> row, int column) {
        return column < row.size() ? row.get(column).strip() : "";
    }

    private static boolean isNumber(String cell) {
        return NUMBER.matcher(cell.strip()).matches();
    }

    /** {@return 0 if the cell is no number} Takes the last point or comma for the decimal one. */
    private static BigDecimal value(String cell) {
        return isNumber(cell)
                ? new BigDecimal(cell.replaceAll("[^-\\d.,]|[.,](?=.*[.,])", "").replace(',', '.'))
                : BigDecimal.ZERO;
    }
}
