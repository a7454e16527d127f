package io.github.kafkatxn.soak;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.github.kafkatxn.soak.OutputCheck.Harm;
import io.github.kafkatxn.soak.SoakSetup.Replicas;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Compares each program with the copies of its control that have the same replicas. A program is worse if one kind of
 * harm has met a greater share of its copies. With three replicas of each topic, a control excuses no harm.
 */
final class SoakTable {
    private record Row(SoakProgram program, Replicas replicas) {}

    private final SoakSetup setup;
    private final Map<Row, List<OutputCheck>> rows;

    SoakTable(SoakSetup setup, Collection<OutputCheck> checks) {
        this.setup = setup;
        rows = checks.stream()
                .collect(groupingBy(
                        check -> new Row(check.copy().program(), setup.replicas(check.copy())),
                        LinkedHashMap::new,
                        toList()));
    }

    boolean hasWorseProgram() {
        return rows.keySet().stream().anyMatch(this::isWorse);
    }

    private boolean isWorse(Row row) {
        List<OutputCheck> own = checks(row);
        List<OutputCheck> control = checks(new Row(row.program().control(), row.replicas()));
        return !row.program().isControl()
                && Stream.of(Harm.values()).anyMatch(harm -> {
                    long excused = setup == SoakSetup.THREE ? 0 : count(control, harm);
                    return count(own, harm) * control.size() > excused * own.size();
                });
    }

    private List<OutputCheck> checks(Row row) {
        return Objects.requireNonNull(rows.get(row), () -> "no copy of " + row);
    }

    private static long count(List<OutputCheck> checks, Harm harm) {
        return checks.stream().filter(check -> check.has(harm)).count();
    }

    /** {@return the table in Markdown} */
    String markdown() {
        List<Object> head = new ArrayList<>(List.of("program", "replicas in, out", "copies"));
        head.addAll(List.of(Harm.values()));
        head.addAll(List.of("longest gap", "verdict"));
        StringBuilder table = new StringBuilder(line(head) + "|---".repeat(head.size()) + "|\n");
        rows.forEach((row, checks) -> table.append(line(cells(row, checks))));
        return table.toString();
    }

    private List<Object> cells(Row row, List<OutputCheck> checks) {
        List<Object> cells = new ArrayList<>(List.of(row.program(), row.replicas(), checks.size()));
        Stream.of(Harm.values()).forEach(harm -> cells.add(count(checks, harm)));
        long gap =
                checks.stream().mapToLong(OutputCheck::longestGapMillis).max().orElseThrow();
        cells.add(Math.round(gap / 1e3) + " s");
        if (row.program().isControl()) {
            cells.add("control");
        } else {
            cells.add(isWorse(row) ? "WORSE" : "ok");
        }
        return cells;
    }

    private static String line(List<Object> cells) {
        return cells.stream().map(String::valueOf).collect(joining(" | ", "| ", " |\n"));
    }
}
