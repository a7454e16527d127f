package io.github.kafkatxn.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The last lines of a benchmark. Each begins with its name. */
final class Report {
    private final String benchmark;
    private final List<String> lines = new ArrayList<>();

    Report(String benchmark) {
        this.benchmark = benchmark;
    }

    /** Leaves the line out if a value is NaN, which is the figure of a candidate that was not selected. */
    @SuppressWarnings("AnnotateFormatMethod") // The annotation would be one more dependency.
    void add(String format, Object... values) {
        if (Stream.of(values).noneMatch(value -> value instanceof Double figure && figure.isNaN())) {
            lines.add(benchmark + " " + String.format(Locale.ROOT, format, values));
        }
    }

    void addRatios(String label, Spread ratios) {
        addSpread(label, ratios, 2);
    }

    void addSpread(String label, Spread figure, int decimals) {
        if (figure.isMeasured()) {
            add("%s %s", label, figure.format(decimals));
        }
    }

    void print() {
        lines.forEach(System.out::println);
    }
}
