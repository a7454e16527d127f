package io.github.kafkatxn.examples;

import static io.github.kafkatxn.examples.ImportRuns.lines;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The program of the guide "Import a folder". */
@WithKafka(properties = "log.cleanup.policy=compact")
@Timeout(180)
class ImportFolderTest {
    private ReferenceCluster kafka;
    private ImportRuns runs;
    private Path inbox;

    @BeforeEach
    void firstStart(ReferenceCluster started, @TempDir Path folder) throws IOException {
        kafka = started;
        runs = new ImportRuns(ImportFolder.class, kafka.bootstrapServers(), folder);
        inbox = Files.createDirectory(folder.resolve("inbox"));
        kafka.createTopics("lines:1", "folder-checkpoints");
        ImportFolder.main(new String[] {kafka.bootstrapServers(), "--first-start"});
    }

    /**
     * The file has two transactions, its move, and the commit that forgets it. The program is killed before and after
     * each of these commits. Then a file with an earlier name arrives.
     */
    @ParameterizedTest
    @CsvSource({"1, false", "1, true", "2, false", "2, true", "3, false", "3, true"})
    @Tag("exhaustive")
    void eachLineArrivesOnceAfterAKillBetweenAnyTwoSteps(int commit, boolean isCommitted) throws Exception {
        Files.write(inbox.resolve("b c.txt"), lines(1_001));
        killAt(commit, isCommitted);
        assertThat(Files.exists(inbox.resolve("done/b c.txt"))).isEqualTo(commit == 3);
        Files.write(inbox.resolve("a.txt"), lines(2));

        run();

        assertThat(keys())
                .containsExactlyInAnyOrderElementsOf(Stream.concat(keysOf("a.txt", 2), keysOf("b c.txt", 1_001))
                        .toList());
        assertThat(inbox.toFile().list()).containsExactlyInAnyOrder("claimed", "done", ".sizes");
        assertThat(inbox.resolve("claimed")).isEmptyDirectory();
    }

    @Test
    @Tag("exhaustive")
    void aHalfImportedFileMustNotDisappear() throws Exception {
        Files.write(inbox.resolve("a.txt"), lines(1_001));
        killAt(1, true);
        Files.delete(inbox.resolve("claimed/a.txt"));

        assertThatThrownBy(this::run).isInstanceOf(NoSuchFileException.class).hasMessageContaining("a.txt");
    }

    @Test
    void aLateFileIsImportedButNoHiddenOne() throws IOException {
        age(Files.writeString(inbox.resolve("c.txt"), "no line end"));
        age(Files.writeString(inbox.resolve("empty.txt"), ""));
        Files.write(inbox.resolve(".a.txt"), lines(1));
        run();
        assertThat(keys()).containsExactly("1 c.txt");

        Files.move(inbox.resolve(".a.txt"), inbox.resolve("a.txt"));
        run();

        assertThat(keys()).containsExactly("1 c.txt", "1 a.txt");
        assertThat(inbox.resolve("done").toFile().list()).containsExactlyInAnyOrder("a.txt", "c.txt", "empty.txt");
    }

    @Test
    void aNameIsRefusedAsLongAsItIsInTheSubfolder() throws IOException {
        Files.write(inbox.resolve("a.txt"), lines(1));
        run();
        Files.write(inbox.resolve("a.txt"), lines(2));

        assertThatThrownBy(this::run).hasMessageContaining("a.txt is already imported");
        Files.delete(inbox.resolve("done/a.txt"));
        run();

        assertThat(keys()).containsExactly("1 a.txt", "1 a.txt", "2 a.txt");
    }

