package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.failure;
import static io.github.kafkatxn.contract.support.Calls.groupMetadata;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Named.named;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnResult;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A program cannot go on without records that it has lost unnoticed: by a failed commit, or by an interrupt. */
@OnCluster(REFERENCE)
@SuppressWarnings("FutureReturnValueIgnored") // That is the mistake.
class UnreadFailuresTest extends ProducerFixture {
    private TransactionalProducer<String, String> producer;
    private String out;

    @BeforeEach
    void connect() {
        out = topic("out");
        producer = ready(settings());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anIgnoredCommitStopsTheNextTransaction(boolean repeats) {
        try (var transaction = failed()) {
            var _ = repeats ? TxnResult.repeat(transaction::commit, () -> true) : transaction.commit();
        }

        var next = producer.beginTransaction();

        assertThat(error(next).cause()).hasMessageContainingAll("Check the result of each commit()", "no credit");
        assertMustBeRecreated(producer, next);
    }

    static Stream<Named<Function<Transaction<?, ?>, Object>>> waysToRead() {
        return Stream.of(
                named("isSuccess", transaction -> transaction.commit().isSuccess()),
                named("action", transaction -> transaction.commit().action()),
                named("fold", transaction -> transaction.commit().fold(stats -> 0, error -> 1)),
                named("orElseThrow", transaction -> catchThrowable(transaction.commit()::orElseThrow)),
                named(
                        "its type",
                        transaction -> ((TxnResult.ApplicationRecoverable<?>) transaction.commit()).failure()),
                named(
                        "repeat",
                        transaction -> TxnResult.repeat(transaction::commit, () -> true)
                                .error()),
                named(
                        "an abort",
                        transaction -> transaction.commit() instanceof TxnResult.Success ? 0 : transaction.abort()));
    }

    @ParameterizedTest
    @MethodSource("waysToRead")
    void aProgramThatReadsTheFailureKeepsItsProducer(Function<Transaction<?, ?>, Object> commitAndRead) {
        try (var transaction = failed()) {
            var _ = commitAndRead.apply(transaction);
        }

        assertCanCommit(producer);
    }

    @Test
    void aSendAfterTheCommitStopsEvenIfAnotherTransactionCommitsInBetween() {
        var first = beginWithRecord(producer, out, "a");
        first.commit().orElseThrow();
        var second = beginWithRecord(producer, out, "b");
        first.send(new ProducerRecord<>(out, "late"));
        second.commit().orElseThrow();

        var next = producer.beginTransaction();

        assertThat(error(next).cause()).hasMessageContaining("sent after its commit");
        assertMustBeRecreated(producer, next);
    }

    @Test
    void aProgramThatReadsTheFutureOfALateSendKeepsItsProducer() {
        var transaction = beginWithRecord(producer, out, "a");
        transaction.commit().orElseThrow();

        assertThat(failure(transaction.send(new ProducerRecord<>(out, "late")))).isPresent();

        assertCanCommit(producer);
    }

    @Test
    void anInterruptBeforeTheOffsetsFailsTheTransaction() {
        try (var transaction = beginWithRecord(producer, out, "half")) {
            Thread.currentThread().interrupt();
            addOffset(transaction);
            var result = transaction.commit();

            assertThat(Thread.interrupted()).isTrue();
            assertThat(result.action()).contains(Action.ABORT_AND_REPLAY);
        }
        assertThat(probe().committedValues(out)).isEmpty();
    }

    @Test
    void anInterruptAfterTheOffsetsDoesNotEndTheCommit() {
        try (var transaction = beginWithRecord(producer, out, "whole")) {
            addOffset(transaction);
            Thread.currentThread().interrupt();
            var result = transaction.commit();

            assertThat(Thread.interrupted()).isTrue();
            assertThat(result.error()).isEmpty();
        }
        assertThat(probe().committedValues(out)).containsExactly("whole");
    }

    private void addOffset(Transaction<?, ?> transaction) {
        transaction.sendOffsetsToTransaction(
                Map.of(new TopicPartition(out, 0), new OffsetAndMetadata(1)), groupMetadata(unique("group"), -1, ""));
    }

    private Transaction<String, String> failed() {
        var transaction = beginWithRecord(producer, out, "a");
        transaction.fail(new Exception("no credit"));
        return transaction;
    }
}
