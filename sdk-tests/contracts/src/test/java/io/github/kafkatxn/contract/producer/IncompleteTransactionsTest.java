package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.groupMetadata;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnResult;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/**
 * {@code commit()} never commits only a part of the records. Applications that used {@code KafkaProducer} ignore the
 * futures of {@code send}, because its {@code commitTransaction} reports every failed record.
 */
@SuppressWarnings("FutureReturnValueIgnored")
@OnCluster(REFERENCE)
class IncompleteTransactionsTest extends ProducerFixture {
    /** For example with a parallel stream. {@code KafkaProducer} accepts records from every thread. */
    @Test
    void commitFailsIfARecordOfAnotherThreadWasRejected() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        transaction.send(new ProducerRecord<>(out, "debit"));
        CompletableFuture.runAsync(() -> transaction.send(new ProducerRecord<>(out, "credit")), OWN_THREAD)
                .join();

        assertAllOrNothing(transaction, out);
    }

    /** {@code KafkaProducer} accepts records from a callback. */
    @Test
    void commitFailsIfARecordOfACallbackWasRejected() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        CompletableFuture<Void> called = new CompletableFuture<>();
        transaction.send(new ProducerRecord<>(out, "debit"), (metadata, exception) -> {
            transaction.send(new ProducerRecord<>(out, "credit"));
            called.complete(null);
        });
        eventually("the callback").until(called::isDone);

        assertAllOrNothing(transaction, out);
    }

    /** Without its offsets, the input would be processed again. */
    @Test
    void commitFailsIfOffsetsOfAnotherThreadWereRejected() {
        String out = topic("out");
        Transaction<String, String> transaction = beginWithRecord(ready(settings()), out, "debit");
        var offsets = Map.of(new TopicPartition(topic("in"), 0), new OffsetAndMetadata(1));
        CompletableFuture.runAsync(
                        () -> transaction.sendOffsetsToTransaction(offsets, groupMetadata("bank", -1, "")), OWN_THREAD)
                .join();

        assertThat(error(transaction.commit()).message()).contains("does not own", "Next: abort the transaction");
        transaction.abort().orElseThrow();
        assertThat(probe().committedValues(out)).isEmpty();
    }

    private void assertAllOrNothing(Transaction<String, String> transaction, String topic) {
        TxnResult<TransactionStats> commit = transaction.commit();
        if (!commit.isSuccess()) {
            transaction.abort().orElseThrow();
        }
        assertThat(probe().committedValues(topic))
                .as("records after %s", commit)
                .isEqualTo(commit.isSuccess() ? List.of("debit", "credit") : List.of());
    }
}
