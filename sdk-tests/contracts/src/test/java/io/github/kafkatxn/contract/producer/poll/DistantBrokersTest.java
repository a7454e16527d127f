package io.github.kafkatxn.contract.producer.poll;

import static io.github.kafkatxn.contract.producer.poll.Payer.pay;
import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.Calls.error;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.producer.poll.Payer.Mishap;
import io.github.kafkatxn.result.Action;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** After three slow commits, the offsets of a poll travel beside its records, until a transaction fails. */
@SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
class DistantBrokersTest extends PollFixture {
    @BeforeEach
    void commitSlowly() {
        payer.start("classic");
        FaultRule distance = kafka.faults().on(ApiKey.END_TXN).everyTime().delayAnswer(Duration.ofMillis(20));
        for (String order : new String[] {"a", "b", "c"}) {
            payer.orderAndPay(order);
        }
        distance.remove();
    }

    @Test
    void theOffsetsArriveWhileARecordIsUnanswered() {
        FaultRule record = kafka.faults().on(ApiKey.PRODUCE).topic("payments").holdAnswer();
        FaultRule offsets = kafka.faults().on(ApiKey.TXN_OFFSET_COMMIT).observe();
        var released = CompletableFuture.runAsync(
                () -> {
                    record.awaitHit();
                    offsets.awaitHit();
                    record.release();
                },
                OWN_THREAD);

        payer.orderAndPay("d");

        released.join();
        assertThat(payer.errors).isEmpty();
        payer.assertPays("a", "b", "c", "d");
    }

    @Test
    void onlyTheFirstFailedTransactionHasSentItsOffsets() {
        kafka.faults().on(ApiKey.PRODUCE).topic("payments").times(3).answerWith(Errors.TRANSACTION_ABORTABLE);
        payer.order("d");
        payer.repeatUntil(payer::step, () -> payer.errors.size() == 1);
        int before = offsetRequests();

        payer.repeatUntil(payer::step, () -> payer.errors.size() == 3);

        assertThat(offsetRequests()).isEqualTo(before);
        payer.assertPays("a", "b", "c", "d");
    }

    @ParameterizedTest
    @EnumSource
    void eachOrderIsPaidOnceAfterAFailure(Mishap mishap) {
        payer.strike(mishap);

        payer.orderAndPay("d");

        payer.assertPays("a", "b", "c", "d");
    }

    /** Without their marker, the offsets of "c2" are still pending, and end with the abort of the next ones. */
    @Test
    void anAbortAfterASkippedMarkerRepeatsNoCommittedOrder() {
        kafka.faults().on(ApiKey.END_TXN).once().delayAnswer(Duration.ofMillis(20));
        FaultRule skipped = kafka.faults()
                .on(ApiKey.WRITE_TXN_MARKERS)
                .topic("__consumer_offsets")
                .answerWith(Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT);
        payer.order("c2");
        payer.repeatUntil(payer::step, () -> skipped.hits() > 0);
        kafka.faults().on(ApiKey.PRODUCE).topic("payments").answerWith(Errors.TRANSACTION_ABORTABLE);

        payer.orderAndPay("d");

        payer.assertPays("a", "b", "c", "c2", "d");
    }

    @Test
    void aRefusedRecordIsNamedAlthoughItsOffsetsAreAccepted() {
        kafka.faults().on(ApiKey.PRODUCE).topic("payments").answerWith(Errors.MESSAGE_TOO_LARGE);
        payer.order("d");
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));

            assertThat(error(transaction.commit()).recordLevel()).isTrue();
            assertThat(transaction.refusedRecord()).hasValue(0);
        }

        payer.assertPays("a", "b", "c", "d");
    }

    @Test
    void ownOffsetsStillWaitForTheRecords() {
        kafka.createTopics("refunds:1");
        kafka.faults().on(ApiKey.PRODUCE).topic("payments").answerWith(Errors.TRANSACTION_ABORTABLE);
        int before = offsetRequests();
        try (var transaction = payer.begin()) {
            transaction.send(new ProducerRecord<>("payments", "refund"));

            var sent = transaction.sendOffsetsToTransaction(
                    Map.of(new TopicPartition("refunds", 0), new OffsetAndMetadata(1)), payer.consumer.groupMetadata());

            assertThat(sent.action()).contains(Action.ABORT_AND_REPLAY);
        }
        assertThat(offsetRequests()).isEqualTo(before);
    }

    private int offsetRequests() {
        return kafka.requests().on(ApiKey.TXN_OFFSET_COMMIT).list().size();
    }
}
