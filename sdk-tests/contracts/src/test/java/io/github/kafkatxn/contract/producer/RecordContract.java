package io.github.kafkatxn.contract.producer;

import static io.github.kafkatxn.contract.support.Calls.error;
import static io.github.kafkatxn.contract.support.Calls.failure;
import static io.github.kafkatxn.contract.support.Calls.rejection;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProducerFixture;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.Partitioner;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * If a record cannot be sent, its transaction can only be aborted, whether the serializer, the partitioner,
 * KafkaProducer or the broker rejects the record. The error says whether the record is at fault. The producer can begin
 * the next transaction.
 */
abstract class RecordContract extends ProducerFixture {
    private static final String LARGE = "x".repeat(5_000);

    /** The record is larger than {@code max.request.size} of the producer. */
    @Test
    void aRecordAboveTheLimitOfTheClientFailsTheTransaction() {
        TransactionalProducer<String, String> producer = ready(settings().property("max.request.size", 2_000));

        TxnError error = assertFailsTheTransaction(producer, topic("out"), LARGE);

        assertThat(error.cause()).isInstanceOf(RecordTooLargeException.class);
        assertRecordIsAtFault(error);
        assertCanCommit(producer);
    }

    /** The record is larger than {@code max.message.bytes} of the topic. */
    @Test
    void aRecordAboveTheLimitOfTheBrokerFailsTheTransaction() {
        String out = probe().createTopic(unique("out"), 1, Map.of("max.message.bytes", "2000"));
        TransactionalProducer<String, String> producer = ready(settings());

        TxnError error = assertFailsTheTransaction(producer, out, LARGE);

        assertThat(error.cause()).isInstanceOf(RecordTooLargeException.class);
        assertRecordIsAtFault(error);
        assertCanCommit(producer);
    }

    /** The broker rejects the whole batch, and KafkaProducer first reports the good record. */
    @Test
    void theErrorIsThatOfTheInvalidRecordOfABatch() {
        String out = probe().createTopic(unique("out"), 1, Map.of("cleanup.policy", "compact"));
        Transaction<String, String> transaction = ready(settings().property("linger.ms", 2_000))
                .beginTransaction()
                .orElseThrow();
        var sent = List.of(
                transaction.send(new ProducerRecord<>(out, "key", "good")),
                transaction.send(new ProducerRecord<>(out, "no key")));

        TxnError error = error(transaction.commit());

        assertThat(failure(sent.get(1))).contains(error.cause());
        assertThat(error.message()).contains("cleanup.policy=compact");
    }

    /** KafkaProducer closes the headers of a record when it sends it. */
    @Test
    void theSameRecordCanBeSentAgainAfterAnAbort() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = closeAfterTest(
                TransactionalProducer.create(settings().build(), StringSerializer::new, HeaderSerializer::new));
        producer.init().orElseThrow();
        ProducerRecord<String, String> record = new ProducerRecord<>(out, "a");

        Transaction<String, String> first = producer.beginTransaction().orElseThrow();
        assertThat(failure(first.send(record))).isEmpty();
        first.abort().orElseThrow();
        Transaction<String, String> second = producer.beginTransaction().orElseThrow();
        assertThat(failure(second.send(record))).isEmpty();
        second.commit().orElseThrow();

