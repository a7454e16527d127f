package io.github.kafkatxn.producer.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.client.RetryClock;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.internal.offsets.KnownTopicIds;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

class ImplicitAbortsTest {
    private static final long MINUTE = Duration.ofMinutes(1).toNanos();

    /** No error of a broker makes KafkaProducer refuse a commit in this way at a moment that a test can choose. */
    @Test
    void aCommitThatAbortsByItselfReportsThatToTheGuard() {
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
                new KnownTopicIds(Duration.ofMinutes(5)));
        core.moveTo(ProducerState.READY);
        List<String> reports = new ArrayList<>();
        try (var transaction = new BareTransaction<>(core)) {
            transaction.guardWith(new TransactionGuard() {
                @Override
                public void abortedImplicitly(long records, boolean hasInputs, TxnError failure) {
                    reports.add(records + " record: " + failure.description());
                }
            });
            core.begin(transaction);
            var _ = transaction.send(new ProducerRecord<>("out", "a"));

            assertThat(transaction.commit().action()).contains(Action.ABORT_AND_REPLAY);
            assertThat(client.transactionAborted()).isTrue();
        } finally {
            ProducerClose.close(core, Duration.ofSeconds(10));
        }

        assertThat(reports).singleElement().asString().contains("1 record", "no reason");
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
}
