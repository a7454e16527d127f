package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.groupMetadata;
import static io.github.kafkatxn.contract.support.Calls.rejection;
import static io.github.kafkatxn.contract.support.Calls.whileThisThreadWaitsIn;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionListener.Outcome;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/**
 * {@code close()} returns within its timeout in every state. It aborts an open transaction, but not one whose commit
 * was sent.
 */
abstract class CloseContract extends ProducerFixture {
    /** For tests in which no broker answers. */
    private static final Duration SHORT = Duration.ofSeconds(1);

    /** For tests in which the brokers answer, even on a slow machine. */
    private static final Duration LONG = Duration.ofSeconds(60);

    /**
     * A producer is closed with an open transaction. A read_committed consumer does not have to wait for the
     * transaction timeout.
     */
    @Test
    void closeAbortsAnOpenTransaction() {
        String out = topic("out");
        Outcomes ended = new Outcomes();
        TransactionalProducer<String, String> producer = ready(settings().listener(ended));
        beginWithRecord(producer, out, "a");
        assertThat(probe().hasOpenTransaction(out)).isTrue();

        assertThat(producer.close(LONG).isSuccess()).isTrue();

        assertThat(probe().committedValues(out)).isEmpty();
        assertThat(ended.outcomes).containsExactly(TransactionListener.Outcome.ABORTED);
    }

