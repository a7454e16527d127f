package io.github.kafkatxn.examples;

import static io.github.kafkatxn.examples.ImportRuns.lines;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
        kafka.createTopics("lines", "folder-checkpoints");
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
        assertThat(inbox.toFile().list()).containsExactly("done");
    }

    @Test
    @Tag("exhaustive")
    void aHalfImportedFileMustNotDisappear() throws Exception {
        Files.write(inbox.resolve("a.txt"), lines(1_001));
        killAt(1, true);
        Files.delete(inbox.resolve("a.txt"));

        assertThatThrownBy(this::run).isInstanceOf(NoSuchFileException.class).hasMessageContaining("a.txt");
    }

    @Test
    void aLateFileIsImportedButNoHiddenOne() throws IOException {
        Files.writeString(inbox.resolve("c.txt"), "no line end");
        Files.writeString(inbox.resolve("empty.txt"), "");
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

    private void killAt(int commit, boolean isCommitted) throws Exception {
        Fault fault = kafka.faults()
                .on(ApiKey.END_TXN)
                .where(EndTxnRequestData.class, EndTxnRequestData::committed)
                .onCall(commit);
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

    private List<String> keys() {
        return kafka.records("lines").stream().map(TopicRecord::key).toList();
    }
}
