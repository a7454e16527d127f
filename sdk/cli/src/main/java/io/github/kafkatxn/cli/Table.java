package io.github.kafkatxn.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Prints rows in columns. Only the first rows decide the widths, so a table of any length needs little memory. A cell
 * that does not fit the terminal gets a line below its row. It is neither cut nor broken, so that people can copy it.
 */
final class Table {
    private static final int MEASURED_ROWS = 200;
    private static final int GAP = 2;
    private static final String NONE = "-";

    /** A name and its value stay on one line. */
    private static final int FIXED_COLUMNS = 2;

    private final Terminal terminal;
    private final List<String> titles;
    private final int[] widths;
    private final List<List<String>> unprinted = new ArrayList<>();
    private long rows;

    /** The number of columns that fit; 0 until the titles are printed. */
    private int columns;

    Table(Terminal terminal, String... titles) {
        this.terminal = terminal;
        this.titles = Stream.of(titles).map(terminal::printable).toList();
        this.widths = this.titles.stream().mapToInt(String::length).toArray();
    }

    /** Adds a row. Null appears as a dash. */
    void row(@Nullable Object... cells) {
        List<String> row = Stream.of(cells)
                .map(cell -> cell == null ? NONE : terminal.printable(cell.toString()))
                .toList();
        unprinted.add(row);
        if (++rows >= MEASURED_ROWS) {
            print();
            return;
        }
        for (int column = 0; column < widths.length; column++) {
            widths[column] = Math.max(widths[column], row.get(column).length());
        }
    }

    /** Prints the rows so far. Call it after the last one. */
    void print() {
        if (columns == 0) {
            List<String> widest = new ArrayList<>();
            for (int width : widths) {
                widest.add(NONE.repeat(width));
            }
            columns = fitting(widest, widths.length);
            terminal.line(line(titles, columns));
        }
        for (List<String> row : unprinted) {
            int fitting = fitting(row, columns);
            terminal.line(line(row, fitting));
            for (int column = fitting; column < widths.length; column++) {
                if (!row.get(column).equals(NONE) && !row.get(column).isEmpty()) {
                    terminal.line(" ".repeat(GAP) + titles.get(column) + ": " + row.get(column));
                }
            }
        }
        unprinted.clear();
    }

    private int fitting(List<String> row, int most) {
        int count = most;
        while (count > FIXED_COLUMNS && line(row, count).length() > terminal.width()) {
            count--;
        }
        return count;
    }

    private String line(List<String> row, int count) {
        StringBuilder line = new StringBuilder();
        for (int column = 0; column < count; column++) {
            String cell = row.get(column);
            line.append(cell).append(" ".repeat(Math.max(0, widths[column] - cell.length()) + GAP));
        }
        return line.toString().stripTrailing();
    }
}
