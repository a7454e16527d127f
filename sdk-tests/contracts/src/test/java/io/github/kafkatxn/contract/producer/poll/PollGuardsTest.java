package io.github.kafkatxn.contract.producer.poll;

import static io.github.kafkatxn.contract.producer.poll.Payer.ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.POLL;
import static io.github.kafkatxn.contract.producer.poll.Payer.pay;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.groupMetadata;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code Transaction.poll} refuses the programs that would lose records. A right program stands beside each one. */
@WithKafka(properties = PollFixture.NO_DELAY)
class PollGuardsTest extends PollFixture {
    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void kafkasDefaultsAreRefusedAtOnceWithAllThreeEdits(String protocol) {
        payer.properties.keySet().removeAll(Set.of("enable.auto.commit", "isolation.level", "auto.offset.reset"));
        payer.start(protocol);

        assertThatIllegalArgumentException()
                .isThrownBy(payer::step)
                .withMessageContainingAll(
                        "enable.auto.commit=false", "isolation.level=read_committed", "auto.offset.reset=earliest");
        assertThat(kafka.requests().on(ApiKey.FETCH).list()).isEmpty();
    }

    @Test
    void aResetByDurationIsRefusedToo() {
        payer.properties.put("auto.offset.reset", "by_duration:PT1H");

        assertThatIllegalArgumentException()
                .isThrownBy(payer.start("assign")::step)
                .withMessageContaining("auto.offset.reset=earliest");
    }

    @Test
    void aConsumerInAnotherClusterStops() {
        try (var other = ReferenceCluster.start()) {
            other.createTopics("orders:1");
            other.produce("orders", "key", "a");
            payer.properties.put("bootstrap.servers", other.bootstrapServers());
            payer.start("assign");

            assertThatThrownBy(() -> payer.repeatUntil(payer::step, () -> !payer.errors.isEmpty()))
                    .hasMessageContaining("check bootstrap.servers");
            assertThat(payer.payments()).isEmpty();
        }
    }

    @Test
    void aSeekBackWithinTheTransactionStopsItsCommit() {
        payer.start("assign").order("a");
        try (var transaction = payer.begin()) {
            payer.awaitRecords(transaction).forEach(order -> payer.consumer.seek(ORDERS, order.offset()));

            assertStops(transaction, "offset 0 of orders-0", "seek only between two transactions");
        }

        payer.assertPays("a");
    }

