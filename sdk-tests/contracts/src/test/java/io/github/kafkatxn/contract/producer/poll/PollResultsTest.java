package io.github.kafkatxn.contract.producer.poll;

import static io.github.kafkatxn.contract.producer.poll.Payer.ORDERS;
import static io.github.kafkatxn.contract.producer.poll.Payer.pay;
import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.retry;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.contract.producer.poll.Payer.Mishap;
import io.github.kafkatxn.contract.support.PassiveInterceptor;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a program with {@code poll} learns of a failed commit, and when it may ignore that. */
@SuppressWarnings("FutureReturnValueIgnored") // The commit returns the failure.
class PollResultsTest extends PollFixture {
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anUnreadAbortIsNoReasonToStopIfTheNextPollMakesUpForIt(boolean hasRecords) {
        payer.start("assign");
        try (var transaction = payer.begin()) {
            if (hasRecords) {
                payer.order("a");
                pay(transaction, payer.awaitRecords(transaction));
            } else {
                transaction.poll(payer.consumer, Duration.ZERO);
                payer.order("a");
            }
            transaction.fail(new Exception("an outage"));

            assertThat(transaction.commit() instanceof TxnResult.Success).isFalse();
        }

        payer.assertPays("a");
        assertThat(payer.errors).isEmpty();
    }

    /** A record from memory does not come again, and an invalid one would come without end. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anyOtherUnreadFailureRefusesTheNextTransaction(boolean fromMemory) {
        payer.start("assign");
        try (var transaction = payer.begin()) {
            if (fromMemory) {
                transaction.poll(payer.consumer, Duration.ZERO);
                transaction.send(new ProducerRecord<>("payments", "from memory"));
                transaction.fail(new Exception("an outage"));
            } else {
                payer.order("a");
                pay(transaction, payer.awaitRecords(transaction));
                transaction.fail(new SerializationException("invalid"));
            }

            assertThat(transaction.commit() instanceof TxnResult.Success).isFalse();
        }

        assertThat(error(payer.producer.beginTransaction()).message())
                .contains("isSuccess()", "instanceof", "is not enough");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCommitThatAWatchdogHasFailedMustBeRead(boolean reads) {
        try (var transaction = payer.start("assign").begin()) {
            transaction.send(new ProducerRecord<>("payments", "from memory"));
            CompletableFuture.runAsync(payer::recreate, OWN_THREAD).join();

            var result = transaction.commit();

            assertThat(reads ? result.isSuccess() : result instanceof TxnResult.Success)
                    .isFalse();
        }

        assertThat(payer.producer.beginTransaction().isSuccess()).isEqualTo(reads);
    }

    /** Otherwise the recipe for a bad record would follow the action, and stop. */
    @Test
    void aRecordThatItsSerializerRefusesIsNamedWhileAnEarlierOneHangs() {
        Serializer<String> refusing = (topic, value) -> {
            if (value.isEmpty()) {
                throw new SerializationException("no payment");
            }
            return new byte[1];
        };
        payer.settings.callTimeout(Duration.ofSeconds(2));
        payer.producer = TransactionalProducer.create(payer.settings.build(), StringSerializer::new, () -> refusing);
        retry(payer.producer::init).orElseThrow();
        FaultRule held = kafka.faults().on(ApiKey.PRODUCE).everyTime().hold();
        try (var transaction = payer.begin()) {
            transaction.send(new ProducerRecord<>("payments", "good"));
            held.awaitHit();
            transaction.send(new ProducerRecord<>("payments", ""));

            assertThat(error(transaction.commit()).recordLevel()).isTrue();
            assertThat(transaction.refusedRecord()).hasValue(1);
            held.remove();
        }
    }

    @Test
    void theFailureOfAFencedCommitStaysWithItsTransaction() {
        payer.start("assign").order("a");
        payer.strike(Mishap.DOUBT_NOT_COMMITTED);
        try (var transaction = payer.begin()) {
            pay(transaction, payer.awaitRecords(transaction));

            TxnError error = error(transaction.commit());

            assertThat(transaction.failure()).contains(error);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void onlyAPollThatOutlastsTheTransactionTimeoutGetsAdviceAboutItsSize(boolean polls) {
        payer.settings.transactionTimeout(Duration.ofMillis(300));
        payer.start("assign").order("a");
        try (var transaction = payer.begin()) {
            if (polls) {
                payer.awaitRecords(transaction).forEach(order -> {});
            }
            Deadline timeout = Deadline.in(payer.producer.settings().transactionTimeout());
            payer.repeatUntil(() -> {}, timeout::hasPassed);
            transaction.fail(new Exception("too late"));

            String message = error(transaction.commit()).message();

            assertThat(message).contains("transaction.timeout.ms=300");
            assertThat(message.contains("without end. Lower max.poll.records")).isEqualTo(polls);
        }
    }

    @Test
    void aThreadWithoutANameIsNamedByItsId() throws Exception {
        try (var transaction = payer.start("assign").begin()) {
            var commit = new FutureTask<>(transaction::commit);
            Thread nameless = new Thread(commit, "");
            nameless.start();

            assertThat(error(commit.get()).message()).contains("thread #" + nameless.threadId() + " does not own");
        }
    }

    /** OpenTelemetry's agent makes the span of a record current in the iterator of the consumer's result. */
    @Test
    void theIteratorOfTheConsumerRunsAlongsideTheLoop() {
        payer.properties.put("interceptor.classes", Tracing.class.getName());
        payer.order("a", "b");
        try (var transaction = payer.start("assign").begin()) {
            for (var order : payer.awaitRecords(transaction)) {
                assertThat(Tracing.CURRENT.get()).isEqualTo(order.offset());
            }

            assertThat(Tracing.CURRENT.get()).isNull();
        }
    }

    /** Notes the offset of the record that a loop has, as a tracing library does. */
    public static final class Tracing extends PassiveInterceptor {
        static final ThreadLocal<Long> CURRENT = new ThreadLocal<>();

        @Override
        public ConsumerRecords<byte[], byte[]> onConsume(ConsumerRecords<byte[], byte[]> records) {
            return new ConsumerRecords<>(Map.of(ORDERS, records.records(ORDERS)), records.nextOffsets()) {
                @Override
                public Iterator<ConsumerRecord<byte[], byte[]>> iterator() {
                    Iterator<ConsumerRecord<byte[], byte[]>> plain = super.iterator();
                    return new Iterator<>() {
                        @Override
                        public boolean hasNext() {
                            CURRENT.remove();
                            return plain.hasNext();
                        }

                        @Override
                        public ConsumerRecord<byte[], byte[]> next() {
                            ConsumerRecord<byte[], byte[]> record = plain.next();
                            CURRENT.set(record.offset());
                            return record;
                        }
                    };
                }
            };
        }
    }
}
