package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.failure;
import static io.github.kafkatxn.contract.support.Calls.groupMetadata;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.Fault;
import io.github.kafkatxn.cluster.fault.FaultPlan;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The brokers return errors that only the reference cluster can return at the right moment. */
abstract class ErrorResponseContract extends ProducerFixture {
    private final List<String> outputs = new ArrayList<>();

    @AfterEach
    void assertNothingIsVisible() {
        assertThat(outputs)
                .isNotEmpty()
                .allSatisfy(out -> assertThat(probe().committedValues(out)).isEmpty());
        outputs.clear();
    }

    /** An open transaction with one record, which must never become visible. */
    private final class OpenTransaction {
        private final String id = unique("id");
        private final String out = topic("out");
        private final TransactionalProducer<String, String> producer;
        private final Transaction<String, String> transaction;

        OpenTransaction() {
            this(settings());
        }

        OpenTransaction(ProducerSettings.Builder settings) {
            producer = ready(settings.transactionalId(id));
            transaction = beginWithRecord(producer, out, "first");
            outputs.add(out);
        }

        Fault on(ApiKey api) {
            return faults().on(api).transactionalId(id);
        }
    }

    /** No other producer has fenced this one, so it can abort and begin the next transaction. */
    @ParameterizedTest
    @EnumSource(
            value = Errors.class,
            names = {"INVALID_TXN_STATE", "INVALID_PRODUCER_EPOCH"})
    void theProducerCanAbortAfterARejectedRecord(Errors answer) {
        OpenTransaction open = new OpenTransaction();
        open.on(ApiKey.PRODUCE).once().answerWith(answer);

        assertThat(failure(open.transaction.send(new ProducerRecord<>(open.out, "second"))))
                .isPresent();
        TxnError error = error(open.transaction.commit());

        assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
        assertThat(error.inDoubt()).isFalse();
        assertThat(error(open.transaction.commit())).as("a second commit").isEqualTo(error);
        assertThat(open.transaction.abort().isSuccess()).isTrue();
        assertCanCommit(open.producer);
    }

    /** The exception of KafkaProducer does not say which topic has rejected the record. */
    @Test
    void theErrorOfARejectedRecordNamesItsTopic() {
        OpenTransaction open = new OpenTransaction();
        open.on(ApiKey.PRODUCE).once().answerWith(Errors.INVALID_RECORD);

        assertThat(failure(open.transaction.send(new ProducerRecord<>(open.out, "second"))))
                .isPresent();

        assertThat(error(open.transaction.commit()).message()).contains(open.out);
        open.transaction.abort().orElseThrow();
        assertCanCommit(open.producer);
    }

    /**
     * The coordinator returns UNKNOWN_SERVER_ERROR for a commit. KafkaProducer throws a plain KafkaException, and only
     * an abort shows that it can no longer be used.
     */
    @Test
    void anUnknownServerErrorOnCommitIsFatal() {
        OpenTransaction open = new OpenTransaction();
        open.on(ApiKey.END_TXN).once().answerWith(Errors.UNKNOWN_SERVER_ERROR);

        TxnError error = error(open.transaction.commit());

        assertThat(error.action()).isEqualTo(Action.RECREATE);
        assertThat(error(open.transaction.commit()).action())
                .as("a second commit")
                .isEqualTo(Action.RECREATE);
        assertMustBeRecreated(open.producer, open.transaction.abort());
    }

    /**
     * The transaction markers are written slowly. The next transaction contains only offsets, and waits for the end of
     * the previous one.
     */
    @Test
    void aTransactionWaitsForTheMarkersOfThePreviousOne() {
        OpenTransaction open = new OpenTransaction();
        open.transaction.abort().orElseThrow();
        TopicPartition in = new TopicPartition(topic("in"), 0);
        String group = unique("group");
        FaultRule slow = faults().on(ApiKey.WRITE_TXN_MARKERS).everyTime().delay(Duration.ofMillis(300));

        for (int offset = 1; offset <= 3; offset++) {
            Transaction<String, String> next = open.producer.beginTransaction().orElseThrow();
            next.sendOffsetsToTransaction(Map.of(in, new OffsetAndMetadata(offset)), groupMetadata(group, -1, ""))
                    .orElseThrow();
            next.commit().orElseThrow();
        }
        slow.remove();

        probe().awaitCommittedOffset(group, in, 3);
    }

    /**
     * The coordinator returns CONCURRENT_TRANSACTIONS until the call timeout. The transaction cannot be committed
     * without its offsets.
     */
    @Test
    void aTransactionIsNotCommittedWithoutItsOffsets() {
        OpenTransaction open = new OpenTransaction(withCallTimeout(Duration.ofMillis(1_500)));
        TopicPartition in = new TopicPartition(topic("in"), 0);
        FaultRule rejected =
                faults().on(ApiKey.TXN_OFFSET_COMMIT).everyTime().answerWith(Errors.CONCURRENT_TRANSACTIONS);

        TxnError error = error(open.transaction.sendOffsetsToTransaction(
                Map.of(in, new OffsetAndMetadata(1)), groupMetadata(unique("group"), -1, "")));

        assertThat(error(open.transaction.commit())).as("commit after that").isEqualTo(error);
        rejected.remove();
        assertCanCommit(recover(open.producer, open.transaction, error));
    }

    /**
     * The coordinator rejects an abort. The abort is not repeated, and its error has the first failure as its cause.
     */
    @ParameterizedTest
    @EnumSource(
            value = Errors.class,
            names = {"TRANSACTION_ABORTABLE", "UNKNOWN_SERVER_ERROR", "PRODUCER_FENCED"})
    void aRejectedAbortIsNotRepeated(Errors answer) {
        OpenTransaction open = new OpenTransaction();
        open.on(ApiKey.PRODUCE).once().answerWith(Errors.INVALID_TXN_STATE);
        assertThat(failure(open.transaction.send(new ProducerRecord<>(open.out, "second"))))
                .isPresent();
        Throwable first = error(open.transaction.commit()).cause();
        FaultRule rejected = open.on(ApiKey.END_TXN).everyTime().answerWith(answer);

        TxnResult<?> abort = open.transaction.abort();

        assertThat(error(abort).cause()).isSameAs(first);
        assertThat(first.getSuppressed()).isNotEmpty();
        assertThat(rejected.hits()).isEqualTo(1);
        rejected.remove();
        assertMustBeRecreated(open.producer, abort);
    }

    /** The response to an abort does not arrive in time. The application can repeat the abort. */
    @Test
    void anUnansweredAbortCanBeRepeated() {
        OpenTransaction open = new OpenTransaction(withCallTimeout(Duration.ofSeconds(4)));
        FaultRule held = open.on(ApiKey.END_TXN).everyTime().holdAnswer();

        TxnError unanswered = error(open.transaction.abort());
        assertThat(unanswered.action()).isEqualTo(Action.RETRY_CALL);
        held.release();

        assertThat(retry(open.transaction::abort).isSuccess()).isTrue();
        held.remove();
        // With transaction version 1 the first EndTxn could still end the next transaction of the same producer.
        assertCanCommit(recreate(open.producer));
    }

    private FaultPlan faults() {
        return cluster().faults();
    }
}
