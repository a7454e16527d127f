package io.github.kafkatxn.contract.producer.poll;

import static io.github.kafkatxn.contract.producer.poll.Payer.MORE_ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.POLL;
import static io.github.kafkatxn.contract.producer.poll.Payer.UNREADABLE;
import static io.github.kafkatxn.contract.producer.poll.Payer.pay;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.groupMetadata;
import static io.github.kafkatxn.contract.support.ClusterProbe.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionListener.Outcome;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import java.lang.ref.WeakReference;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code Transaction.poll} refuses the programs that would lose records. A right program stands beside each one. */
class PollGuardsTest extends PollFixture {
    @ParameterizedTest
    @CsvSource({"classic, 0", "consumer, 0", "classic, 1", "consumer, 2"})
    void kafkasDefaultsAreRefusedAtOnceWithAllThreeEdits(String protocol, int wrappers) {
        payer.properties.keySet().removeAll(Set.of("enable.auto.commit", "isolation.level", "auto.offset.reset"));
        payer.start(protocol);
        for (int i = 0; i < wrappers; i++) {
            payer.wrapConsumer();
        }

        assertThatIllegalArgumentException()
                .isThrownBy(payer::step)
                .withMessageContainingAll(
                        "enable.auto.commit=false", "isolation.level=read_committed", "auto.offset.reset=earliest");
        assertThat(kafka.requests().on(ApiKey.FETCH).list()).isEmpty();
    }

    @Test
    @SuppressWarnings("unchecked")
    void theSettingsOfASecondConsumerInAWrapperDoNotCount() {
        Consumer<String, String> main = payer.start("assign").consumer;
        try (Consumer<String, String> lookups = new KafkaConsumer<>(
                Map.of("bootstrap.servers", kafka.bootstrapServers()),
                new StringDeserializer(),
                new StringDeserializer())) {
            payer.consumer = (Consumer<String, String>) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {Consumer.class}, (proxy, method, arguments) -> {
                        try {
                            return method.invoke(method.getName().equals("listTopics") ? lookups : main, arguments);
                        } catch (InvocationTargetException e) {
                            throw e.getCause();
                        }
                    });

            payer.assertPays();
        }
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

