package io.github.kafkatxn.contract.environment;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.contract.support.CapturedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A later kafka-clients has renamed internals that the reference lists. The programs behave as its tables say. */
@Tag("exhaustive")
class RenamedInternalsTest {
    private static final List<Path> REFERENCES =
            List.of(Path.of("../../sdk/docs/trust.md"), Path.of("src/test/resources/kafka-internals.txt"));
    private static final List<String> HEADINGS =
            List.of("## What it touches in kafka-clients", "## Fields", "## Classes and metrics");

    /** The names of the programs whose consumer lacks that property. */
    private static final List<String> PROPERTIES =
            List.of("enable.auto.commit", "isolation.level", "auto.offset.reset");

    private static final Pattern NAME = Pattern.compile("`([^`]+)`");

    @AutoClose("shutdownNow")
    private final ExecutorService threads = Executors.newCachedThreadPool();

    /** Some internals, and the cell of the reference that says what happens without them. */
    record Row(List<String> names, String without) {
        boolean stopsAcknowledgements() {
            return without.contains("Share acknowledgements in a transaction fail.");
        }

        boolean refusesPoll() {
            return without.contains("`Transaction.poll` refuses the consumer.");
        }

        @Override
        public String toString() {
            return String.join(", ", names);
        }
    }

    @Test
    void withoutARenamedInternalAllProgramsWork() throws Exception {
        check(new Row(List.of(), ""), 2);
    }

    @Test
    void theSdkUsesEachListedName() throws IOException {
        List<String> names = namesOf(rows().stream());

        assertThat(RenamedInternalsLoader.usedBySdk(names)).isNotEmpty().containsAll(names);
    }

