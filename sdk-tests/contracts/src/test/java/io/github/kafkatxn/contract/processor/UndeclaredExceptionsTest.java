package io.github.kafkatxn.contract.processor;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.REFERENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.BatchResult;
import io.github.kafkatxn.result.TxnResult;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.assertj.core.util.Throwables;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Code in Kotlin, Scala or Groovy throws checked exceptions that the interfaces of Kafka do not declare. For example,
 * Jackson's {@code writeValueAsBytes} throws a {@code JsonProcessingException}, which is an {@link IOException}.
 */
@SuppressWarnings("FutureReturnValueIgnored")
@OnCluster(REFERENCE)
class UndeclaredExceptionsTest extends ProcessorFixture {
    static List<Throwable> exceptions() {
        return List.of(new IOException("cannot write it"), new StackOverflowError());
    }

    /** The attempt has failed, even if the transform catches the exception. An Error stops the processor. */
    @ParameterizedTest
    @MethodSource("exceptions")
    void anOutputThatCannotBeSerializedIsNotLost(Throwable exception) {
        Topics topics = topics(1);
        feed(topics, 0, 5);
        Topic<String, String> out = Topic.of(
                topics.out(),
                Serdes::String,
                () -> Serdes.serdeFrom(new ThrowingSerializer("0:0002", exception), new StringDeserializer()));

        Processor processor = start(withDefaults(topics).on(topics.input(), (record, outputs) -> {
            try {
                outputs.send(out, record.key(), record.value());
            } catch (Throwable e) {
                assertThat(e).isSameAs(exception);
            }
        }));

        eventually("a dead letter or a stop")
                .until(() -> processor.stopReason().isPresent() || probe().lag(topics.group(), topics.in()) == 0);
        long committed = probe().stableOffset(topics.group(), topics.partition(0));
        int written = probe().committedValues(topics.out()).size()
                + probe().committedValues(topics.deadLetters()).size();
        assertThat(written)
                .as("outputs and dead letters of the committed records")
                .isEqualTo((int) committed);
    }

    /** In Kotlin, {@code throw Throwable("...")} is an ordinary way to fail. */
    @Test
    void aPlainThrowableFailsOnlyItsRecord() {
        Topics topics = topics(1);
        feed(topics, 0, 5);
        Topic<String, String> out = Topic.of(
                topics.out(),
                Serdes::String,
                () -> Serdes.serdeFrom(
                        new ThrowingSerializer("0:0002", new Throwable("of the serializer")),
                        new StringDeserializer()));

        Processor processor = start(withDefaults(topics).on(topics.input(), (record, outputs) -> {
            if (record.offset() == 0) {
                UndeclaredExceptionsTest.<RuntimeException>sneak(new Throwable("of the transform"));
            }
            var _ = catchThrowable(() -> outputs.send(out, record.key(), record.value()));
        }));

        eventually("the commit of all records").until(() -> {
            assertThat(processor.stopReason()).isEmpty();
            return probe().lag(topics.group(), topics.in()) == 0;
        });
        assertThat(probe().committedValues(topics.deadLetters())).containsExactly("0:0000", "0:0002");
        assertThat(probe().committedRecords(topics.deadLetters()))
                .extracting(letter -> letter.headers()
                        .lastHeader("kafkatxn.dead-letter.exception")
                        .value())
                .allSatisfy(name -> assertThat(name).asString().isEqualTo("java.lang.Throwable"));
        assertThat(probe().committedValues(topics.out())).hasSize(3);
    }

    @ParameterizedTest
    @MethodSource("exceptions")
    void aPoolDoesNotCommitAPartOfABatch(Throwable exception) {
        String out = topic("out", 1);
        try (TransactionPool<String, String> pool = TransactionPool.start(
                settings().build(), 1, StringSerializer::new, () -> new ThrowingSerializer("credit", exception))) {

            Throwable thrown = catchThrowable(() -> pool.run(Duration.ofSeconds(60), batch -> {
                for (String value : new String[] {"debit", "credit"}) {
                    try {
                        batch.send(new ProducerRecord<>(out, value));
                    } catch (Throwable e) {
                        assertThat(e).isSameAs(exception);
                    }
                }
            }));

            assertThat(Throwables.getRootCause(thrown) == null ? thrown : Throwables.getRootCause(thrown))
                    .isSameAs(exception);
        }
        assertThat(probe().committedValues(out)).isEmpty();
    }