    /** After the second poll, the seek would look like a rebalance, and the program would repeat it without end. */
    @Test
    void aSeekBackBetweenTwoPollsStopsTheCommit() {
        payer.start("assign").order("a");
        try (var transaction = payer.begin()) {
            payer.awaitRecords(transaction).forEach(order -> payer.consumer.seek(ORDERS, order.offset()));
            payer.awaitRecords(transaction).forEach(order -> {});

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

    @Test
    void kafkasOwnMockConsumerReceivesTheOffsetsOfACommit() {
        payer.connect();
        var mock = new MockConsumer<String, String>("earliest");
        mock.assign(List.of(ORDERS));
        mock.updateBeginningOffsets(Map.of(ORDERS, 0L));
        payer.consumer = mock;
        payer.strike(Payer.Mishap.ABORT);

        for (int i = 0; i < 2; i++) {
            mock.addRecord(new ConsumerRecord<>("orders", 0, 0, "key", "a"));
            payer.step();
        }

        assertThat(payer.payments()).containsExactly("a");
        assertThat(mock.committed(Set.of(ORDERS)).get(ORDERS).offset()).isOne();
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

            assertStops(transaction, "offset 0 of orders-0", "call abort() instead of commit()");
        }

        payer.assertPays("a");
    }

    /** A program that commits a part of a poll would lose the rest, so even the right offset is refused. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void offsetsOfTheProgramForAPolledConsumerStopTheCommit(boolean beforeThePoll) {
        payer.start("assign").order("a");
        Map<TopicPartition, OffsetAndMetadata> own = Map.of(ORDERS, new OffsetAndMetadata(1));
        try (var transaction = payer.begin()) {
            if (beforeThePoll) {
                payer.consumer.pause(Set.of(ORDERS));
                transaction.sendOffsetsToTransaction(own, withoutMember());
            }
            pay(
                    transaction,
                    beforeThePoll ? transaction.poll(payer.consumer, Duration.ZERO) : payer.awaitRecords(transaction));
            if (!beforeThePoll) {
                transaction.sendOffsetsToTransaction(own, withoutMember());
            }

            assertStops(transaction, "delete that call", "consumer.poll");
        }
        payer.consumer.resume(Set.of(ORDERS));

        payer.assertPays("a");
    }

    @Test
    void offsetsOfAnotherGroupOrPartitionAreCommittedBesideAPoll() {
        payer.start("assign").order("a");
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));
            transaction.sendOffsetsToTransaction(
                    Map.of(ORDERS, new OffsetAndMetadata(1)), groupMetadata("mirror", -1, ""));
            transaction.sendOffsetsToTransaction(Map.of(MORE_ORDERS, new OffsetAndMetadata(0)), withoutMember());
            transaction.commit().orElseThrow();
        }

        assertThat(kafka.state().offsets("mirror")).hasSize(1);
        payer.assertPays("a");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFailureThatADeserializerHidesStopsTheCommitUnlessTheCodeAsksForIt(boolean asks) {
        String header = "springDeserializerExceptionValue";
        payer.connect();
        payer.consumer = new KafkaConsumer<>(payer.properties, new StringDeserializer(), new StringDeserializer() {
            @Override
            public String deserialize(String topic, Headers headers, ByteBuffer data) {
                if (data != null) {
                    headers.add(header, new byte[1]);
                }
                return null;
            }
        });
        payer.consumer.assign(List.of(ORDERS));
        payer.order((String) null);
        payer.repeatUntil(payer::step, () -> payer.payments().size() == 1); // A real tombstone passes.
        payer.order(UNREADABLE);

        try (var transaction = payer.begin()) {
            for (var order : payer.awaitRecords(transaction)) {
                boolean bad = asks && order.headers().lastHeader(header) != null;
                var _ = transaction.send(new ProducerRecord<>("payments", bad ? "letter" : order.value()));
            }
            assertThat(transaction.poll(payer.consumer, Duration.ZERO)).isEmpty();

            if (asks) {
                transaction.commit().orElseThrow();
                assertThat(payer.payments()).containsExactly(null, "letter");
            } else {
                assertStops(transaction, "orders-0 offset 1", "Remove the ErrorHandlingDeserializer");
            }
        }
    }

    @Test
    void aTransactionKeepsNoPollThatTheCodeHasFinished() {
        payer.start("assign").order("a");
        try (var transaction = payer.begin()) {
            var first = new WeakReference<>(
                    payer.awaitRecords(transaction).iterator().next());
            payer.order("b");
            payer.awaitRecords(transaction);
            transaction.poll(payer.consumer, Duration.ZERO);

            payer.repeatUntil(System::gc, () -> first.get() == null);
            assertStops(transaction, "offset 1 of orders-0");
        }
    }

    @Test
    void aWakeupDuringTheCommitReachesTheNextPoll() {
        payer.start("assign").orderAndPay("a");
        try (var transaction = payer.begin()) {
            transaction.poll(payer.consumer, Duration.ZERO);
            payer.order("b");
            payer.await(() -> payer.consumer.poll(POLL));
            payer.consumer.commitSync();
            payer.consumer.wakeup();

            assertThat(error(transaction.commit()).cause()).isInstanceOf(WakeupException.class);
        }

        assertThatThrownBy(payer::step).isInstanceOf(WakeupException.class);
    }

    /** Each position of a wrapper may come from a direct poll. */
    @Test
    void aPositionBehindDeletedRecordsSkipsNothing() {
        payer.start("assign").order("deleted", "a");
        get(payer.admin
                .deleteRecords(Map.of(ORDERS, RecordsToDelete.beforeOffset(1)))
                .all());
        payer.wrapConsumer();
        assertThat(payer.consumer.position(ORDERS)).isOne();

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

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aNewProducerThatIsNoSuccessorDoesNotSkipTheRecordsOfAFailure(boolean closesTransaction) {
        payer.start("assign").order("a");
        var transaction = payer.begin();
        payer.awaitRecords(transaction);
        if (closesTransaction) {
            transaction.close();
        }
        payer.producer.close();
        payer.connect();

        if (closesTransaction) {
            payer.assertPays("a");
        } else {
            assertThatIllegalStateException().isThrownBy(payer::step).withMessageContaining("recreate()");
        }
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