    /** A producer is closed while a record is still in its buffer. The record does not become visible. */
    @Test
    void closeAbortsATransactionWithABufferedRecord() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings().property("linger.ms", 2_000));
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        var sent = transaction.send(new ProducerRecord<>(out, "a"));

        assertThat(producer.close(LONG).isSuccess()).isTrue();

        assertThat(sent).isDone();
        assertThat(probe().committedValues(out)).isEmpty();
    }

    /** An empty transaction does not delay {@code close()}. */
    @Test
    void closeDoesNotWaitForAnEmptyTransaction() {
        Outcomes ended = new Outcomes();
        TransactionalProducer<String, String> producer = ready(settings().listener(ended));
        producer.beginTransaction().orElseThrow();

        assertThat(producer.close(Duration.ofSeconds(30)).orElseThrow()).isLessThan(Duration.ofSeconds(15));

        assertThat(ended.outcomes).containsExactly(TransactionListener.Outcome.ABORTED);
    }

    /** {@code close()} may be called twice, with the interrupt flag set, and before {@code init()}. */
    @Test
    void closeMayBeRepeatedAndInterrupted() {
        TransactionalProducer<String, String> producer = ready(settings());

        Thread.currentThread().interrupt();
        assertThat(producer.close(LONG).isSuccess()).isTrue();
        assertThat(Thread.interrupted()).as("interrupt flag afterwards").isTrue();

        assertThat(producer.close(LONG).isSuccess()).isTrue();
        assertThat(create(settings()).close(LONG).isSuccess()).as("before init").isTrue();
    }

    /**
     * Another thread closes the producer while the owner still adds records. The next calls of the owner return
     * {@code RECREATE}.
     */
    @Test
    void closeFromAnotherThreadAbortsTheTransaction() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");

        CompletableFuture.runAsync(producer::close, OWN_THREAD)
                .orTimeout(60, TimeUnit.SECONDS)
                .join();

        assertThat(rejection(transaction.send(new ProducerRecord<>(out, "b"))).action())
                .isEqualTo(Action.RECREATE);
        TxnError commit = error(transaction.commit());
        assertThat(commit.action()).isEqualTo(Action.RECREATE);
        assertThat(commit.inDoubt()).isFalse();
        assertThat(probe().committedValues(out)).isEmpty();
    }

    /**
     * Another thread closes the producer during a commit. The response arrives within the close timeout, and the commit
     * succeeds.
     */
    @Test
    void closeWaitsForARunningCommit() {
        String out = topic("out");
        Outcomes ended = new Outcomes();
        TransactionalProducer<String, String> producer = ready(settings().listener(ended));
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");

        CompletableFuture<TxnResult<Duration>> closed;
        TxnResult<TransactionStats> commit;
        try (Pause pause = pauseBrokers()) {
            closed = whileThisThreadWaitsIn("commitTransaction", () -> {
                CompletableFuture<TxnResult<Duration>> closing =
                        CompletableFuture.supplyAsync(() -> producer.close(LONG), OWN_THREAD);
                eventually("a closed producer")
                        .until(() ->
                                error(producer.beginTransaction()).message().contains("closed"));
                pause.resume();
                return closing;
            });
            commit = transaction.commit();
        }

        assertThat(closed.orTimeout(60, TimeUnit.SECONDS).join().isSuccess()).isTrue();
        assertThat(commit.isSuccess()).as(commit.toString()).isTrue();
        assertThat(probe().committedValues(out)).containsExactly("a");
        assertThat(ended.outcomes).containsExactly(TransactionListener.Outcome.COMMITTED);
    }

    /** Another thread closes the producer during a commit, and no response arrives. The commit is in doubt. */
    @Test
    void aCommitIsInDoubtIfCloseStopsWaitingForIt() {
        RecordAndOffset sent = new RecordAndOffset();
        Outcomes ended = new Outcomes();
        TransactionalProducer<String, String> producer = ready(settings().listener(ended));
        Transaction<String, String> transaction = sent.begin(producer);

        CompletableFuture<TxnResult<Duration>> closed;
        TxnError commit;
        try (Pause pause = pauseBrokers()) {
            closed = whileThisThreadWaitsIn(
                    "commitTransaction", () -> CompletableFuture.supplyAsync(() -> producer.close(SHORT), OWN_THREAD));
            commit = error(transaction.commit());
            closed.orTimeout(60, TimeUnit.SECONDS).join();
            pause.resume();
        }

        assertThat(commit.action()).isEqualTo(Action.RECREATE);
        assertThat(commit.inDoubt()).as(commit.message()).isTrue();
        assertThat(ended.outcomes).containsExactly(TransactionListener.Outcome.ABANDONED);
        TransactionalProducer<String, String> next = recreate(producer);
        sent.assertBothOrNeither();
        assertCanCommit(next);
    }

    /**
     * A commit is in doubt when the producer is closed. {@code close()} waits for the response, and the transaction is
     * committed.
     */
    @Test
    void closeDoesNotAbortACommitInDoubt() {
        String out = topic("out");
        Outcomes ended = new Outcomes();
        TransactionalProducer<String, String> producer =
                ready(withShortCallTimeout().listener(ended));
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");
        try (Pause pause = pauseBrokers()) {
            assertThat(error(transaction.commit()).inDoubt()).isTrue();
            pause.resume();
        }

        assertThat(producer.close(LONG).isSuccess()).isTrue();

        assertThat(probe().committedValues(out)).containsExactly("a");
        assertThat(ended.outcomes).containsExactly(TransactionListener.Outcome.ABANDONED);
    }

    /**
     * Another thread closes the producer while {@code commit()} waits for the delivery of a record. The transaction is
     * not committed.
     */
    @Test
    void closeEndsARunningFlush() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");

        TxnError commit;
        try (Pause pause = pauseBrokers()) {
            var sent = transaction.send(new ProducerRecord<>(out, "b"));
            CompletableFuture<TxnResult<Duration>> closed = whileThisThreadWaitsIn(
                    "flush", () -> CompletableFuture.supplyAsync(() -> producer.close(SHORT), OWN_THREAD));
            commit = error(transaction.commit());
            closed.orTimeout(60, TimeUnit.SECONDS).join();
            assertThat(sent).isDone();
            pause.resume();
        }

        assertThat(commit.action()).isEqualTo(Action.RECREATE);
        assertThat(commit.inDoubt()).as(commit.message()).isFalse();
        assertCanCommit(recreate(producer));
        assertThat(probe().committedValues(out)).isEmpty();
    }

    /** Another thread closes the producer while the owner sends offsets, and no broker answers. */
    @Test
    void closeEndsARunningSendOffsetsToTransaction() {
        TransactionalProducer<String, String> producer =
                ready(settings().callTimeout(Duration.ofMinutes(5)).property("max.block.ms", 300_000));
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        // The first call finds the group coordinator, so the second one only waits for its response.
        var offsets = Map.of(new TopicPartition(topic("in"), 0), new OffsetAndMetadata(1));
        transaction
                .sendOffsetsToTransaction(offsets, groupMetadata("g", -1, ""))
                .orElseThrow();

        TxnError unanswered;
        try (Pause pause = pauseBrokers()) {
            CompletableFuture<TxnResult<Duration>> closed = whileThisThreadWaitsIn(
                    "sendOffsetsToTransaction",
                    () -> CompletableFuture.supplyAsync(() -> producer.close(SHORT), OWN_THREAD));
            unanswered = error(transaction.sendOffsetsToTransaction(offsets, groupMetadata("g", -1, "")));
            closed.orTimeout(60, TimeUnit.SECONDS).join();
            pause.resume();
        }

        assertThat(unanswered.action()).isEqualTo(Action.RECREATE);
    }

    /**
     * No broker answers the abort. {@code close()} still returns within its timeout, and a new producer ends the
     * transaction.
     */
    @Test
    void closeReturnsAlthoughNoBrokerAnswers() {
        String out = topic("out");
        Outcomes ended = new Outcomes();
        TransactionalProducer<String, String> producer =
                ready(withShortCallTimeout().listener(ended));
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");
        // A usage error, so that the transaction has to be aborted.
        TxnResult<?> rejected = transaction.sendOffsetsToTransaction(
                Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(1)), groupMetadata("g", 3, ""));
        assertThat(rejected.isSuccess()).isFalse();

        try (Pause pause = pauseBrokers()) {
            assertThat(producer.close(Duration.ofSeconds(4)).isSuccess()).isTrue();
            assertThat(ended.outcomes).containsExactly(TransactionListener.Outcome.ABANDONED);
            pause.resume();
        }

        TransactionalProducer<String, String> next = recreate(producer);
        assertThat(probe().committedValues(out)).isEmpty();
        assertCanCommit(next);
    }

    /** Another producer has fenced this one before it is closed. */
    @Test
    void aFencedProducerCanBeClosed() {
        String out = topic("out");
        Outcomes ended = new Outcomes();
        TransactionalProducer<String, String> producer = ready(settings().listener(ended));
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");
        ready(producer.settings().toBuilder());
        assertThat(error(transaction.commit()).action()).isEqualTo(Action.RECREATE);

        assertThat(producer.close(LONG).isSuccess()).isTrue();

        assertThat(ended.outcomes).containsExactly(TransactionListener.Outcome.ABANDONED);
        assertThat(probe().committedValues(out)).isEmpty();
    }

    /** An abort was not answered in time. {@code close()} completes it. */
    @Test
    void closeCompletesAnUnansweredAbort() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(withShortCallTimeout());
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");
        try (Pause pause = pauseBrokers()) {
            assertThat(error(transaction.abort()).action()).isEqualTo(Action.RETRY_CALL);
            pause.resume();
        }

        assertThat(producer.close(LONG).isSuccess()).isTrue();

        assertThat(probe().committedValues(out)).isEmpty();
    }

    private static final class Outcomes implements TransactionListener {
        final List<Outcome> outcomes = new CopyOnWriteArrayList<>();

        @Override
        public void onEnd(String transactionalId, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
            outcomes.add(outcome);
        }
    }
}