    /** Each place is the state after a crash. A checkpoint can also name a file that is not claimed yet. */
    @ParameterizedTest
    @CsvSource({"a.txt, 3 a.txt|1 b.txt", "claimed/a.txt, 3 a.txt|1 b.txt", "done/a.txt, 1 b.txt"})
    void aStoredCheckpointContinuesWhereverItsFileIs(String place, String keys) throws Exception {
        run();
        Files.write(inbox.resolve(place), lines(place.startsWith("done") ? 2 : 3));
        Files.write(inbox.resolve("b.txt"), lines(1));
        ImportRuns.setCheckpoint(kafka, "folder-checkpoints", "import-folder", "2 3982058335 a.txt");

        run();

        assertThat(String.join("|", keys())).isEqualTo(keys);
        assertThat(inbox.resolve("done").toFile().list()).containsExactlyInAnyOrder("a.txt", "b.txt");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a.txt", "b.txt"})
    void aSecondDeliveryDuringTheImportReplacesNoFileAndHoldsUpNoOther(String name) throws Exception {
        deliver("a.txt", "a\n");
        deliver("b.txt", "b\n");
        runWithPause(() -> deliver(name, "second\n"));
        deliver("c.txt", "c\n");

        assertThatThrownBy(this::run).hasMessageContaining(name + " is already imported");
        assertThat(values()).containsExactly("a", "b", "c");
        Files.move(inbox.resolve(name), inbox.resolve("renamed.txt"));
        run();

        assertThat(values()).containsExactly("a", "b", "c", "second");
    }

    @Test
    void aSecondDeliveryDoesNotReplaceAFileThatWaits() throws IOException {
        deliver("a.txt", "first");
        run();
        deliver("a.txt", "second\n");
        age(inbox.resolve("claimed/a.txt"));

        assertThatThrownBy(this::run).hasMessageContaining("a.txt is already imported or claimed");

        assertThat(values()).containsExactly("first");
        assertThat(inbox.resolve("a.txt")).hasContent("second");
    }

    /** The sender repeats an upload that broke off within a line. The repetition can still be under way. */
    @ParameterizedTest
    @ValueSource(ints = {3, 21})
    void aBrokenCopyWaitsWhileItsRepetitionIsInTheFolder(int arrived) throws IOException {
        byte[] whole = "pay 1\npay 2500\npay 3\n".getBytes(UTF_8);
        Files.writeString(inbox.resolve("a.txt"), "pay 1\npay 25");
        run();
        age(inbox.resolve("claimed/a.txt"));
        deliver("b.txt", "b\n");
        try (var copy = Files.newOutputStream(inbox.resolve("a.txt"))) {
            copy.write(whole, 0, arrived);
            Throwable refusal = catchThrowable(this::run);
            assertThat(values()).containsExactly("b");
            assertThat(refusal).hasMessageContaining("move it over that copy in claimed");
            copy.write(whole, arrived, whole.length - arrived);
        }

        Files.move(inbox.resolve("a.txt"), inbox.resolve("claimed/a.txt"), ATOMIC_MOVE);
        run();

        assertThat(values()).containsExactly("b", "pay 1", "pay 2500", "pay 3");
    }

    @Test
    void theBackupOfACorrectedFileIsNotImported() throws IOException {
        Files.writeString(Files.write(inbox.resolve("a.txt"), lines(1_000)), "\0\n", APPEND);
        assertThatThrownBy(this::run).hasMessageContaining("Line 1001 a.txt");
        Files.move(inbox.resolve("claimed/a.txt"), inbox.resolve("claimed/a.txt~"));
        Files.write(inbox.resolve("claimed/a.txt"), lines(1_001));

        assertThatThrownBy(this::run).hasMessageContainingAll("has not claimed", "a.txt~");

        assertThat(values()).isEqualTo(lines(1_001));
    }

    @Test
    void anOperatorCanGiveUpARefusedFileByAMoveToTheFinishedOnes() throws IOException {
        deliver("a.txt", "\0\n");
        deliver("b.txt", "b\n");
        assertThatThrownBy(this::run).hasMessageContaining("Line 1 a.txt");
        Files.move(inbox.resolve("claimed/a.txt"), inbox.resolve("done/a.txt"));

        run();

        assertThat(values()).containsExactly("b");
    }

    /** A restore of the folder can bring a claimed file back. */
    @Test
    void aClaimedFileThatIsAlsoDoneIsRefused() throws IOException {
        deliver("a.txt", "a\n");
        run();
        Files.copy(inbox.resolve("done/a.txt"), inbox.resolve("claimed/a.txt"));

        assertThatThrownBy(this::run).hasMessageContaining("a.txt is already imported");
        assertThat(values()).containsExactly("a");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 12})
    void aCopyThatHasPausedWithinALineWaitsAndHoldsUpNoOtherFile(int cut) throws IOException {
        byte[] whole = "pay 1\npay 2500\n".getBytes(UTF_8);
        deliver("b.txt", "b\r");
        try (var copy = Files.newOutputStream(inbox.resolve("a.txt"))) {
            copy.write(whole, 0, cut);
            run();
            assertThat(values()).containsExactly("b");
            copy.write(whole, cut, whole.length - cut);
        }

        run();

        assertThat(values()).containsExactly("b", "pay 1", "pay 2500");
    }

    /** The first commit comes after the end of the short file was read, and before that of the long one. */
    @ParameterizedTest
    @ValueSource(ints = {1, 1_001})
    void aFileThatGrowsDuringItsImportIsContinuedWithWholeLines(int count) throws Exception {
        age(Files.write(inbox.resolve("a.txt"), lines(count)));
        deliver("b.txt", "b\n");
        Path claimed = inbox.resolve("claimed/a.txt");

        runWithPause(() -> Files.writeString(claimed, "pay 25", APPEND));
        run();
        assertThat(values()).isEqualTo(lines(count));
        Files.writeString(claimed, "00\n", APPEND);
        run();

        assertThat(values())
                .isEqualTo(Stream.concat(lines(count).stream(), Stream.of("pay 2500", "b"))
                        .toList());
    }

