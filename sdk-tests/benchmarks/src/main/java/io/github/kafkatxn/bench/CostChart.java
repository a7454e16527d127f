package io.github.kafkatxn.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Draws the speed of exactly-once copies, compared with plain clients: a bar for the median, a line for the range. */
final class CostChart {
    private static final int ROW_HEIGHT = 28;
    private static final int TITLE_WIDTH = 200;
    private static final int LABEL_WIDTH = 50;
    private static final int BAR_WIDTH = 150;
    private static final int COLUMN_WIDTH = LABEL_WIDTH + BAR_WIDTH + 20;
    private static final String STYLE = """
            text { font: 14px system-ui, sans-serif; fill: #1f2328 }
            line { stroke: #1f2328 }
            rect { fill: #afb8c1 }
            .own { fill: #54aeff }
            @media (prefers-color-scheme: dark) {
              text { fill: #e6edf3 }
              line { stroke: #e6edf3 }
              rect { fill: #6e7681 }
              .own { fill: #1f6feb }
            }
            """;

    private static final Path FOLDER = Path.of("target").toAbsolutePath();
    private static final List<Candidate> OWN = List.of(Candidate.PROCESSOR, Candidate.LOOP, Candidate.RECORD_LOOP);
    private static final List<Candidate> ROWS = Stream.concat(
                    OWN.stream(), Stream.of(Candidate.SPRING_TUNED, Candidate.STREAMS_TUNED, Candidate.PLAIN))
            .toList();

    /** Each column has its own benchmark, which leaves its ratios in a file. */
    enum Column {
        ONE_BROKER("100 bytes, one broker"),
        THREE_REPLICAS("100 bytes, three replicas"),
        JSON("JSON of 1 KB, one broker");

        private final String title;

        Column(String title) {
            this.title = title;
        }

        private Path file() {
            return FOLDER.resolve("chart-" + name() + ".txt");
        }

        private List<Spread> read() throws IOException {
            return Files.readAllLines(file()).stream()
                    .map(line -> Spread.of(Stream.of(line.split(" ")).mapToDouble(Double::parseDouble)))
                    .toList();
        }
    }

    private CostChart() {}

    /** Keeps the ratios of one column, if all its candidates have run. Draws the columns that it has. */
    static void update(Column column, Rounds<Long> measured) throws IOException {
        List<Spread> ratios = ROWS.stream()
                .map(row -> measured.ratios(row.id, Candidate.PLAIN.id, Long::doubleValue))
                .toList();
        if (!ratios.stream().allMatch(Spread::isMeasured)) {
            return;
        }
        Files.createDirectories(FOLDER);
        Files.write(
                column.file(),
                ratios.stream()
                        .map(ratio -> ratio.lowest() + " " + ratio.median() + " " + ratio.highest())
                        .toList());
        Path chart = FOLDER.resolve("exactly-once-cost.svg");
        Files.writeString(chart, draw());
        System.out.println("The chart is in " + chart);
    }

    private static String draw() throws IOException {
        List<List<Spread>> columns = new ArrayList<>();
        List<Column> measured = Stream.of(Column.values())
                .filter(each -> Files.exists(each.file()))
                .toList();
        for (Column column : measured) {
            columns.add(column.read());
        }
        double scale = BAR_WIDTH
                / columns.stream()
                        .flatMap(List::stream)
                        .mapToDouble(Spread::highest)
                        .max()
                        .orElseThrow();
        StringBuilder shapes = new StringBuilder();
        for (int row = 0; row < ROWS.size(); row++) {
            shapes.append(text(0, row + 1, ROWS.get(row).title));
        }
        int x = TITLE_WIDTH;
        for (int column = 0; column < columns.size(); column++, x += COLUMN_WIDTH) {
            shapes.append(text(x, 0, measured.get(column).title));
            for (int row = 0; row < ROWS.size(); row++) {
                Spread ratio = columns.get(column).get(row);
                shapes.append(text(x, row + 1, Math.round(ratio.median() * 100) + " %"));
                shapes.append(bar(x + LABEL_WIDTH, row + 1, ratio, scale, OWN.contains(ROWS.get(row))));
            }
        }
        return String.format(
                Locale.ROOT,
                "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" width=\"%d\">%n"
                        + "<title>Records per second, compared with plain clients</title>%n"
                        + "<style>%n%s</style>%n%s</svg>%n",
                x,
                (ROWS.size() + 1) * ROW_HEIGHT,
                x,
                STYLE,
                shapes);
    }

    private static String bar(int x, int row, Spread ratio, double scale, boolean own) {
        int y = row * ROW_HEIGHT;
        return String.format(
                Locale.ROOT,
                "<rect x=\"%d\" y=\"%d\" width=\"%.0f\" height=\"20\"%s/>%n"
                        + "<line x1=\"%.0f\" y1=\"%d\" x2=\"%.0f\" y2=\"%d\"/>%n",
                x,
                y,
                ratio.median() * scale,
                own ? " class=\"own\"" : "",
                x + ratio.lowest() * scale,
                y + 10,
                x + ratio.highest() * scale,
                y + 10);
    }

    private static String text(int x, int row, String text) {
        return String.format(Locale.ROOT, "<text x=\"%d\" y=\"%d\">%s</text>%n", x, row * ROW_HEIGHT + 15, text);
    }
}
