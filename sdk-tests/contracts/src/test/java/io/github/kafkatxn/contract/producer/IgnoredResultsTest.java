package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.groupMetadata;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.producer.internal.core.BareProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import io.github.resilience4j.retry.RetryConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The log or the next result shows the usual slips of a new user. A right program beside each one sees nothing new. */
@OnCluster(REFERENCE)
@SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
class IgnoredResultsTest extends ProducerFixture {
    private static final Duration LONG = Duration.ofSeconds(30);
    private static final String TOO_LARGE = "x".repeat(2_000_000);

    private CapturedLog log;
    private String out;

    @BeforeEach
    void captureLog() {
        out = topic("out");
        log = new CapturedLog();
    }

    @AfterEach
    void closeLog() {
        log.close();
    }

    @Test
    void anIgnoredCommitLeavesAWarningWithAllRecordsAndTheCause() {
        TransactionalProducer<String, String> producer = ready(settings());
        try (var transaction = beginWithRecord(producer, out, "a")) {
            transaction.send(new ProducerRecord<>(out, TOO_LARGE));
            transaction.send(new ProducerRecord<>(out, "rejected after the failure"));
            var _ = transaction.commit();
        }

        assertThat(warnings())
                .singleElement()
                .asString()
                .contains(producer.settings().transactionalId(), "with 3 records", "RecordTooLargeException")
                .contains("must be processed again");
    }

    @Test
    void aForgottenCommitLeavesOneWarningAMinuteAlsoAfterRecreate() {
        TransactionalProducer<String, String> producer = ready(settings());
        beginWithRecord(producer, out, "a").close();
        beginWithRecord(producer, out, "b").close();
        beginWithRecord(recreate(producer), out, "c").close();

        assertThat(warnings()).singleElement().asString().contains("with 1 record.", "closed without a commit");
    }

    @Test
    void aForgottenCommitOfOffsetsLeavesAWarning() {
        var offsets = Map.of(new TopicPartition(out, 0), new OffsetAndMetadata(7));
        try (var transaction = ready(settings()).beginTransaction().orElseThrow()) {
            transaction
                    .sendOffsetsToTransaction(offsets, groupMetadata(unique("group"), -1, ""))
                    .orElseThrow();
        }

        assertThat(warnings()).singleElement().asString().contains("with 0 records, and with offsets");
    }

    @Test
    void aProgramThatEndsItsTransactionsItselfGetsNoWarning() {
        TransactionalProducer<String, String> producer = ready(settings());
        producer.beginTransaction().orElseThrow().close();
        try (var committed = beginWithRecord(producer, out, "committed")) {
            committed.commit().orElseThrow();
        }
        try (var aborted = beginWithRecord(producer, out, "aborted")) {
            aborted.send(new ProducerRecord<>(out, TOO_LARGE));
            assertThat(aborted.commit().isSuccess()).isFalse();
            aborted.abort().orElseThrow();
        }
        Transaction<String, String> replaced = beginWithRecord(producer, out, "replaced");
        TransactionalProducer<String, String> next = recreate(producer);
        replaced.close();
        Transaction<String, String> closed = beginWithRecord(next, out, "closed");
        next.close();
        closed.close();

        assertThat(warnings()).isEmpty();
        assertThat(probe().committedValues(out)).containsExactly("committed");
    }