    @Test
    void aFileThatGrowsAfterItsImportIsNamedUntilTheRestIsDelivered() throws IOException {
        try (var copy = Files.newOutputStream(inbox.resolve("a.txt"))) {
            copy.write("pay 1\r\n".getBytes(UTF_8));
            age(inbox.resolve("a.txt"));
            run();
            copy.write("pay 2\r\n".getBytes(UTF_8));
        }

        assertThatThrownBy(this::run)
                .hasMessageContaining("a.txt has grown, and only its first 7 bytes are imported")
                .hasMessageContaining("Wait until its writer has finished");
        deliver("rest.txt", Files.readString(inbox.resolve("done/a.txt")).substring(7));
        Files.delete(inbox.resolve("done/a.txt"));
        run();

        assertThat(values()).containsExactly("pay 1", "pay 2");
        assertThat(inbox.resolve(".sizes").toFile().list()).containsExactly("rest.txt");
    }

    @ParameterizedTest
    @ValueSource(strings = {".a.txt.tmp", "a.txt.filepart", "a.txt.PART"})
    void anUploadKeepsItsTemporaryNameUntilItsSenderRenamesIt(String temporary) throws IOException {
        deliver("b.tmp.txt", "b\n");
        Path upload = Files.writeString(inbox.resolve(temporary), "pay 1\n");
        age(upload);
        run();
        assertThat(values()).containsExactly("b");

        Files.move(Files.writeString(upload, "pay 2\n", APPEND), inbox.resolve("a.txt"));
        run();

        assertThat(values()).containsExactly("b", "pay 1", "pay 2");
    }

