package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.failure;
import static io.github.kafkatxn.contract.support.Calls.fetchMetadata;
import static io.github.kafkatxn.contract.support.Calls.rejection;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SerializationException;
import org.junit.jupiter.api.Test;

/**
 * A send callback can neither hide a failure nor block the producer. If it throws, the transaction fails. Calls of the
 * producer from the callback are rejected. If it blocks, all other calls still return within their timeouts.
 */
abstract class CallbackContract extends ProducerFixture {

    @Test
    void aCallbackRunsOnce() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        AtomicInteger called = new AtomicInteger();

        Future<RecordMetadata> sent =
                transaction.send(new ProducerRecord<>(out, "a"), (metadata, exception) -> called.incrementAndGet());
        assertThat(failure(sent)).isEmpty();
        transaction.commit().orElseThrow();

        assertThat(called).hasValue(1);
    }

    /**
     * KafkaProducer throws the exception of a serializer from {@code send}; here only the callback and the future get
     * it.
     */
    @Test
    @SuppressWarnings({"unchecked", "rawtypes"})
    void theCallbackGetsTheExceptionOfTheSerializer() {
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        List<Exception> exceptions = new ArrayList<>();

        Future<RecordMetadata> sent = ((Transaction) transaction)
                .send(new ProducerRecord(topic("out"), 42), (metadata, exception) -> {
                    assertThat(metadata.offset()).isEqualTo(-1);
                    exceptions.add(exception);
                });

        assertThat(exceptions).containsExactly((Exception) failure(sent).orElseThrow());
        assertThat(exceptions.get(0)).hasCauseInstanceOf(SerializationException.class);
        transaction.abort().orElseThrow();
    }

    /** The transaction has failed already, or another thread owns it. */
    @Test
    void theCallbackOfARejectedRecordIsCalled() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        List<Exception> exceptions = new ArrayList<>();
        Callback callback = (metadata, exception) -> exceptions.add(exception);

        Throwable ofOtherThread = CompletableFuture.supplyAsync(
                        () -> failure(transaction.send(new ProducerRecord<>(out, "a"), callback)), OWN_THREAD)
                .join()
                .orElseThrow();
        assertThat(exceptions).containsExactly((Exception) ofOtherThread);

        assertThat(transaction.failure()).isPresent();
        Future<RecordMetadata> afterFailure = transaction.send(new ProducerRecord<>(out, "a"), callback);
        assertThat(exceptions).hasSize(2).last().isEqualTo(failure(afterFailure).orElseThrow());
        transaction.abort().orElseThrow();
    }

    /** Otherwise it would call itself until the stack overflows. */
    @Test
    void aCallbackThatSendsAgainIsNotCalledAgain() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings().property("max.request.size", 2_000));
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        ProducerRecord<String, String> tooLarge = new ProducerRecord<>(out, "x".repeat(5_000));
        List<Future<RecordMetadata>> again = new ArrayList<>();
        Callback sendsAgain = new Callback() {
            @Override
            public void onCompletion(RecordMetadata metadata, Exception exception) {
                again.add(transaction.send(tooLarge, this));
            }
        };

        assertThat(failure(transaction.send(tooLarge, sendsAgain))).isPresent();

        assertThat(again)
                .singleElement()
                .satisfies(sent -> assertThat(rejection(sent).message()).contains("called from a send callback"));
        transaction.abort().orElseThrow();
    }

    @Test
    void theCallbackMayBeNull() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();

        assertThat(failure(transaction.send(new ProducerRecord<>(out, "a"), null)))
                .isEmpty();
        transaction.commit().orElseThrow();

        assertThat(probe().committedValues(out)).containsExactly("a");
    }

    /** The error is that of the record, not the exception of the callback. */
    @Test
    void aCallbackThatThrowsDoesNotHideTheFailedRecord() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings().property("max.request.size", 2_000));
        Transaction<String, String> transaction = beginWithRecord(producer, out, "small");

        assertThat(failure(transaction.send(new ProducerRecord<>(out, "x".repeat(5_000)), (metadata, exception) -> {
                    throw new IllegalStateException("from the callback");
                })))
                .isPresent();
        TxnError error = error(transaction.commit());

        assertThat(error.cause()).isInstanceOf(RecordTooLargeException.class);
        transaction.abort().orElseThrow();
        assertThat(probe().committedValues(out)).isEmpty();
        assertCanCommit(producer);
    }

    @Test
    void aCallbackThatThrowsFailsTheTransaction() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();

        Future<RecordMetadata> sent = transaction.send(new ProducerRecord<>(out, "a"), (metadata, exception) -> {
            throw new AssertionError("from the callback");
        });
        TxnError error = error(transaction.commit());

        assertThat(sent).isDone();
        assertThat(error.cause()).hasRootCauseMessage("from the callback");
        assertThat(transaction.abort().isSuccess()).isTrue();
        assertThat(probe().committedValues(out)).isEmpty();
        assertCanCommit(producer);
    }

    /** The callback runs on the I/O thread of KafkaProducer. */
    @Test
    void callsFromACallbackAreRejected() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        List<TxnError> rejected = new ArrayList<>();

        Future<RecordMetadata> sent = transaction.send(
                new ProducerRecord<>(out, "a"),
                (metadata, exception) -> callAllMethods(producer, transaction, rejected));
        assertThat(failure(sent)).isEmpty();
        // The record of the callback is missing.
        assertThat(error(transaction.commit()).action()).isEqualTo(Action.STOP);
        transaction.abort().orElseThrow();

        assertRejected(rejected);
        assertThat(probe().committedValues(out)).isEmpty();
        assertCanCommit(producer);
    }

    /** The record is rejected immediately, so its callback runs on the thread that owns the transaction. */
    @Test
    void callsFromACallbackOnTheThreadOfTheOwnerAreRejected() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings().property("max.request.size", 2_000));
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        List<TxnError> rejected = new ArrayList<>();

        Future<RecordMetadata> sent = transaction.send(
                new ProducerRecord<>(out, "x".repeat(5_000)),
                (metadata, exception) -> callAllMethods(producer, transaction, rejected));

        assertThat(failure(sent)).isPresent();
        assertRejected(rejected);
        transaction.abort().orElseThrow();
        assertCanCommit(producer);
    }

    /**
     * The I/O thread and the thread that owns the transaction run callbacks at the same time. Afterwards the owner can
     * use the transaction again.
     */
    @Test
    void theOwnerCanAbortAfterCallbacksOnTwoThreads() throws InterruptedException {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings().property("max.request.size", 2_000));
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch mayLeave = new CountDownLatch(1);

        Future<RecordMetadata> small = transaction.send(new ProducerRecord<>(out, "a"), (metadata, exception) -> {
            entered.countDown();
            awaitUninterruptibly(mayLeave);
        });
        entered.await();
        Future<RecordMetadata> large = transaction.send(
                new ProducerRecord<>(out, "x".repeat(5_000)), (metadata, exception) -> mayLeave.countDown());

        assertThat(failure(small)).isEmpty();
        assertThat(failure(large)).isPresent();
        assertThat(transaction.abort().isSuccess()).isTrue();
        assertCanCommit(producer);
    }

    /**
     * The callback blocks the I/O thread of KafkaProducer, but {@code commit}, {@code abort} and {@code close} return.
     */
    @Test
    void callsReturnWhileACallbackBlocks() throws InterruptedException {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(withShortCallTimeout());
        fetchMetadata(producer, out);
        Transaction<String, String> transaction = producer.beginTransaction().orElseThrow();
        CountDownLatch entered = new CountDownLatch(1);
        CountDownLatch mayLeave = new CountDownLatch(1);
        try {
            Future<RecordMetadata> sent = transaction.send(new ProducerRecord<>(out, "a"), (metadata, exception) -> {
                entered.countDown();
                awaitUninterruptibly(mayLeave);
            });
            entered.await();

            TxnError commit = error(transaction.commit());
            assertThat(commit.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(error(transaction.abort()).action()).isEqualTo(Action.RETRY_CALL);
            TxnError close = error(producer.close(Duration.ofSeconds(1)));
            assertThat(close.message()).contains("callback");
            assertThat(Thread.interrupted()).as("interrupt flag afterwards").isFalse();
            mayLeave.countDown();
            assertThat(failure(sent)).as("failure of the record").isEmpty();
        } finally {
            mayLeave.countDown();
        }
        assertCanCommit(recreate(producer));
        assertThat(probe().committedValues(out)).isEmpty();
    }

    /** A callback of the previous transaction throws. The next transaction does not fail. */
    @Test
    void aCallbackOfThePreviousTransactionDoesNotFailTheNextOne() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(settings());
        Transaction<String, String> first = producer.beginTransaction().orElseThrow();
        Future<RecordMetadata> sent = first.send(new ProducerRecord<>(out, "a"), (metadata, exception) -> {
            throw new IllegalStateException("from the callback of " + metadata.topic());
        });
        first.abort().orElseThrow();
        assertThat(sent).isDone();
        assertThat(first.failure()).isPresent();

        Transaction<String, String> next = beginWithRecord(producer, out, "b");
        assertThat(next.failure()).isEmpty();
        next.commit().orElseThrow();

        assertThat(probe().committedValues(out)).containsExactly("b");
    }

    private static void callAllMethods(
            TransactionalProducer<String, String> producer,
            Transaction<String, String> transaction,
            List<TxnError> rejected) {
        rejected.add(error(transaction.commit()));
        rejected.add(error(transaction.abort()));
        rejected.add(rejection(transaction.send(new ProducerRecord<>("any", "b"))));
        rejected.add(error(producer.beginTransaction()));
        rejected.add(error(producer.recreate()));
        rejected.add(error(producer.close(Duration.ofSeconds(1))));
    }

    private static void assertRejected(List<TxnError> rejected) {
        assertThat(rejected).hasSize(6).allSatisfy(error -> {
            assertThat(error.action()).isEqualTo(Action.STOP);
            assertThat(error.message()).contains("called from a send callback");
        });
    }

    private static void awaitUninterruptibly(CountDownLatch latch) {
        boolean interrupted = false;
        while (true) {
            try {
                latch.await();
                break;
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