    /** {@code Transaction.send} throws no exception, and {@code commit} returns the first failure. */
    @Test
    void aProducerDoesNotCommitAPartOfATransaction() {
        String out = topic("out", 1);
        try (TransactionalProducer<String, String> producer = TransactionalProducer.create(
                settings().build(),
                StringSerializer::new,
                () -> new ThrowingSerializer("credit", new IOException("cannot write it")))) {
            producer.init().orElseThrow();
            Transaction<String, String> transaction =
                    producer.beginTransaction().orElseThrow();
            for (String value : new String[] {"debit", "credit"}) {
                try {
                    transaction.send(new ProducerRecord<>(out, value));
                } catch (Exception e) {
                    assertThat(e).isInstanceOf(IOException.class);
                }
            }

            TxnResult<?> result = transaction.commit();

            assertThat(result.isSuccess()).isFalse();
        }
        assertThat(probe().committedValues(out)).isEmpty();
    }

    /** An IllegalStateException in the same place stops the processor, and no record becomes a dead letter. */
    @Test
    void aSerdeThatCannotBeConfiguredMakesNoDeadLetters() {
        Topics topics = topics(1);
        feed(topics, 0, 5);
        Topic<String, String> in = Topic.of(
                topics.in(),
                Serdes::String,
                () -> Serdes.serdeFrom(new StringSerializer(), new StringDeserializer() {
                    @Override
                    public void configure(Map<String, ?> configs, boolean isKey) {
                        UndeclaredExceptionsTest.<RuntimeException>sneak(new IOException("no such key file"));
                    }
                }));

        StopReason reason =
                awaitStopOrDeadLetters(topics, start(withDefaults(topics).on(in, topics.copy())));

        assertThat(reason.kind()).isEqualTo(Kind.CONFIGURATION);
    }

    private StopReason awaitStopOrDeadLetters(Topics topics, Processor processor) {
        eventually("the stop").until(() -> {
            assertThat(probe().committedValues(topics.deadLetters()))
                    .as("dead letters")
                    .isEmpty();
            return processor.stopReason().isPresent();
        });
        return processor.stopReason().orElseThrow();
    }

    /** If a listener throws, the lane continues. */
    @Test
    void aListenerThatThrowsDoesNotStopTheProcessor() {
        Topics topics = topics(1);
        feed(topics, 0, 5);
        ProcessorListener listener = new ProcessorListener() {
            @Override
            public void onProcessed(int lane, int records) {
                UndeclaredExceptionsTest.<RuntimeException>sneak(new IOException("the monitoring is unavailable"));
            }
        };

        Processor processor = start(withDefaults(topics).listener(listener).on(topics.input(), topics.copy()));
        awaitLagZero(topics);
        feed(topics, 0, 5);

        eventually("the commit of the other records").until(() -> {
            assertThat(processor.stopReason()).isEmpty();
            return probe().lag(topics.group(), topics.in()) == 0;
        });
    }

    /** If a listener throws, the transaction continues. */
    @Test
    void aListenerThatThrowsDoesNotEndAPool() {
        String out = topic("out", 1);
        TransactionListener listener = new TransactionListener() {
            @Override
            public void onBegin(String transactionalId) {
                UndeclaredExceptionsTest.<RuntimeException>sneak(new IOException("the monitoring is unavailable"));
            }
        };
        try (TransactionPool<String, String> pool = TransactionPool.start(
                settings().listener(listener).build(), 1, StringSerializer::new, StringSerializer::new)) {

            BatchResult result = pool.run(Duration.ofSeconds(60), batch -> batch.send(new ProducerRecord<>(out, "a")));

            assertThat(result).isEqualTo(new BatchResult.Committed());
        }
    }

    private ProducerSettings.Builder settings() {
        return ProducerSettings.builder().transactionalId(unique("id")).bootstrapServers(bootstrapServers());
    }

    @SuppressWarnings("unchecked")
    private static <E extends Throwable> void sneak(Throwable exception) throws E {
        throw (E) exception;
    }

    private static final class ThrowingSerializer extends StringSerializer {
        private final String rejected;
        private final Throwable exception;

        ThrowingSerializer(String rejected, Throwable exception) {
            this.rejected = rejected;
            this.exception = exception;
        }

        @Override
        public byte[] serialize(String topic, String data) {
            if (rejected.equals(data)) {
                UndeclaredExceptionsTest.<RuntimeException>sneak(exception);
            }
            return super.serialize(topic, data);
        }
    }
}