    @Test
    @Tag("exhaustive")
    void theOutputNamesEachUploadThatIsLeftAloneAlsoAClaimedOne() throws Exception {
        run();
        Files.write(inbox.resolve("a.txt.filepart"), lines(1));
        Files.write(inbox.resolve("claimed/b.txt.filepart"), lines(1));
        Files.writeString(inbox.resolve(".sizes/b.txt.filepart"), "");

        assertThat(runs.finish(inbox.toString(), 0))
                .contains("a.txt.filepart has the temporary name", "b.txt.filepart has the temporary name");
        assertThat(values()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"a.part", "claimed/a.part"})
    void aStoredCheckpointContinuesInAFileWithATemporaryName(String place) throws Exception {
        run();
        Files.write(inbox.resolve(place), lines(3));
        ImportRuns.setCheckpoint(kafka, "folder-checkpoints", "import-folder", "2 3982058335 a.part");

        run();

        assertThat(keys()).containsExactly("3 a.part");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aCopyOfAnotherProcessWaitsHoweverLongItPausesWithinALine() throws Exception {
        deliver("b.txt", "b\n");
        Process copy = new ProcessBuilder("sh", "-c", "exec 3>a.txt; printf 'pay 25' >&3; echo; cat >&3")
                .directory(inbox.toFile())
                .start();
        try (var rest = copy.outputWriter()) {
            assertThat(copy.inputReader().readLine()).isEmpty();
            age(inbox.resolve("a.txt"));
            run();
            rest.write("00\n");
        } finally {
            copy.waitFor();
        }

        run();

        assertThat(values()).containsExactly("b", "pay 2500");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aFileWithoutALastLineEndWaitsForItsWriterButNotForAReader() throws IOException {
        Path target = inbox.resolveSibling("target.txt");
        Files.createSymbolicLink(inbox.resolve("a.txt"), target);
        try (var writer = Files.newOutputStream(target)) {
            writer.write("pay 1\npay 2".getBytes(UTF_8));
            age(target);
            run();
            assertThat(values()).isEmpty();
        }

        try (var _ = Files.newInputStream(target)) {
            run();
        }

        assertThat(values()).containsExactly("pay 1", "pay 2");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void anOpenFileGivesItsWholeLinesAndIsDoneOnceItIsQuiet() throws IOException {
        deliver("b.txt", "b\n");
        try (var writer = Files.newOutputStream(inbox.resolve("a.txt"))) {
            writer.write("pay 1\n".getBytes(UTF_8));
            run();
            assertThat(values()).containsExactly("pay 1");
            writer.write("pay 2\n".getBytes(UTF_8));
            age(inbox.resolve("claimed/a.txt"));
            run();
        }

        assertThat(values()).containsExactly("pay 1", "pay 2", "b");
        assertThat(inbox.resolve("claimed")).isEmptyDirectory();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aBegunFileWaitsForTheRestOfItsLineToo() throws Exception {
        Path file = Files.write(inbox.resolve("a.txt"), lines(2));
        ImportRuns.setCheckpoint(kafka, "folder-checkpoints", "import-folder", "2 3982058335 a.txt");
        try (var copy = Files.newOutputStream(file, APPEND)) {
            copy.write("pay 25".getBytes(UTF_8));
            age(file);
            run();
            copy.write("00\n".getBytes(UTF_8));
        }

        run();

        assertThat(values()).containsExactly("pay 2500");
    }

    @Test
    void anOpenQuotationMarkWaitsUntilTheFileIsQuietAndIsThenRefused() throws IOException {
        Path claimed = inbox.resolve("claimed/a.csv");
        deliver("a.csv", "1,a\n2,\"b\n");
        run();
        age(claimed);
        assertThatThrownBy(this::run).hasMessageContaining("The row of line 2 a.csv has a quotation mark");

        Files.writeString(claimed, "c\"\n", APPEND);
        run();

        assertThat(values()).containsExactly("1,a", "2,\"b\nc\"");
        assertThat(keys()).containsExactly("1 a.csv", "3 a.csv");
    }

    @Test
    void aRelativeLinkIsRefusedButAnAbsoluteOneIsImported() throws IOException {
        Path target = Files.writeString(inbox.resolveSibling("target.txt"), "a\n");
        Files.createSymbolicLink(inbox.resolve("a.txt"), inbox.relativize(target));
        Files.createSymbolicLink(inbox.resolve("b.txt"), target);

        assertThatThrownBy(this::run).hasMessageContainingAll("relative link", "a.txt");
        assertThat(keys()).containsExactly("1 b.txt");
    }

    /** Only Linux lets the locale decide about names, and allows any bytes in them. */
    @Test
    @EnabledOnOs(OS.LINUX)
    @Tag("exhaustive")
    void theLocaleCContinuesAFileWithAnUmlautAndNamesOneThatIsNotUtf8() throws Exception {
        Files.write(Path.of(URI.create(inbox.toUri() + "M%C3%A4rz.txt")), lines(3));
        Files.write(Path.of(URI.create(inbox.toUri() + "K%F6ln.txt")), lines(1));
        Files.write(inbox.resolve("z.txt"), lines(1));
        ImportRuns.setCheckpoint(kafka, "folder-checkpoints", "import-folder", "2 3982058335 M\u00e4rz.txt");
        ProcessBuilder command = runs.command(inbox.toString());
        command.environment().put("LC_ALL", "C");

        assertThat(ImportRuns.exitStatus(command.start())).isEqualTo(1);

        assertThat(runs.output()).contains("K%F6ln.txt is neither UTF-8 nor in the encoding of the locale");
        assertThat(keys()).containsExactly("3 M\u00e4rz.txt", "1 z.txt");
    }

    private Path deliver(String name, String content) throws IOException {
        return Files.move(Files.writeString(inbox.resolve("." + name), content), inbox.resolve(name), ATOMIC_MOVE);
    }

    private static void age(Path file) throws IOException {
        Files.setLastModifiedTime(file, FileTime.from(Instant.now().minusSeconds(90)));
    }

    /** The event happens while the program waits for its first commit. */
    private void runWithPause(Callable<Path> event) throws Exception {
        FaultRule held = commit(1).holdAnswer();
        var program = new FutureTask<>(() -> {
            run();
            return true;
        });
        Thread.ofPlatform().start(program);
        try {
            held.awaitHit();
            event.call();
        } finally {
            held.release();
            program.get();
        }
    }

    private Fault commit(int number) {
        return kafka.faults()
                .on(ApiKey.END_TXN)
                .where(EndTxnRequestData.class, EndTxnRequestData::committed)
                .onCall(number);
    }

    private void killAt(int commit, boolean isCommitted) throws Exception {
        Fault fault = commit(commit);
        FaultRule held = isCommitted ? fault.holdAnswer() : fault.hold();
        Process process = runs.start(inbox.toString());
        try {
            held.awaitHit();
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    private void run() throws IOException {
        ImportFolder.main(new String[] {kafka.bootstrapServers(), inbox.toString()});
    }

    private static Stream<String> keysOf(String name, int lines) {
        return IntStream.rangeClosed(1, lines).mapToObj(line -> line + " " + name);
    }

    private List<String> values() {
        return kafka.records("lines").stream().map(TopicRecord::value).toList();
    }

    private List<String> keys() {
        return kafka.records("lines").stream().map(TopicRecord::key).toList();
    }
}
