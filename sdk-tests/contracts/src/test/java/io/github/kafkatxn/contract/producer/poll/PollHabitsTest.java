package io.github.kafkatxn.contract.producer.poll;

import static io.github.kafkatxn.contract.producer.poll.Payer.MORE_ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.POLL;
import static io.github.kafkatxn.contract.producer.poll.Payer.UNREADABLE;
import static io.github.kafkatxn.contract.producer.poll.Payer.pay;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.contract.producer.poll.Payer.Mishap;
import io.github.kafkatxn.contract.support.CapturedLog;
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
import org.junit.jupiter.params.provider.ValueSource;

/** What programs do after a failure, from their time with a plain consumer, neither loses nor repeats records. */
class PollHabitsTest extends PollFixture {
    /** With offset 3, the program seeks past the last record, and the outputs of the earlier ones are aborted. */
    @ParameterizedTest
    @CsvSource({
        "ABORT, 1",
        "ABORT, 2",
        "ABORT, 3",
        "DOUBT_NOT_COMMITTED, 1",
        "DOUBT_NOT_COMMITTED, 3",
        "DOUBT_COMMITTED, 0",
        "DOUBT_COMMITTED, 2",
        "DOUBT_COMMITTED, 3"
    })
    void aSeekToARecordOfTheFailedTransactionOrBehindItPaysEachOrderOnce(Mishap fault, long offset) {
        payer.order("a", "b", "c");
        payer.start("assign").meet(fault);

        payer.consumer.seek(ORDERS, offset);

        payer.assertPays("a", "b", "c");
    }

    /** The program seeks past its bad record, and leaves it out if it comes again. */
    @ParameterizedTest
    @ValueSource(strings = {"assign", "classic", "consumer"})
    void aSeekPastABadRecordThatIsTheLastOfItsPartitionSkipsNoOtherOne(String membership) {
        payer.order("a", "b", "bad");
        payer.start(membership);
        try (var transaction = payer.begin()) {
            payer.repeatUntil(
                    () -> pay(transaction, transaction.poll(payer.consumer, POLL)),
                    () -> !payer.consumer.assignment().isEmpty() && payer.consumer.position(ORDERS) == 3);
        }

        payer.consumer.seek(ORDERS, 3);

        try (var log = new CapturedLog();
                var transaction = payer.begin()) {
            List<ConsumerRecord<String, String>> again = new ArrayList<>();
            payer.repeatUntil(
                    () -> transaction.poll(payer.consumer, POLL).forEach(again::add), () -> again.size() == 3);
            pay(transaction, again.subList(0, 2));
            transaction.commit().orElseThrow();
            assertThat(log.lines("ignores the seek"))
                    .singleElement()
                    .asString()
                    .contains("3 of orders-0", "commitSync");
        }
        payer.assertPays("a", "b");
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

    /** This seek has its effect, although the earlier records come again. */
    @Test
    void aSeekPastAnUnreadableRecordGetsNoWarning() {
        payer.order("a", UNREADABLE);
        payer.start("assign");
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            assertThatThrownBy(() -> payer.awaitRecords(transaction))
                    .isInstanceOf(RecordDeserializationException.class);
        }

        payer.consumer.seek(ORDERS, 2);

        try (var log = new CapturedLog()) {
            payer.assertPays("a");
            assertThat(log.lines("ignores the seek")).isEmpty();
        }
    }

    /** The warning about a seek gives this advice. */
    @ParameterizedTest
    @CsvSource({"1, b c d", "3, d"})
    void aCommittedOffsetSkipsRecordsOfTheFailedTransaction(long offset, String payments) {
        payer.order("a", "b", "c");
        payer.start("assign").meet(Mishap.ABORT);

        payer.consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(offset)));

        payer.order("d");
        payer.assertPays(payments.split(" "));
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