    @Test
    void allInternalsThatNoProgramNeedsAreRenamed() throws Exception {
        check(
                new Row(namesOf(rows().stream().filter(row -> !row.stopsAcknowledgements() && !row.refusesPoll())), ""),
                2);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Sender.client",
                "Sender.guaranteeMessageOrder",
                "KafkaClient",
                "LeastLoadedNode",
                "ApiKeys",
                "ObjectSerializationCache"
            })
    void withoutOneInternalOfTheSpacingProducersWorkAndLogThatOnce(String name) throws Exception {
        try (var loader = new RenamedInternalsLoader(CopyPrograms.class, List.of(name));
                var log = new CapturedLog()) {
            for (int producers = 0; producers < 2; producers++) {
                try (var kafka = ReferenceCluster.start(
                        ClusterSettings.builder().nodes(1).build())) {
                    assertThat(programs(loader).apply(kafka, "producer")).isEmpty();

                    assertThat(kafka.records("producer"))
                            .extracting(TopicRecord::value)
                            .containsExactly("a", "b");
                }
            }
            assertThat(log.lines("Cannot space the requests")).hasSize(1);
        }
    }

    /** @param lostCheck the program that only this internal protects, or "" */
    @ParameterizedTest
    @CsvSource({
        "SubscriptionState, ''",
        "AutoOffsetResetStrategy, ''",
        "positionOrNull, ''",
        "pollStartMs, ''",
        "Metadata.topicIds, recreated",
        "OffsetFetchRequest$Builder.forTopicNames, ''"
    })
    void theLossOfOneInternalLeavesTheOtherChecksOfPoll(String name, String lostCheck) throws Exception {
        List<String> programs = new ArrayList<>(List.of("poll", "renewal", "seek", "direct", "recreated"));
        programs.addAll(PROPERTIES);
        programs.remove(lostCheck);

        check(new Row(List.of(name), ""), ClusterSettings.builder().nodes(1), programs);
    }

    @ParameterizedTest
    @MethodSource("rowsThatStopAProgram")
    void theInternalsOfOneRowAreRenamed(Row row) throws Exception {
        check(row, 2);
    }

    @ParameterizedTest
    @MethodSource("eachNameWithBothTransactionVersions")
    @Tag("nightly")
    void oneInternalIsRenamed(Row row, int transactionVersion) throws Exception {
        check(row, transactionVersion);
    }

    /** {@return the rows of the tables of fields, classes and metrics} */
    private static List<Row> rows() throws IOException {
        List<Row> rows = new ArrayList<>();
        List<String> lines = new ArrayList<>();
        for (Path reference : REFERENCES) {
            lines.addAll(Files.readAllLines(reference));
        }
        assertThat(lines).containsAll(HEADINGS);
        boolean listsInternals = false;
        for (String line : lines) {
            if (line.startsWith("## ")) {
                listsInternals = HEADINGS.contains(line);
            } else if (listsInternals && line.startsWith("| ") && line.contains("`")) {
                String[] cells = line.split("\\|", -1);
                List<String> names = NAME.matcher(cells[1])
                        .results()
                        .map(name -> name.group(1))
                        .toList();
                assertThat(names).as(line).isNotEmpty();
                rows.add(new Row(names, cells[cells.length - 2]));
            }
        }
        rows.removeIf(row -> row.without().contains("The SDK does not run."));
        return rows;
    }

    private static List<String> namesOf(Stream<Row> rows) {
        return rows.flatMap(row -> row.names().stream()).distinct().toList();
    }

    static Stream<Row> rowsThatStopAProgram() throws IOException {
        return rows().stream().filter(row -> row.stopsAcknowledgements() || row.refusesPoll());
    }

    static Stream<Arguments> eachNameWithBothTransactionVersions() throws IOException {
        return rows().stream()
                .flatMap(row -> row.names().stream().map(name -> new Row(List.of(name), row.without())))
                .flatMap(row -> Stream.of(Arguments.of(row, 2), Arguments.of(row, 1)));
    }

    @SuppressWarnings("unchecked") // The loader has its own copy of the class.
    private static BiFunction<ReferenceCluster, String, Optional<String>> programs(RenamedInternalsLoader loader)
            throws ReflectiveOperationException {
        return (BiFunction<ReferenceCluster, String, Optional<String>>)
                loader.loadClass(CopyPrograms.class.getName()).getConstructor().newInstance();
    }

    private void check(Row row, int transactionVersion) throws Exception {
        List<String> programs = new ArrayList<>(List.of("producer", "poll", "renewal", "loop", "processor", "ledger"));
        programs.addAll(PROPERTIES);
        ClusterSettings.Builder settings = ClusterSettings.builder().transactionVersion(transactionVersion);
        if (transactionVersion == 2) {
            settings.shareVersion(3);
            programs.add("acknowledgements");
        }
        check(row, settings, programs);
    }

    /** {@return the words of the reason for each program that must stop without an output} */
    private static Map<String, List<String>> expectedStops(Row row) {
        Map<String, List<String>> stops = new HashMap<>();
        stops.put("direct", List.of("outside of a transaction"));
        stops.put("recreated", List.of("RecreatedTopicException"));
        PROPERTIES.forEach(property -> stops.put(property, List.of("needs a consumer with", property)));
        if (row.refusesPoll()) {
            Stream.concat(Stream.of("poll", "renewal"), PROPERTIES.stream())
                    .forEach(program -> stops.put(program, List.of("Use kafka-clients 4.1.0 to", "own-offsets.md")));
        }
        if (row.stopsAcknowledgements()) {
            stops.put("acknowledgements", List.of("kafka-clients"));
        }
        return stops;
    }

    private void check(Row row, ClusterSettings.Builder settings, List<String> programs) throws Exception {
        Map<String, List<String>> stops = expectedStops(row);
        try (var loader = new RenamedInternalsLoader(CopyPrograms.class, row.names());
                var kafka = ReferenceCluster.start(settings.build())) {
            var copy = programs(loader);
            Map<String, Future<Optional<String>>> runs = new LinkedHashMap<>();
            programs.forEach(program -> runs.put(program, threads.submit(() -> copy.apply(kafka, program))));

            for (var run : runs.entrySet()) {
                String program = run.getKey();
                Optional<String> stopReason = run.getValue().get();
                List<TopicRecord> outputs = kafka.records(program);
                if (stops.containsKey(program)) {
                    assertThat(stopReason).as(program).get().asString().contains(stops.get(program));
                    assertThat(outputs).as(program).isEmpty();
                } else {
                    assertThat(stopReason).as(program).isEmpty();
                    assertThat(outputs)
                            .as(program)
                            .extracting(TopicRecord::value)
                            .containsExactly("a", "b");
                }
                assertThat(kafka.records(program + "-dead")).as(program).isEmpty();
            }
            if (!row.refusesPoll()) {
                kafka.faults().verifyUsed();
            }
        }
    }
}
