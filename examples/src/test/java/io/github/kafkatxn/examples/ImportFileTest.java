package io.github.kafkatxn.examples;

import static io.github.kafkatxn.examples.ImportRuns.lines;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The program of the guide "Import a file". */
@WithKafka
@Timeout(180)
@Tag("exhaustive")
class ImportFileTest {
    private ReferenceCluster kafka;
    private ImportRuns runs;

    @BeforeEach
    void firstStart(ReferenceCluster started, @TempDir Path folder) throws Exception {
        kafka = started;
        runs = new ImportRuns(kafka.bootstrapServers(), folder);
        runs.prepare(1);
    }

    @Test
    void eachLineArrivesOnceDespiteKillsAndAHiddenCommit() throws Exception {
        String file = runs.write(lines(3_500));

        killAt(commits().holdAnswer(), file);
        killAt(commits().hold(), file);
        commits().changeAnswer(EndTxnResponseData.class, answer -> answer.setErrorCode(Errors.PRODUCER_FENCED.code()));

        assertThat(runs.finish(file, 0))
                .containsSubsequence(
                        "Starting after line 1000", "RECREATE", "Starting after line 2000", "Finished after line 3500");
        assertThat(imported()).isEqualTo(lines(3_500).stream().sorted().toList());
    }

    @Test
    void aChangedFileAndASecondFirstStartAreRefusedButAppendedLinesAreImported() throws Exception {
        runs.finish(runs.write(lines(3)), 0);
        List<String> changed = new ArrayList<>(lines(5));
        changed.set(1, "other");

        assertThat(runs.finish(runs.write(changed), 1))
                .containsPattern("The file does not begin with the 3 imported lines; it has the position 3 \\d+");
        assertThat(runs.finish("--first-start", 1)).contains("already has the checkpoint 3 ");
        assertThat(runs.finish(runs.write(lines(5)), 0)).contains("Starting after line 3", "Finished after line 5");
        assertThat(imported()).isEqualTo(lines(5));
    }

    @Test
    void theOutputNamesALineThatWaitsAndOneThatKafkaRefuses() throws Exception {
        Path unfinished = Files.writeString(runs.folder().resolve("unfinished.txt"), "line 1\nline");
        assertThat(runs.finish(unfinished.toString(), 0))
                .contains("Line 2 has no line end", "--complete", "Finished after line 1");

        String tooLarge = runs.write(List.of("line 1", "line 2", "x".repeat((1 << 20) - 10), "line 4"));
        assertThat(runs.finish(tooLarge, 1)).contains("Kafka refuses line 3", "RecordTooLargeException");
        assertThat(imported()).isEqualTo(lines(1));
    }

    private Fault commits() {
        return kafka.faults().on(ApiKey.END_TXN).where(EndTxnRequestData.class, EndTxnRequestData::committed);
    }

    private void killAt(FaultRule fault, String file) throws Exception {
        Process process = runs.start(file);
        try {
            fault.awaitHit();
        } finally {
            process.destroyForcibly().waitFor();
        }
    }

    private List<String> imported() {
        return kafka.records("lines").stream().map(TopicRecord::value).sorted().toList();
    }
}
