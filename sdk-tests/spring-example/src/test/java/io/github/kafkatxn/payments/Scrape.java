package io.github.kafkatxn.payments;

import java.util.Map;
import java.util.stream.Collectors;

/** The values of one scrape, by series such as {@code name{label="value"}}. */
record Scrape(Map<String, Double> values) {
    static final Scrape EMPTY = new Scrape(Map.of());

    /** Keeps only the series whose names occur in the rules. */
    static Scrape parse(String text, String rules) {
        return new Scrape(text.lines()
                .filter(line -> line.startsWith("kafka_") && rules.contains(nameOf(line)))
                .collect(Collectors.toMap(
                        line -> line.substring(0, line.lastIndexOf(' ')),
                        line -> Double.valueOf(line.substring(line.lastIndexOf(' '))))));
    }

    static String nameOf(String series) {
        return series.split("[{ ]", 2)[0];
    }

    double get(String series) {
        return values.getOrDefault(series, 0.0);
    }

    /** {@return the sum of the series that contain this text} */
    double sum(String text) {
        return values.keySet().stream()
                .filter(series -> series.contains(text))
                .mapToDouble(this::get)
                .sum();
    }
}
