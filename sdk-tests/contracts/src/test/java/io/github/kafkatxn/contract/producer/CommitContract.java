package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.groupMetadata;
import static io.github.kafkatxn.contract.support.Calls.isWaitingIn;
import static io.github.kafkatxn.contract.support.Calls.rejection;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.contract.support.KafkaTarget.PendingResponses;
import io.github.kafkatxn.contract.support.KafkaTarget.ResponseControl;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/**
 * A commit makes all records and offsets of a transaction visible, or none. {@code commit()} succeeds only if the
 * coordinator has committed. If the outcome is unknown, the error is in doubt.
 */
abstract class CommitContract extends ProducerFixture {

    /** The group metadata has no member, as for a consumer that uses {@code assign}. */
    @Test
    void recordsAndOffsetsBecomeVisibleTogether() {
        String out = topic("out");
        TopicPartition in = new TopicPartition(topic("in"), 0);
        String group = unique("group");
        TransactionalProducer<String, String> producer = ready(settings());

        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");
        transaction
                .sendOffsetsToTransaction(Map.of(in, new OffsetAndMetadata(7)), groupMetadata(group, -1, ""))
                .orElseThrow();
        assertThat(probe().hasOpenTransaction(out)).as("open before the commit").isTrue();
        assertThat(probe().committedOffset(group, in)).isEmpty();
        TransactionStats stats = transaction.commit().orElseThrow();

        assertThat(stats.records()).isEqualTo(1);
        assertThat(probe().committedValues(out)).containsExactly("a");
        probe().awaitCommittedOffset(group, in, 7);
    }

    @Test
    void abortedRecordsAndOffsetsAreNeverVisible() {
        String out = topic("out");
        TopicPartition in = new TopicPartition(topic("in"), 0);
        String group = unique("group");
        TransactionalProducer<String, String> producer = ready(settings());

        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");
        transaction
                .sendOffsetsToTransaction(Map.of(in, new OffsetAndMetadata(7)), groupMetadata(group, -1, ""))
                .orElseThrow();
        transaction.abort().orElseThrow();
        commitRecord(producer, out, "b");

        assertThat(probe().committedValues(out)).containsExactly("b");
        assertThat(probe().committedOffset(group, in)).isEmpty();
    }