    @Test
    void aCloseThatOnlyRepeatsTheAbortOfTheProgramGetsNoWarning() {
        try (var transaction = beginWithRecord(withShortWaits(), out, "a")) {
            FaultRule held = cluster().faults().on(ApiKey.END_TXN).everyTime().holdAnswer();
            assertThat(transaction.abort().action()).contains(Action.RETRY_CALL);
            held.awaitHit();
            held.remove();
        }

        assertThat(log.lines("aborted a transaction")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theAbortOfAFencedProducerLogsOneLine(boolean callsAbort) {
        try (var transaction = beginWithRecord(ready(settings()), out, "a")) {
            cluster().faults().on(ApiKey.END_TXN).answerWith(Errors.PRODUCER_FENCED);
            if (callsAbort) {
                assertThat(transaction.abort().action()).contains(Action.RECREATE);
            }
        }

        assertThat(log.lines("abort failed")).singleElement().asString().contains("ProducerFencedException");
    }

    @Test
    void eachUnansweredAbortLogsOneLine() {
        FaultRule held = cluster().faults().on(ApiKey.END_TXN).everyTime().holdAnswer();
        try (var transaction = beginWithRecord(withShortWaits(), out, "a")) {
            assertThat(transaction.abort().action()).contains(Action.RETRY_CALL);
            assertThat(log.lines("abort failed")).hasSize(1);
        }
        held.remove();

        assertThat(log.lines("abort failed")).hasSize(2);
    }

    @Test
    void aPartOfTheLibraryReportsAnUnansweredAbortItself() {
        var settings = withCallTimeout(Duration.ofSeconds(1)).build();
        try (var producer =
                BareProducer.<String, String>create(settings, StringSerializer::new, StringSerializer::new)) {
            TxnResult.repeat(producer::init, () -> true).orElseThrow();
            var transaction = producer.beginTransaction().orElseThrow();
            transaction.send(new ProducerRecord<>(out, "a"));
            FaultRule held = cluster().faults().on(ApiKey.END_TXN).everyTime().holdAnswer();
            eventually("the record")
                    .until(() -> !cluster()
                            .requests()
                            .on(ApiKey.PRODUCE)
                            .topic(out)
                            .list()
                            .isEmpty());

            assertThat(transaction.abort().action()).contains(Action.RETRY_CALL);
            held.remove();
        }

        assertThat(log.lines("abort failed")).isEmpty();
    }

    @Test
    void aPoolWarnsOnceOfEachKindOfFailedBatch() {
        try (var pool = pool()) {
            assertThat(send(pool, TOO_LARGE)).isInstanceOf(BatchResult.NotCommitted.class);
            assertThat(send(pool, TOO_LARGE)).isInstanceOf(BatchResult.NotCommitted.class);
            cluster().faults().on(ApiKey.END_TXN).answerWith(Errors.UNKNOWN_SERVER_ERROR);
            assertThat(send(pool, "a")).isInstanceOf(BatchResult.InDoubt.class);
        }

        assertThat(log.lines("run() returns"))
                .satisfiesExactly(
                        line -> assertThat(line).contains("NotCommitted for a batch with 1 record", "TooLarge"),
                        line -> assertThat(line).contains("InDoubt for a batch with 1 record"));
    }

    @Test
    void aPoolDoesNotWarnOfABatchThatItCommitsInASecondAttempt() {
        try (var pool = pool()) {
            cluster().faults().on(ApiKey.END_TXN).answerWith(Errors.TRANSACTION_ABORTABLE);

            assertThat(send(pool, "a")).isInstanceOf(BatchResult.Committed.class);
        }

        assertThat(warnings()).isEmpty();
    }

    @Test
    void theAdviceForAMisspeltTopicBeginsWithThatTopic() {
        TransactionalProducer<String, String> producer = withShortWaits();
        String misspelt = unique("paymnets");
        eventually("an answer about the topic")
                .until(() -> error(producer.partitionsFor(misspelt)).cause().getCause()
                        instanceof UnknownTopicOrPartitionException);

        TxnError error = commitOneRecord(producer, misspelt);

        assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
        assertThat(error.description()).contains(misspelt);
        assertThat(error.nextStep()).startsWith("create the topic, or correct its name. Then abort the transaction");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anInitThatTimesOutDoesNotBlameTheTransactionTimeout(boolean settingsAreForbidden) {
        assertCanCommit(ready(settings())); // The cluster now has a coordinator.
        cluster().faults().on(ApiKey.INIT_PRODUCER_ID).everyTime().hold();
        var settings = cluster().faults().on(ApiKey.DESCRIBE_CONFIGS).everyTime();
        var _ = settingsAreForbidden ? settings.answerWith(Errors.CLUSTER_AUTHORIZATION_FAILED) : settings.hold();

        TxnError error = error(create(withCallTimeout(Duration.ofSeconds(2))).init());
        cluster().faults().clear();

        assertThat(error.action()).isEqualTo(Action.RETRY_CALL);
        assertThat(error.message()).doesNotContain("transaction.max.timeout.ms");
    }

    @Test
    void aRefusedInitNamesTheMaximumAlsoIfTheSettingsAreForbidden() {
        cluster().faults().on(ApiKey.DESCRIBE_CONFIGS).everyTime().answerWith(Errors.CLUSTER_AUTHORIZATION_FAILED);

        TxnError error =
                error(create(settings().transactionTimeout(Duration.ofDays(2))).init());

        assertThat(error.message()).contains("does not exceed the brokers' transaction.max.timeout.ms");
    }

    @Test
    void theAdviceInAnOutageDoesNotBlameTheTopic() {
        TransactionalProducer<String, String> producer = withShortWaits();
        FaultRule silent =
                cluster().faults().on(ApiKey.METADATA).topic(out).everyTime().hold();

        TxnError error = commitOneRecord(producer, out);
        silent.awaitHit();
        silent.remove();

        assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
        assertThat(error.nextStep()).startsWith("abort the transaction");
    }

    private static TxnError commitOneRecord(TransactionalProducer<String, String> producer, String topic) {
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        transaction.send(new ProducerRecord<>(topic, "a"));
        return error(transaction.commit());
    }

    private TransactionalProducer<String, String> withShortWaits() {
        TransactionalProducer<String, String> producer = create(settings()
                .property("max.block.ms", 300)
                .retry(RetryConfig.custom().maxAttempts(1).build()));
        eventually("the init").until(() -> producer.init().isSuccess());
        return producer;
    }

    private TransactionPool<String, String> pool() {
        return TransactionPool.start(settings().build(), 1, StringSerializer::new, StringSerializer::new);
    }

    private BatchResult send(TransactionPool<String, String> pool, String value) {
        return pool.run(LONG, batch -> batch.send(new ProducerRecord<>(out, value)));
    }

    private List<String> warnings() {
        return log.lines("WARN io.github.kafkatxn.producer");
    }
}
