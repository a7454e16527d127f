package io.github.kafkatxn.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which rows {@link ImportFile} finds in CSV files. These tests write an apostrophe for each quotation mark. */
@WithKafka(properties = "log.cleanup.policy=compact")
class ImportedRowsTest {
    private ReferenceCluster kafka;
    private Path file;

    @BeforeEach
    void firstStart(ReferenceCluster started, @TempDir Path folder) throws IOException {
        kafka = started;
        file = folder.resolve("rows.csv");
        kafka.createTopics("lines:1", "import-checkpoints");
        ImportFile.main(new String[] {kafka.bootstrapServers(), "--first-start"});
    }

    /** The first row has no separator in its first line, and each row has a comma. */
    @ParameterizedTest
    @ValueSource(strings = {",", ";", "\t", "|"})
    void aQuotedLineBreakStaysInItsRowWithEachSeparator(String separator) throws IOException {
        List<String> rows = Stream.of("'a, b\nc'/1", "2,5/'a\nb'/c", "3,5/ 'a\nb' /c", "'\n\n''a''\n'/'b,\nc'")
                .map(row -> row.replace("/", separator))
                .toList();

        run(String.join("\n", rows) + "\n");

        assertThat(imported()).isEqualTo(rows);
        assertThat(kafka.records("lines")).map(TopicRecord::key).containsExactly("2", "4", "6", "11");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Payments", "Payments, January"})
    void aTitleDoesNotHideTheSeparator(String title) throws IOException {
        List<String> rows = List.of(title, "amount;text", "2,50;'a\nb'");

        run(String.join("\n", rows) + "\n");

        assertThat(imported()).isEqualTo(rows);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "amount;text//1,50;parcel, 'large/2,50;screen 27'",
                "id,text,amount/1,a;'b,5/2,screen 27',6",
                "id\ttext/1\ta|'b/2\t'c'"
            })
    void aQuotationMarkAfterAnotherSeparatorThanThatOfTheFileOpensNoField(String lines) throws IOException {
        run(lines.replace('/', '\n') + "\n", "--complete");

        assertThat(imported()).containsExactly(lines.split("/+"));
    }

    /** Without a header, nothing tells that the comma is no separator. */
    @Test
    void aFieldThatOpensAndClosesWithDifferentSeparatorsIsRefused() throws IOException {
        assertThatThrownBy(() -> run("1,50;parcel, 'large;a\n2,50;screen 27';b\n"))
                .hasMessageContaining("The row of line 1 has a quotation mark that is not closed up to line 2");

        run("1,50;'parcel, ''large';a\n2,50;screen 27';b\n");

        assertThat(imported()).containsExactly("1,50;'parcel, ''large';a", "2,50;screen 27';b");
    }

    @Test
    void aQuotationMarkThatOpensNoFieldJoinsNoLines() throws IOException {
        List<String> rows = List.of("1,5' disk,a", "2;27';b", "3,'Big' Joe", "4,'5' disk',c", "5,'a;','',d", "6,''''");

        run(String.join("\n", rows) + "\n");

        assertThat(imported()).isEqualTo(rows);
    }

    @Test
    void aFileFromWindowsGivesTheRowsOfTheCleanFile() throws IOException {
        file = file.resolveSibling("ROWS.CSV");

        run("\uFEFF'a\r\nb',1\r\n\r\n\uFEFF'c\r\nd',2\r\n \r\n");
        run("'a\nb',1\n\n\uFEFF'c\nd',2\n \n'e\nf',3", "--complete");

        assertThat(imported()).containsExactly("'a\nb',1", "'c\nd',2", "'e\nf',3");
    }

    @Test
    void anotherFileHasARecordForEachLine() throws IOException {
        file = file.resolveSibling("rows.csv.txt");

        run("1,'a\n\nb'\n");

        assertThat(imported()).containsExactly("1,'a", "", "b'");
    }

    @Test
    void noTransactionEndsWithinARow() throws IOException {
        run("x\n" + "'a\nb\nc'\n".repeat(1_100));

        assertThat(imported().subList(1, 1_101)).isEqualTo(Collections.nCopies(1_100, "'a\nb\nc'"));
        assertThat(kafka.records("import-checkpoints").getLast().value()).startsWith("3301 ");
    }

    /** The cuts lie within the first line of a row, after it, between two quotation marks, and at the row's end. */
    @Test
    void aFileThatIsStillBeingWrittenGivesOnlyWholeRows() throws IOException {
        String whole = "1,a\n2,'b\n''c'''\n3,d\n";

        for (int length : List.of(8, 9, 10, 15, whole.length())) {
            run(whole.substring(0, length));
        }

        assertThat(imported()).containsExactly("1,a", "2,'b\n''c'''", "3,d");
    }

    @ParameterizedTest
    @ValueSource(strings = {"3,c\n", "3,'c'\n", "3,5' disk"})
    void aQuotationMarkThatIsNotClosedIsRefusedWithItsLine(String rest) throws IOException {
        assertThatThrownBy(() -> run("1,a\n2,'b\n" + rest, "--complete"))
                .hasMessageContaining("The row of line 2 has a quotation mark that is not closed up to line 3");

        run("1,a\n2,'''b'\n" + rest, "--complete");

        assertThat(imported()).containsExactly("1,a", "2,'''b'", rest.strip());
    }

    @Test
    void anOpenQuotationMarkDoesNotDrawTheWholeFileIntoMemory() {
        assertThatThrownBy(() -> run("1,'a\n" + ("x".repeat(100_000) + "\n").repeat(20)))
                .hasMessageContaining("The row of line 1 has a quotation mark that is not closed up to line 13");
    }

    @Test
    void aWrongLineWithinARowIsNamed() {
        assertThatThrownBy(() -> run("1,'a\nb\0'\n")).hasMessageContaining("Line 2 is not UTF-8");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5})
    void aStoredCheckpointContinuesAfterAnyLine(int stored) throws Exception {
        List<String> lines = List.of("1,'a", "", "b','", "'", "");
        storeCheckpoint(lines.subList(0, stored));

        run(String.join("\n", lines) + "\n2,'c\nd'\n");

        assertThat(imported())
                .containsExactlyElementsOf(Stream.concat(lines.stream().limit(4).skip(stored), Stream.of("2,'c\nd'"))
                        .toList());
    }

    /** The operator cannot correct these lines, because the checksum covers them. */
    @Test
    void aStoredCheckpointContinuesAfterAQuotationMarkThatIsNeverClosed() throws Exception {
        storeCheckpoint(List.of("1,'a", "2,b"));

        run("1,'a\n2,b\n3,c\n");
        run("1,'a\n2,b\n3,c\n4,d\n5,'e\nf'\n");

        assertThat(imported()).containsExactly("3,c", "4,d", "5,'e\nf'");
    }

    /** Stores the checkpoint of an import that has sent each of these lines as a record. */
    private void storeCheckpoint(List<String> lines) throws Exception {
        var checksum = new CRC32C();
        lines.forEach(line -> checksum.update((line.replace('\'', '"') + "\n").getBytes(UTF_8)));
        ImportRuns.setCheckpoint(kafka, "import-checkpoints", "import", lines.size() + " " + checksum.getValue());
    }

    private void run(String content, String... options) throws IOException {
        Files.writeString(file, content.replace('\'', '"'));
        ImportFile.main(Stream.concat(Stream.of(kafka.bootstrapServers(), file.toString()), Stream.of(options))
                .toArray(String[]::new));
    }

    private List<String> imported() {
        return kafka.records("lines").stream()
                .map(record -> record.value().replace('"', '\''))
                .toList();
    }
}
