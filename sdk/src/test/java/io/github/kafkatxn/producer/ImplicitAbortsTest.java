package io.github.kafkatxn.producer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.client.RetryClock;
import io.github.kafkatxn.producer.internal.KnownTopicIds;
import io.github.kafkatxn.result.Action;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("captures the log")
class ImplicitAbortsTest {
    private static final long MINUTE = Duration.ofMinutes(1).toNanos();

    @Test
    void aCommitThatAbortsByItselfWarnsAnApplication() {
        assertThat(warningsOfACommitThatAborts(new ImplicitAborts()))
                .singleElement()
                .asString()
                .contains("id: aborted a transaction with 1 record", "no reason");
    }

    @Test
    void aCommitThatAbortsByItselfDoesNotWarnAPartOfTheLibrary() {
        ImplicitAborts aborts = new ImplicitAborts();
        aborts.silence();

        assertThat(warningsOfACommitThatAborts(aborts)).isEmpty();
    }

    @Test
    void theNextWarningCountsWhatTheLastMinuteHasLeftOut() {
        UncommittedWarnings warnings = new UncommittedWarnings();

        assertThat(warnings.count(1, 0).orElseThrow()).doesNotContain("Left out");
        assertThat(warnings.count(10, 1)).isEmpty();
        assertThat(warnings.count(20, MINUTE)).isEmpty();
        assertThat(warnings.count(1, MINUTE + 1).orElseThrow()).endsWith(": 2, with 30 records.");
        assertThat(warnings.count(1, 3 * MINUTE).orElseThrow()).doesNotContain("Left out");
    }

    /** No error of a broker makes KafkaProducer refuse a commit in this way at a moment that a test can choose. */
    private static List<String> warningsOfACommitThatAborts(ImplicitAborts aborts) {
        var settings = ProducerSettings.builder()
                .bootstrapServers("localhost:1")
                .transactionalId("id")
                .build();
        var client = new MockProducer<>(true, null, new StringSerializer(), new StringSerializer());
        client.initTransactions();
        client.commitTransactionException = new KafkaException("no reason");
        var core = new ProducerCore<>(
                settings,
                client,
                new RetryClock(),
                new ListenerNotifier("id", List.of()),
                new InputAdvice(),
                aborts,
                new KnownTopicIds(Duration.ofMinutes(5)));
        core.moveTo(ProducerState.READY);
        PrintStream before = System.err;
        var log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, UTF_8));
        try (var transaction = new Transaction<>(core)) {
            core.begin(transaction);
            var unused = transaction.send(new ProducerRecord<>("out", "a"));

            assertThat(transaction.commit().action()).contains(Action.ABORT_AND_REPLAY);
            assertThat(client.transactionAborted()).isTrue();
        } finally {
            System.setErr(before);
            ProducerClose.close(core, Duration.ofSeconds(10));
        }
        return log.toString(UTF_8)
                .lines()
                .filter(line -> line.contains("aborted"))
                .toList();
    }
}
