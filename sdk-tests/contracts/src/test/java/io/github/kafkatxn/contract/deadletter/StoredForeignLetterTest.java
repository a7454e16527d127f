package io.github.kafkatxn.contract.deadletter;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.Topic;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * This version recognises the stored dead letter of a misplaced record. {@code samples/WriteForeignLetter.java}
 * describes the sample.
 */
class StoredForeignLetterTest {
    private static final String ARCHIVE = "kafka-txn-cluster.data";

    @Test
    void aReplaySendsOnlyTheOrdinaryLetterOfTheSameTopic(@TempDir Path folder) throws IOException {
        try (InputStream archive = getClass().getResourceAsStream("/samples/foreign-letter-1/" + ARCHIVE)) {
            Files.copy(Objects.requireNonNull(archive), folder.resolve(ARCHIVE));
        }
        try (ReferenceCluster kafka = ReferenceCluster.start(
                        ClusterSettings.builder().nodes(1).data(folder).build());
                Processor processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "shop")
                        .on(Topic.matching("orders-.+", Serdes::String, Serdes::String), (order, outputs) -> {})
                        .deadLetterTopic("dead")
                        .replayTopic("replay")
                        .build()) {
            var replay = processor.deadLetters().build().replay(LetterFilter.all());

            assertThat(kafka.records("dead"))
                    .extracting(TopicRecord::value)
                    .containsExactly("misplaced", "misplaced", "ordinary");
            assertThat(kafka.records("replay")).extracting(TopicRecord::value).containsExactly("ordinary");
            assertThat(replay.problems().toString()).contains("the record in orders-b was no input");
        }
    }
}
