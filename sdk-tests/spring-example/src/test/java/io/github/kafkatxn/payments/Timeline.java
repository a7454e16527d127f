package io.github.kafkatxn.payments;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The scrapes of one instance, one for each minute. It stretches a few real seconds to the minutes that a rule needs.
 */
record Timeline(List<Scrape> minutes) {
    static final Timeline START = new Timeline(List.of());

    /**
     * Each further minute repeats the change between two real scrapes. Counters and the lag grow by as much again. An
     * age that has grown follows the clock. All other gauges keep their second value.
     */
    Timeline repeat(int count, Scrape before, Scrape after) {
        List<Scrape> all = new ArrayList<>(minutes);
        for (int minute = 0; minute < count; minute++) {
            Scrape last = all.isEmpty() ? Scrape.EMPTY : all.get(all.size() - 1);
            Map<String, Double> next = new HashMap<>(after.values());
            next.replaceAll(
                    (series, value) -> next(Scrape.nameOf(series), last.get(series), before.get(series), value));
            all.add(new Scrape(next));
        }
        return new Timeline(all);
    }

    private static double next(String name, double last, double before, double after) {
        if (name.endsWith("_total") || name.equals("kafka_txn_lag_records")) {
            return last + Math.max(0, after - before);
        }
        return name.endsWith("_age_seconds") && before > 0 && after > before ? last + 60 : after;
    }

    Timeline withoutProcess(int count) {
        return new Timeline(Stream.concat(minutes.stream(), Collections.nCopies(count, Scrape.EMPTY).stream())
                .toList());
    }

    Stream<String> series() {
        return minutes.stream()
                .flatMap(scrape -> scrape.values().keySet().stream())
                .distinct();
    }

    /** {@return the values in the notation of promtool} */
    String valuesOf(String series) {
        return minutes.stream()
                .map(scrape -> scrape.values().containsKey(series) ? String.valueOf(scrape.get(series)) : "stale")
                .collect(Collectors.joining(" "));
    }
}
