package io.github.kafkatxn.examples;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which lines {@link ImportFile} finds in files as they come. */
@WithKafka(properties = {"log.cleanup.policy=compact", "message.max.bytes=200000"})
class ImportedLinesTest {
    private ReferenceCluster kafka;
    private Path file;

    @BeforeEach
    void firstStart(ReferenceCluster started, @TempDir Path folder) throws IOException {
        kafka = started;
        file = folder.resolve("lines.txt");
        kafka.createTopics("lines", "import-checkpoints");
        ImportFile.main(new String[] {kafka.bootstrapServers(), "--first-start"});
    }

    /** The cuts lie within the byte order mark, a number, a line end and a character. */
    @Test
    void aFileThatIsStillBeingWrittenGivesOnlyWholeLines() throws IOException {
        byte[] whole = "\uFEFFpay 2500\r\n\r\n\u20ac 7\n".getBytes(UTF_8);

        for (int length : List.of(2, 9, 12, 16, whole.length)) {
            run(Arrays.copyOf(whole, length));
        }

        assertThat(imported()).containsExactly("pay 2500", "", "\u20ac 7");
    }

    @Test
    void aCompleteFileNeedsNoLastLineEnd() throws IOException {
        run("a\nb");
        assertThat(imported()).containsExactly("a");

        run("a\nb", "--complete");
        run("a\nb");
        run("a\nb\nc\n", "--complete");

        assertThat(imported()).containsExactly("a", "b", "c");
    }

    @Test
    void aFileThatWasWronglyDeclaredCompleteIsRefused() throws IOException {
        run("pay 25", "--complete");

        assertThatThrownBy(() -> run("pay 2500\n")).hasMessageContaining("does not begin with the 1 imported lines");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\uFEFFa\nb\n", "a\r\nb\r\n", "a\rb\r"})
    void aByteOrderMarkAndOtherLineEndsGiveTheResultOfTheCleanFile(String content) throws IOException {
        run(content);
        run("a\nb\nc\n");

        assertThat(imported()).containsExactly("a", "b", "c");
    }

    @Test
    void anotherEncodingIsRefusedWithItsLine() throws IOException {
        assertThatThrownBy(() -> run("a\nM\u00fcller\n".getBytes(ISO_8859_1)))
                .hasMessageContaining("Line 2 is not UTF-8");
        assertThatThrownBy(() -> run("a\n".getBytes(UTF_16))).hasMessageContaining("Line 1 is not UTF-8");

        run("a\nM\u00fcller\n");
        assertThat(imported()).containsExactly("a", "M\u00fcller");
    }

    /** The bytes of the last text are "-N", a line end and a zero, so only the unfinished line shows its encoding. */
    @Test
    void utf16WithoutAByteOrderMarkIsRefusedBeforeItsFirstRecord() {
        assertThatThrownBy(() -> run("a\r\nb\r\n".getBytes(UTF_16LE))).hasMessageContainingAll("Line 1 ", "zero byte");
        assertThatThrownBy(() -> run("a\nb\n".getBytes(UTF_16BE))).hasMessageContainingAll("Line 1 ", "zero byte");
        assertThatThrownBy(() -> run("\u4e2d\n".getBytes(UTF_16LE))).hasMessageContainingAll("Line 2 ", "zero byte");

        assertThat(imported()).isEmpty();
    }

    /** The second and the last of the joined files are empty. */
    @Test
    void joinedFilesLoseTheirByteOrderMarksButTheTextOfALineStays() throws IOException {
        run("\uFEFFa\n" + "\uFEFF" + "\uFEFFb\nc\uFEFFd\n" + "\uFEFF", "--complete");

        assertThat(imported()).containsExactly("a", "b", "c\uFEFFd");
    }

    /** The checksum covers each character of the imported lines, except for a mark at the start of the file. */
    @Test
    void aStoredCheckpointContinuesAfterLinesWithAMarkAndAZero() throws Exception {
        ImportRuns.setCheckpoint(kafka, "import-checkpoints", "import", "3 1785637889");

        run("\uFEFFa\n\uFEFFb\nc\0\nd\n");

        assertThat(imported()).containsExactly("d");
    }

    @Test
    void aLineThatNoRecordCanHoldIsRefusedWithItsNumber() throws IOException {
        assertThatThrownBy(() -> run("a\n" + "x".repeat(2 << 20))).hasMessageContaining("Line 2 has more than");

        run("a\n" + "x".repeat(150_000) + "\n");
        assertThat(imported()).extracting(String::length).containsExactly(1, 150_000);
    }

    private void run(String content, String... options) throws IOException {
        run(content.getBytes(UTF_8), options);
    }

    private void run(byte[] content, String... options) throws IOException {
        Files.write(file, content);
        ImportFile.main(Stream.concat(Stream.of(kafka.bootstrapServers(), file.toString()), Stream.of(options))
                .toArray(String[]::new));
    }

    private List<String> imported() {
        return kafka.records("lines").stream().map(TopicRecord::value).toList();
    }
}
