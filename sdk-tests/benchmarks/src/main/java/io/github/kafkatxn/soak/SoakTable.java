package io.github.kafkatxn.soak;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.github.kafkatxn.soak.OutputCheck.Harm;
import io.github.kafkatxn.soak.SoakSetup.Replicas;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.stream.Stream;

/** The results of one event. A row has the copies of a program with the same replicas, and their {@link Verdict}. */
final class SoakTable {
    private static final String NONE = "-";

    private record Row(SoakProgram program, Replicas replicas) {}

    private final Map<Row, Verdict> rows = new LinkedHashMap<>();

    SoakTable(SoakSetup setup, List<CopyResult> results) {
        Map<Row, List<CopyResult>> copies = results.stream()
                .collect(groupingBy(
                        result -> new Row(result.copy().program(), setup.replicas(result.copy())),
                        LinkedHashMap::new,
                        toList()));
        copies.forEach((row, own) -> {
            List<CopyResult> control = copies.get(new Row(row.program().control(), row.replicas()));
            rows.put(row, new Verdict(setup, own, Objects.requireNonNull(control, () -> "no control of " + row)));
        });
    }

    /** {@return one line for each row that is worse than its control} */
    List<String> worsePrograms() {
        List<String> lines = new ArrayList<>();
        rows.forEach((row, verdict) -> {
            if (!row.program().isControl() && !verdict.reasons().isEmpty()) {
                lines.add(row.program() + " (replicas " + row.replicas() + ") is " + text(verdict));
            }
        });
        return lines;
    }

    /** {@return the table in Markdown} */
    String markdown() {
        List<Object> head = new ArrayList<>(List.of("program", "replicas in, out", "copies"));
        head.addAll(List.of(Harm.values()));
        head.addAll(List.of("longest gap", "orders", "control's orders", "least inputs", "verdict"));
        StringBuilder table = new StringBuilder(line(head) + "|---".repeat(head.size()) + "|\n");
        rows.forEach((row, verdict) -> table.append(line(cells(row, verdict))));
        return table.toString();
    }

    private static List<Object> cells(Row row, Verdict verdict) {
        List<Object> cells = new ArrayList<>(
                List.of(row.program(), row.replicas(), verdict.own().size()));
        Stream.of(Harm.values()).forEach(harm -> cells.add(verdict.harmed(harm)));
        long gap = verdict.own().stream()
                .mapToLong(CopyResult::longestGapMillis)
                .max()
                .orElseThrow();
        cells.add(Math.round(gap / 1e3) + " s");
        boolean isControl = row.program().isControl();
        cells.add(rounded(verdict.orders()));
        cells.add(isControl ? NONE : rounded(verdict.controlOrders()));
        OptionalInt inputs = verdict.leastInputs();
        cells.add(inputs.isPresent() ? Integer.toString(inputs.getAsInt()) : NONE);
        cells.add(isControl ? "control" : text(verdict));
        return cells;
    }

    private static String rounded(OptionalDouble number) {
        return number.isPresent() ? Long.toString(Math.round(number.getAsDouble())) : NONE;
    }

    private static String text(Verdict verdict) {
        List<String> reasons = verdict.reasons();
        return reasons.isEmpty() ? "ok" : "WORSE: " + String.join(", ", reasons);
    }

    private static String line(List<Object> cells) {
        return cells.stream().map(String::valueOf).collect(joining(" | ", "| ", " |\n"));
    }
}