    @Test
    void closeAbortsAnOpenTransactionAndLeavesACommittedOne() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());

        Transaction<String, String> open = beginWithRecord(producer, out, "a");
        open.close();
        try (Transaction<String, String> next = beginWithRecord(producer, out, "b")) {
            assertThat(open.abort().isSuccess()).as("an abort after close").isTrue();
            open.close();
            next.commit().orElseThrow();
        }

        assertThat(probe().committedValues(out)).containsExactly("b");
        assertCanCommit(producer);
    }

    @Test
    void emptyTransactionsCanBeCommittedAndAborted() {
        TransactionalProducer<String, String> producer = ready(settings());

        producer.beginTransaction().orElseThrow().commit().orElseThrow();
        producer.beginTransaction().orElseThrow().abort().orElseThrow();
        producer.beginTransaction().orElseThrow().commit().orElseThrow();

        assertCanCommit(producer);
    }

    @Test
    void aProducerCommitsSeveralTransactionsInARow() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());

        for (String value : new String[] {"a", "b", "c", "d", "e"}) {
            commitRecord(producer, out, value);
        }

        assertThat(probe().committedValues(out)).containsExactly("a", "b", "c", "d", "e");
    }

    /** After an unanswered commit, only {@code commit()} is allowed. It returns the outcome. */
    @Test
    void onlyCommitIsAllowedAfterAnUnansweredCommit() {
        String out = topic("out");
        List<TxnError> doubts = new ArrayList<>();
        TransactionalProducer<String, String> producer =
                ready(withShortCallTimeout().listener(new TransactionListener() {
                    @Override
                    public void onInDoubt(String transactionalId, TxnError error) {
                        doubts.add(error);
                    }
                }));
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");

        try (Pause pause = pauseBrokers()) {
            TxnError unanswered = error(transaction.commit());
            assertThat(unanswered.action()).isEqualTo(Action.RETRY_CALL);
            assertThat(unanswered.inDoubt()).isTrue();
            assertThat(doubts).containsExactly(unanswered);

            transaction.close();
            assertRejectedInDoubt(error(transaction.abort()));
            assertRejectedInDoubt(error(producer.beginTransaction()));
            assertRejectedInDoubt(rejection(transaction.send(new ProducerRecord<>(out, "b"))));
            assertRejectedInDoubt(error(transaction.sendOffsetsToTransaction(
                    Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(1)), groupMetadata("g", -1, ""))));
            pause.resume();
        }

        assertThat(retry(transaction::commit).isSuccess()).isTrue();
        assertThat(probe().committedValues(out)).containsExactly("a");
        assertCanCommit(producer);
    }

    /**
     * After a commit in doubt, the application creates a new producer. The records and the offsets are then both
     * committed or both aborted.
     */
    @Test
    void aNewProducerSettlesACommitInDoubt() {
        RecordAndOffset sent = new RecordAndOffset();
        TransactionalProducer<String, String> producer = ready(withShortCallTimeout());
        Transaction<String, String> transaction = sent.begin(producer);

        try (Pause pause = pauseBrokers()) {
            assertThat(error(transaction.commit()).inDoubt()).isTrue();
            pause.resume();
        }
        TransactionalProducer<String, String> next = recreate(producer);

        sent.assertBothOrNeither();
        assertThat(error(transaction.commit()).action()).isEqualTo(Action.RECREATE);
        assertCanCommit(next);
    }

    /** The coordinator has committed, but its response is lost. A new producer does not change the outcome. */
    @Test
    void aNewProducerDoesNotChangeACompletedCommit() {
        RecordAndOffset sent = new RecordAndOffset();
        String clientId = unique("client");
        ResponseControl responses = responses();
        ProducerSettings.Builder settings =
                withShortCallTimeout().closeTimeout(Duration.ofSeconds(1)).property("client.id", clientId);
        TransactionalProducer<String, String> producer = ready(settings.properties(responses.clientConfig()));
        Transaction<String, String> transaction = sent.begin(producer);

        TransactionalProducer<String, String> next;
        try (PendingResponses held = responses.hold(ApiKey.END_TXN, clientId)) {
            assertThat(error(transaction.commit()).inDoubt()).isTrue();
            held.await();
            next = recreate(producer);
        }

        sent.assertCommitted();
        assertThat(error(transaction.commit()).action()).isEqualTo(Action.RECREATE);
        assertCanCommit(next);
    }

    /** The broker has aborted the transaction after its timeout. {@code commit()} fails. */
    @Test
    void aTransactionThatTimedOutIsNotReportedAsCommitted() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(withShortTransactionTimeout());
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");
        probe().awaitNoOpenTransaction(out);

        TxnError error = error(transaction.commit());

        assertThat(error.action()).isIn(Action.RECREATE, Action.ABORT_AND_REPLAY);
        assertThat(error.message()).contains("The transaction began", "transaction.timeout.ms=");
        assertThat(probe().committedValues(out)).isEmpty();
        assertCanCommit(recover(producer, transaction, error));
    }

    /** The interrupt flag is set before {@code commit()}. */
    @Test
    void anInterruptBeforeCommitDoesNotStopIt() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        Future<RecordMetadata> sent = transaction.send(new ProducerRecord<>(out, "a"));

        Thread.currentThread().interrupt();
        boolean committed = transaction.commit().isSuccess();

        assertThat(Thread.interrupted()).as("interrupt flag afterwards").isTrue();
        assertThat(committed).isTrue();
        assertThat(sent).isDone();
        assertThat(probe().committedValues(out)).containsExactly("a");
    }

    /** The thread is interrupted while {@code commit()} waits for the response. */
    @Test
    void anInterruptWhileCommitWaitsDoesNotStopIt() throws InterruptedException {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");
        Thread owner = Thread.currentThread();

        try (Pause pause = pauseBrokers()) {
            Thread interrupter = new Thread(() -> {
                eventually("a commit that waits").until(() -> isWaitingIn(owner, "commitTransaction"));
                owner.interrupt();
                // The producer has cleared the flag, and the commit still waits.
                eventually("a commit that still waits")
                        .until(() -> !owner.isInterrupted() && isWaitingIn(owner, "commitTransaction"));
                pause.resume();
            });
            interrupter.start();
            boolean committed = transaction.commit().isSuccess();
            assertThat(Thread.interrupted()).as("interrupt flag afterwards").isTrue();
            interrupter.join(Duration.ofSeconds(60).toMillis());
            assertThat(committed).isTrue();
        }
        assertThat(probe().committedValues(out)).containsExactly("a");
        assertCanCommit(producer);
    }

    /** The interrupt flag is set during init, sendOffsetsToTransaction and abort. All of them succeed. */
    @Test
    void anInterruptFailsOffsetsButDoesNotStopInitOrAbort() {
        String out = topic("out");
        TopicPartition in = new TopicPartition(topic("in"), 0);
        String group = unique("group");
        TransactionalProducer<String, String> producer = create(settings());

        Thread.currentThread().interrupt();
        assertThat(producer.init().isSuccess()).isTrue();
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        assertThat(transaction
                        .sendOffsetsToTransaction(Map.of(in, new OffsetAndMetadata(7)), groupMetadata(group, -1, ""))
                        .action())
                .contains(Action.ABORT_AND_REPLAY);
        assertThat(transaction.abort().isSuccess()).isTrue();
        Transaction<String, String> next = producer.beginTransaction().orElseThrow();
        assertThat(Thread.interrupted()).as("interrupt flag afterwards").isTrue();
        deliver(next, out, "b");
        next.commit().orElseThrow();

        assertThat(probe().committedValues(out)).containsExactly("b");
        assertThat(probe().committedOffset(group, in)).isEmpty();
    }

    private static void assertRejectedInDoubt(TxnError rejection) {
        assertThat(rejection.action()).isEqualTo(Action.RECREATE);
        assertThat(rejection.inDoubt()).isTrue();
        assertThat(rejection.message()).contains("repeat commit");
    }
}
