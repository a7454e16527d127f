package io.github.kafkatxn.contract.producer.poll;

import static io.github.kafkatxn.contract.producer.poll.Payer.MORE_ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.POLL;
import static io.github.kafkatxn.contract.producer.poll.Payer.UNREADABLE;
import static io.github.kafkatxn.contract.producer.poll.Payer.pay;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.producer.poll.Payer.Mishap;
import io.github.kafkatxn.producer.Transaction;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.errors.RecordDeserializationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What programs do after a failure, from their time with a plain consumer, neither loses nor repeats records. */
@WithKafka(properties = PollFixture.NO_DELAY)
class PollHabitsTest extends PollFixture {
    /** Only a seek behind all records skips them. */
    @ParameterizedTest
    @CsvSource({
        "ABORT, 1, a b c",
        "ABORT, 2, a b c",
        "DOUBT_NOT_COMMITTED, 1, a b c",
        "DOUBT_COMMITTED, 0, a b c",
        "DOUBT_COMMITTED, 2, a b c",
        "ABORT, 3, ''"
    })
    void aSeekToARecordOfTheFailedTransactionPaysEachOrderOnce(Mishap fault, long offset, String payments) {
        payer.order("a", "b", "c");
        payer.start("assign").meet(fault);

        payer.consumer.seek(ORDERS, offset);

        payer.assertPays(payments.isEmpty() ? new String[0] : payments.split(" "));
    }

    /** An aborted record and its marker lie between that position and the first record. */
    @Test
    void aSeekToThePositionBeforeThePollRepeatsNoCommittedRecord() {
        payer.start("assign").orderAndPay("a");
        kafka.produceAborted("orders", null, new byte[1], Map.of());
        payer.order("b");
        payer.strike(Mishap.DOUBT_COMMITTED);
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            assertThat(transaction.commit().isSuccess()).isFalse();
        }
        payer.recreate();

        payer.consumer.seek(ORDERS, 1);

        payer.assertPays("a", "b");
    }

    @Test
    void aReplayThatBeginsBeforeAnEarlierSeekIsObeyed() {
        payer.start("assign").orderAndPay("a");
        payer.order("b", "c");
        payer.consumer.seek(ORDERS, 2);
        payer.meet(Mishap.DOUBT_COMMITTED);

        payer.consumer.seek(ORDERS, 1);

        payer.assertPays("a", "c", "b", "c");
    }

    /** A program seeks like this to try again after an outage of its schema registry. */
    @Test
    void aSeekToAnUnreadableRecordSkipsNoEarlierOne() {
        payer.order("a", UNREADABLE);
        payer.start("assign");
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            assertThatThrownBy(() -> payer.awaitRecords(transaction))
                    .isInstanceOf(RecordDeserializationException.class);
        }

        payer.consumer.seek(ORDERS, 1);

        payer.repeatUntil(payer::step, () -> payer.payments().equals(List.of("a")));
    }

    @Test
    void aCommittedOffsetSkipsAPartOfTheFailedTransaction() {
        payer.order("a", "b", "c");
        payer.start("assign").meet(Mishap.ABORT);

        payer.consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(1)));

        payer.assertPays("b", "c");
    }

    /** With the new group protocol, a seek throws on an interrupted thread. */
    @Test
    void aCommitSyncAfterAnInterruptSkipsNoRecord() {
        payer.withTwoInputs().start("consumer");
        try (var transaction = payer.begin()) {
            pollBothInputs(transaction);
            Thread.currentThread().interrupt();
        }
        assertThat(Thread.interrupted()).isTrue();

        assertThatCommitSyncSkipsNothing();
    }

    @Test
    void aSeekThatThrowsForOnePartitionLeavesNoOtherBehindItsRecords() {
        AtomicBoolean first = new AtomicBoolean(true);
        payer.withTwoInputs().start("assign").wrapConsumer((method, result) -> {
            if (method.equals("seek") && first.getAndSet(false)) {
                throw new IllegalStateException("No current assignment for partition");
            }
        });
        try (var transaction = payer.begin()) {
            pollBothInputs(transaction);
        }

        assertThatCommitSyncSkipsNothing();
    }

    private void pollBothInputs(Transaction<String, String> transaction) {
        payer.order("a");
        kafka.produce(MORE_ORDERS.topic(), "key", "b");
        List<ConsumerRecord<String, String>> both = new ArrayList<>();
        payer.repeatUntil(() -> transaction.poll(payer.consumer, POLL).forEach(both::add), () -> both.size() == 2);
    }

    private void assertThatCommitSyncSkipsNothing() {
        payer.consumer.commitSync();

        assertThat(payer.consumer.committed(payer.consumer.assignment()).values())
                .map(OffsetAndMetadata::offset)
                .containsExactly(0L, 0L);
    }
}