    @Test
    void aConsumerThatNeverResetsIsAccepted() {
        payer.properties.put("auto.offset.reset", "none");
        payer.start("assign").consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(0)));

        payer.assertPays();
    }

    @Test
    void aMockConsumerRepeatsTheRecordsOfAFailure() {
        payer.connect();
        var mock = new MockConsumer<String, String>("earliest") {
            @Override
            public ConsumerGroupMetadata groupMetadata() {
                return PollGuardsTest.withoutMember();
            }
        };
        mock.assign(List.of(ORDERS));
        mock.updateBeginningOffsets(Map.of(ORDERS, 0L));
        payer.consumer = mock;
        payer.strike(Payer.Mishap.ABORT);

        for (int i = 0; i < 2; i++) {
            mock.addRecord(new ConsumerRecord<>("orders", 0, 0, "key", "a"));
            payer.step();
        }

        assertThat(payer.payments()).containsExactly("a");
    }

    private static ConsumerGroupMetadata withoutMember() {
        return groupMetadata(Payer.GROUP, -1, "");
    }

    @Test
    void aCommitAfterABreakStopsAndTheRecordsComeAgain() {
        payer.start("assign").order("a");
        try (var transaction = payer.begin()) {
            for (var order : payer.awaitRecords(transaction).records(ORDERS)) {
                if (order.value().equals("a")) {
                    break;
                }
            }

            assertStops(transaction, "offset 0 of orders-0", "without a break");
        }

        payer.assertPays("a");
    }

    @Test
    void offsetsOfTheProgramMustBeThoseOfThePoll() {
        payer.start("assign").order("a");
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            transaction.sendOffsetsToTransaction(Map.of(ORDERS, new OffsetAndMetadata(0)), withoutMember());

            assertStops(transaction, "offset 0 for orders-0");
        }
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            transaction.sendOffsetsToTransaction(Map.of(ORDERS, new OffsetAndMetadata(1, "own")), withoutMember());
            transaction.commit().orElseThrow();
        }

        assertThat(payer.consumer.committed(Set.of(ORDERS))).containsValue(new OffsetAndMetadata(1, "own"));
        payer.assertPays("a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDirectPollStopsTheCommitAndTheNextPoll(boolean wrapped) {
        payer.start("assign");
        if (wrapped) {
            payer.wrapConsumer();
        }
        payer.orderAndPay("a");
        try (var transaction = payer.begin()) {
            assertThat(transaction.poll(payer.consumer, POLL)).isEmpty();
            payer.order("b");
            pay(transaction, payer.await(() -> payer.consumer.poll(POLL)));

            assertStops(transaction, "offset 2 of orders-0", "only with Transaction.poll");
        }

        assertThatIllegalStateException().isThrownBy(payer::step).withMessageContaining("commitSync");
        payer.consumer.commitSync();
        payer.assertPays("a");
    }

    @Test
    void aDirectPollWhoseOffsetsAreCommittedIsAccepted() {
        payer.start("assign").orderAndPay("a");
        payer.order("b");
        var records = payer.await(() -> payer.consumer.poll(POLL));
        try (var transaction = payer.begin()) {
            pay(transaction, records);
            transaction.sendOffsetsToTransaction(records.nextOffsets(), withoutMember());
            transaction.commit().orElseThrow();
        }

        payer.assertPays("a", "b");
    }

    @Test
    void aNewProducerThatIsNoSuccessorDoesNotSkipTheRecordsOfAFailure() {
        payer.start("assign").order("a");
        try (var transaction = payer.begin()) {
            payer.awaitRecords(transaction);
        }
        payer.producer.close();
        payer.connect();

        assertThatIllegalStateException().isThrownBy(payer::step).withMessageContaining("recreate()");
    }

    @Test
    void anEndedTransactionDoesNotPoll() {
        var transaction = payer.start("assign").begin();
        transaction.commit().orElseThrow();

        assertThatThrownBy(() -> transaction.poll(payer.consumer, POLL))
                .isInstanceOf(TxnException.class)
                .hasMessageContaining("has ended");
    }

    @Test
    void anInterruptedProgramCommitsNoOffsets() {
        payer.start("assign").order("a");
        try (var transaction = payer.begin()) {
            payer.awaitRecords(transaction)
                    .forEach(order -> Thread.currentThread().interrupt());
            TxnError error = error(transaction.commit());

            assertThat(Thread.interrupted()).isTrue();
            assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
            assertThat(error.message()).contains("clear the interrupt flag");
        }

        payer.assertPays("a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theOffsetsBehindAbortedRecordsAreCommitted(boolean failsOnce) {
        payer.start("assign").orderAndPay("a");
        kafka.produceAborted("orders", null, new byte[1], Map.of());
        if (failsOnce) {
            kafka.faults().on(ApiKey.TXN_OFFSET_COMMIT).answerWith(Errors.TRANSACTION_ABORTABLE);
        }

        payer.repeatUntil(
                payer::step,
                () -> payer.consumer.committed(Set.of(ORDERS)).get(ORDERS).offset() == 3);

        assertThat(payer.payments()).containsExactly("a");
    }

    @Test
    void offsetsBehindAbortedRecordsThatAlwaysFailAreDropped() {
        payer.start("assign").orderAndPay("a");
        kafka.produceAborted("orders", null, new byte[1], Map.of());
        kafka.faults().on(ApiKey.TXN_OFFSET_COMMIT).everyTime().answerWith(Errors.TRANSACTION_ABORTABLE);
        payer.repeatUntil(payer::step, () -> payer.consumer.position(ORDERS) == 3);

        payer.step();
        payer.errors.clear();
        payer.step();

        assertThat(payer.errors).isEmpty();
    }

    @Test
    void idlePollsSendNoRequestAndAreNoTransactions() {
        List<String> events = new ArrayList<>();
        payer.settings.listener(new TransactionListener() {
            @Override
            public void onBegin(String id) {
                events.add("begin");
            }

            @Override
            public void onEnd(String id, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
                events.add(outcome + " " + stats.records());
            }
        });
        payer.start("assign").step();
        events.clear();

        for (int i = 0; i < 3; i++) {
            payer.step();
        }

        assertThat(kafka.requests().on(ApiKey.END_TXN).list()).isEmpty();
        payer.orderAndPay("a");
        assertThat(events).containsExactly("begin", "COMMITTED 1");
    }

    private static void assertStops(Transaction<?, ?> transaction, String... texts) {
        TxnError error = error(transaction.commit());
        assertThat(error.action()).isEqualTo(Action.STOP);
        assertThat(error.message()).contains(texts);
    }
}
