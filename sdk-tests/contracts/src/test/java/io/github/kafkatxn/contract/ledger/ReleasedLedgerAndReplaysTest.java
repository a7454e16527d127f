package io.github.kafkatxn.contract.ledger;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.deadletter.LetterFilter;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.ShareProcessor;
import io.github.kafkatxn.processor.Topic;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * This version continues with the ledger, the replay topic and the blamed retries that the commit 239357a2 has written.
 * {@code samples/WriteLedgerAndReplays.java} describes them.
 */
class ReleasedLedgerAndReplaysTest {
    private static final String ARCHIVE = "kafka-txn-cluster.data";

    private final AtomicInteger suspended = new AtomicInteger();
    private ReferenceCluster kafka;

    @BeforeEach
    void restore(@TempDir Path folder) throws IOException {
        try (InputStream archive = getClass().getResourceAsStream("/samples/239357a2/" + ARCHIVE)) {
            Files.copy(Objects.requireNonNull(archive), folder.resolve(ARCHIVE));
        }
        kafka = ReferenceCluster.start(
                ClusterSettings.builder().nodes(1).data(folder).build());
    }

    @AfterEach
    void close() {
        kafka.close();
    }

    @Test
    void aShareGroupDropsTheClaimedJobAndProcessesTheNewOneAndTheReplay() {
        assertThat(values("results")).containsExactly("acknowledged", "claimed");
        ProcessorEvents events = new ProcessorEvents();

        try (Processor processor = ShareProcessor.builder(kafka.bootstrapServers(), "workers")
                .on(
                        topic("jobs"),
                        (job, outputs) -> outputs.send(
                                topic("results"), job.key(), job.value() + " at " + job.topic() + "@" + job.offset()))
                .deadLetterTopic("jobs-dead")
                .replayTopic("jobs-replay")
                .ledgerTopicPrefix("ledger-")
                .listener(events)
                .build()) {
            processor.start();
            kafka.awaitLagZero("workers", "jobs", "jobs-replay");

            assertThat(processor.deadLetters().build().count(LetterFilter.all()).total())
                    .as("letters that are not replayed")
                    .isZero();
        }

        assertThat(values("results"))
                .containsExactlyInAnyOrder("acknowledged", "claimed", "new at jobs@3", "replayed at jobs@1");
        assertThat(values("jobs-dead")).containsExactly("replayed");
        assertThat(events.droppedRedeliveries()).isPositive();
    }

    @Test
    void retriesThatFailAsTheyWereBlamedPassTheLimitOfDeadLetters() {
        try (Processor processor = shop(new IllegalStateException("still a bad order"))) {
            processor.start();
            kafka.awaitLagZero("shop", "orders", "orders-retry");
        }

        assertThat(values("orders-dead")).containsExactlyInAnyOrder("a", "b", "c");
    }

    @Test
    void retriesThatFailInAnotherWayWaitAtTheLimit() {
        try (Processor processor = shop(new UnsupportedOperationException("a broken version"))) {
            processor.start();
            eventually("a dead letter, and a record that waits")
                    .until(() -> !values("orders-dead").isEmpty() && suspended.get() > 0);
        }

        assertThat(values("orders-dead")).hasSize(1);
    }

    /** The delay of the step limits the wait, whatever the header of the sample says. */
    private Processor shop(RuntimeException failure) {
        return ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "shop")
                .on(topic("orders"), (order, outputs) -> {
                    throw failure;
                })
                .maxAttempts(1)
                .retryTopic("orders-retry", Duration.ofMillis(1))
                .maxDeadLettersInARow(1)
                .deadLetterTopic("orders-dead")
                .listener(new ProcessorListener() {
                    @Override
                    public void onSuspendedRecords(int lane, int records) {
                        suspended.set(records);
                    }
                })
                .build();
    }

    private List<String> values(String topic) {
        return kafka.records(topic).stream().map(TopicRecord::value).toList();
    }

    private static Topic<String, String> topic(String name) {
        return Topic.of(name, Serdes::String, Serdes::String);
    }
}