        assertThat(probe().committedValues(out)).containsExactly("a");
    }

    /** Adds the type of the value to the headers, as the JSON serializers of frameworks do. */
    private static final class HeaderSerializer implements Serializer<String> {
        @Override
        public byte[] serialize(String topic, String value) {
            return value.getBytes(StandardCharsets.UTF_8);
        }

        @Override
        public byte[] serialize(String topic, Headers headers, String value) {
            headers.add("type", new byte[] {1});
            return serialize(topic, value);
        }
    }

    /** The serializer throws, or returns null for a value that is not null. */
    @ParameterizedTest
    @ValueSource(strings = {"throw", "null"})
    void aRecordThatCannotBeSerializedFailsTheTransaction(String bad) {
        TransactionalProducer<String, String> producer = closeAfterTest(
                TransactionalProducer.create(settings().build(), StringSerializer::new, FailingSerializer::new));
        producer.init().orElseThrow();

        TxnError error = assertFailsTheTransaction(producer, topic("out"), bad);

        assertThat(error.cause()).isInstanceOf(SerializationException.class);
        assertRecordIsAtFault(error);
        assertCanCommit(producer);
    }

    /** The value does not have the type that the serializer expects. */
    @Test
    @SuppressWarnings({"unchecked", "rawtypes"})
    void aValueOfTheWrongClassFailsTheTransaction() {
        TransactionalProducer<String, String> producer = ready(settings());
        String out = topic("out");
        Transaction<String, String> transaction = beginWithRecord(producer, out, "good");

        assertThat(failure(((Transaction) transaction).send(new ProducerRecord(out, 42))))
                .isPresent();
        TxnError error = error(transaction.commit());

        assertRecordIsAtFault(error);
        assertThat(error.message()).contains("Integer");
        transaction.abort().orElseThrow();
        assertThat(probe().committedValues(out)).isEmpty();
        assertCanCommit(producer);
    }

    /** The partitioner throws, or returns a negative number. */
    @ParameterizedTest
    @ValueSource(strings = {"throw", "-1", "short"})
    void aPartitionerWithoutAValidResultFailsTheTransaction(String bad) {
        TransactionalProducer<String, String> producer =
                ready(settings().property(ProducerConfig.PARTITIONER_CLASS_CONFIG, FailingPartitioner.class));

        TxnError error = assertFailsTheTransaction(producer, topic("out"), bad);

        assertRecordIsAtFault(error);
        assertCanCommit(producer);
    }

    @Test
    void theErrorOfAnInterceptorDoesNotNameThePartitioner() {
        TransactionalProducer<String, String> producer = ready(settings()
                .property(ProducerConfig.PARTITIONER_CLASS_CONFIG, FailingPartitioner.class)
                .property(ProducerConfig.INTERCEPTOR_CLASSES_CONFIG, NullInterceptor.class.getName()));

        TxnError error = assertFailsTheTransaction(producer, topic("out"), "lost");

        assertThat(error.message()).doesNotContain("partitioner");
    }

    /**
     * The partitioner returns a partition that the topic does not have. KafkaProducer does not check this and may try
     * forever, but the calls of this library return within their timeouts.
     */
    @Test
    void aPartitionerThatReturnsAMissingPartitionFailsTheTransaction() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(
                withShortCallTimeout().property(ProducerConfig.PARTITIONER_CLASS_CONFIG, FailingPartitioner.class));
        Transaction<String, String> transaction = beginWithRecord(producer, out, "good");

        Future<RecordMetadata> sent = transaction.send(new ProducerRecord<>(out, "7"));
        TxnError error = error(transaction.commit());

        assertThat(error.action()).isEqualTo(Action.ABORT_AND_REPLAY);
        assertThat(error.message()).contains("request.timeout.ms (now ", "max.message.bytes");
        TransactionalProducer<String, String> next = recover(producer, transaction, error);
        assertThat(failure(sent)).isPresent();
        assertThat(probe().committedValues(out)).isEmpty();
        assertCanCommit(next);
    }

    /** The ProducerRecord names a partition that the topic does not have. */
    @Test
    void aRecordForAMissingPartitionFailsTheTransaction() {
        String out = topic("out");
        TransactionalProducer<String, String> producer =
                ready(settings().property("max.block.ms", 700).property("retry.backoff.max.ms", 50));

        // If the brokers answer late, the first attempts get ABORT_AND_REPLAY.
        eventually("STOP").pollInSameThread().until(() -> {
            try (Transaction<String, String> transaction = beginWithRecord(producer, out, "good")) {
                assertThat(failure(transaction.send(new ProducerRecord<>(out, 7, null, "bad"))))
                        .isPresent();
                return error(transaction.commit()).action() == Action.STOP
                        && transaction.refusedRecord().orElse(-1) == 1;
            }
        });

        assertThat(probe().committedValues(out)).isEmpty();
        assertCanCommit(producer);
    }

    /** KafkaProducer only logs the exception of an interceptor, and still sends the record. */
    @Test
    void aRecordIsSentAlthoughAnInterceptorThrows() {
        String out = topic("out");
        TransactionalProducer<String, String> producer = ready(
                settings().property(ProducerConfig.INTERCEPTOR_CLASSES_CONFIG, ThrowingInterceptor.class.getName()));
        commitRecord(producer, out, "a");

        assertThat(probe().committedValues(out)).containsExactly("a");
    }

    @Test
    void anInterceptorThatReturnsNullFailsTheTransaction() {
        ProducerSettings.Builder settings =
                settings().property(ProducerConfig.INTERCEPTOR_CLASSES_CONFIG, NullInterceptor.class.getName());
        TransactionalProducer<String, String> producer = ready(settings);

        assertFailsTheTransaction(producer, topic("out"), "lost");

        assertCanCommit(producer);
    }

    /**
     * Sends a good record and a bad one. Checks that the commit fails, that the next record is rejected, and that
     * nothing becomes visible.
     */
    private TxnError assertFailsTheTransaction(TransactionalProducer<String, String> producer, String out, String bad) {
        Transaction<String, String> transaction = beginWithRecord(producer, out, "good");

        assertThat(failure(transaction.send(new ProducerRecord<>(out, bad)))).isPresent();
        TxnError error = error(transaction.commit());
        assertThat(transaction.failure()).contains(error);
        TxnError next = rejection(transaction.send(new ProducerRecord<>(out, "more")));
        assertThat(next.recordLevel()).as("the next record is not at fault").isFalse();
        assertThat(next.action()).isEqualTo(error.action());
        assertThat(transaction.abort().isSuccess()).isTrue();

        assertThat(probe().committedValues(out)).isEmpty();
        return error;
    }

    private static void assertRecordIsAtFault(TxnError error) {
        assertThat(error.recordLevel()).as(error.message()).isTrue();
        assertThat(error.action()).isEqualTo(Action.STOP);
    }

    private static final class FailingSerializer implements Serializer<String> {
        @Override
        public byte[] serialize(String topic, String data) {
            if (data.equals("throw")) {
                throw new SerializationException("cannot write " + data);
            }
            return data.equals("null") ? null : data.getBytes(StandardCharsets.UTF_8);
        }
    }

    /** Throws or returns an invalid partition for some values. */
    public static final class FailingPartitioner implements Partitioner {
        @Override
        public int partition(
                String topic, Object key, byte[] keyBytes, Object value, byte[] valueBytes, Cluster cluster) {
            return switch (String.valueOf(value)) {
                case "throw" -> throw new IllegalStateException("cannot place " + value);
                case "short" -> throw new StringIndexOutOfBoundsException(8);
                case "-1" -> -1;
                case "7" -> 7;
                default -> 0;
            };
        }

        @Override
        public void close() {}

        @Override
        public void configure(Map<String, ?> configs) {}
    }

    public static final class ThrowingInterceptor implements ProducerInterceptor<String, String> {
        @Override
        public ProducerRecord<String, String> onSend(ProducerRecord<String, String> record) {
            throw new IllegalStateException("onSend");
        }

        @Override
        public void onAcknowledgement(RecordMetadata metadata, Exception exception) {
            throw new IllegalStateException("onAcknowledgement");
        }

        @Override
        public void close() {}

        @Override
        public void configure(Map<String, ?> configs) {}
    }

    /** Returns null for some records. */
    public static final class NullInterceptor implements ProducerInterceptor<String, String> {
        @Override
        public ProducerRecord<String, String> onSend(ProducerRecord<String, String> record) {
            return record.value().equals("lost") ? null : record;
        }

        @Override
        public void close() {}

        @Override
        public void configure(Map<String, ?> configs) {}
    }
}
