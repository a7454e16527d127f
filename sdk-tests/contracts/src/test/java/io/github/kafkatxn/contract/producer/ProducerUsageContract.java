package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.groupMetadata;
import static io.github.kafkatxn.contract.support.Calls.rejection;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/**
 * A call that is not allowed now, or not on this thread, is rejected immediately. The error names the allowed call. The
 * open transaction can still be committed.
 */
abstract class ProducerUsageContract extends ProducerFixture {
    private static final Map<TopicPartition, OffsetAndMetadata> OFFSETS =
            Map.of(new TopicPartition("in", 0), new OffsetAndMetadata(1));
    private static final ConsumerGroupMetadata GROUP = groupMetadata("group", -1, "");

    @Test
    void beginTransactionRequiresInit() {
        TransactionalProducer<String, String> producer = create(settings());

        assertThat(error(producer.beginTransaction()).message()).contains("init()");
        assertThat(producer.metrics()).isEmpty();

        producer.init().orElseThrow();
        assertThat(producer.metrics()).isNotEmpty();
        assertThat(producer.init().isSuccess()).as("a second init").isTrue();
        assertCanCommit(producer);
    }

    @Test
    void aSecondTransactionIsRejectedWhileOneIsOpen() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");

        TxnError error = error(producer.beginTransaction());
        assertThat(error.action()).isEqualTo(Action.STOP);
        assertThat(error.message()).contains("a transaction is open", "recreate()");
        assertThat(error(producer.init()).message()).contains("a transaction is open");

        deliver(transaction, out, "b");
        transaction.commit().orElseThrow();
        assertThat(probe().committedValues(out)).containsExactly("a", "b");
    }

    @Test
    void aTransactionCannotBeUsedAfterItsEnd() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> stale = producer.beginTransaction().orElseThrow();
        stale.commit().orElseThrow();
        Transaction<String, String> open = beginWithRecord(producer, out, "a");

        for (TxnError error : everyCall(stale, out)) {
            assertThat(error.action()).isEqualTo(Action.STOP);
            assertThat(error.message()).contains("has ended");
        }

        open.commit().orElseThrow();
        assertThat(probe().committedValues(out)).containsExactly("a");
    }

    @Test
    void anotherThreadMayNotUseTheTransaction() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = beginWithRecord(producer, out, "a");

        for (TxnError error : CompletableFuture.supplyAsync(() -> everyCall(transaction, out), OWN_THREAD)
                .join()) {
            assertThat(error.action()).isEqualTo(Action.STOP);
            assertThat(error.message()).contains(Thread.currentThread().getName(), "does not own");
        }

        // The record of the other thread is missing.
        assertThat(error(transaction.commit()).action()).isEqualTo(Action.STOP);
        transaction.abort().orElseThrow();
        assertThat(probe().committedValues(out)).isEmpty();
    }

    @Test
    void allCallsAreRejectedAfterClose() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        producer.close();

        for (TxnError error : everyCall(transaction, out)) {
            assertThat(error.action()).isEqualTo(Action.RECREATE);
            assertThat(error.message()).contains("closed");
        }
        assertThat(error(producer.beginTransaction()).message()).contains("closed");
        assertThat(error(producer.init()).message()).contains("closed");
        assertCanCommit(recreate(producer));
    }

    @Test
    void aProducerClosedBeforeInitStaysClosed() {
        TransactionalProducer<String, String> producer = create(settings());
        producer.close();

        assertThat(error(producer.init()).message()).contains("closed");
        assertThat(error(producer.beginTransaction()).message()).contains("closed");
        assertThat(producer.metrics()).isEmpty();
    }

    private static List<TxnError> everyCall(Transaction<String, String> transaction, String topic) {
        TxnResult<?> offsets = transaction.sendOffsetsToTransaction(OFFSETS, GROUP);
        return List.of(
                rejection(transaction.send(new ProducerRecord<>(topic, "refused"))),
                error(offsets),
                error(transaction.commit()),
                error(transaction.abort()));
    }
}
