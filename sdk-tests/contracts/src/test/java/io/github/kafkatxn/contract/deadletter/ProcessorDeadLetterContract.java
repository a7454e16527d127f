package io.github.kafkatxn.contract.deadletter;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.TransactionListener.Outcome;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A record that cannot be processed becomes a dead letter after {@code maxAttempts}. The dead letter and the offset are
 * committed in the same transaction. All other records are processed.
 */
public abstract class ProcessorDeadLetterContract extends ProcessorFixture {
    private static final String BAD = "0:0007";
    private static final String LARGE = "x".repeat(5_000);

    @Test
    void aRecordWhoseTransformAlwaysFailsBecomesADeadLetter() {
        Topics topics = fedTopics();
        ProcessorEvents events = new ProcessorEvents();
        AtomicInteger attempts = new AtomicInteger();

        start(withLongTimeouts(settings(topics, newestProtocol(), events))
                .maxAttempts(4)
                .on(topics.input(), (record, outputs) -> {
                    outputs.send(topics.output(), record.key(), record.value());
                    if (record.value().equals(BAD)) {
                        attempts.incrementAndGet();
                        throw new IllegalArgumentException("cannot do " + BAD);
                    }
                }));

        assertOnlyTheBadRecordIsADeadLetter(topics);
        assertThat(attempts).hasValue(4);
        assertThat(events.retries()).hasSize(3);
        assertThat(events.ends()).as("outcomes").containsOnly(Outcome.COMMITTED);
        eventually("the event of the dead letter")
                .until(() -> !events.deadLetters().isEmpty());
        assertThat(events.deadLetters()).singleElement().satisfies(dead -> {
            assertThat(dead.partition()).isEqualTo(topics.partition(0));
            assertThat(dead.offset()).isEqualTo(7);
            assertThat(dead.cause()).hasMessage("cannot do " + BAD);
        });
        assertThat(probe().committedRecords(topics.deadLetters()))
                .singleElement()
                .satisfies(dead -> {
                    assertThat(dead.key()).isEqualTo("key7");
                    assertThat(dead.value()).isEqualTo(BAD);
                    assertThat(header(dead, "topic")).isEqualTo(topics.in());
                    assertThat(header(dead, "partition")).isEqualTo("0");
                    assertThat(header(dead, "offset")).isEqualTo("7");
                    assertThat(header(dead, "group")).isEqualTo(topics.group());
                    assertThat(header(dead, "attempts")).isEqualTo("4");
                    assertThat(header(dead, "exception")).isEqualTo(IllegalArgumentException.class.getName());
                    assertThat(header(dead, "message")).isEqualTo("cannot do " + BAD);
                });
    }

    @Test
    void aRejectedRecordIsNotAttemptedAgain() {
        Topics topics = fedTopics();
        AtomicInteger attempts = new AtomicInteger();

        start(settings(topics, newestProtocol()).on(topics.input(), (record, outputs) -> {
            if (record.value().equals(BAD)) {
                attempts.incrementAndGet();
                throw new RejectedRecordException("unknown currency");
            }
            outputs.send(topics.output(), record.key(), record.value());
        }));

        assertOnlyTheBadRecordIsADeadLetter(topics);
        assertThat(attempts).hasValue(1);
    }

    /**
     * The broker rejects the dead letter, because even its record is larger than {@code max.message.bytes} of its
     * topic.
     */
    @Test
    void aRejectedDeadLetterStopsTheProcessorBeforeTheRecord() {
        Topics topics = topics(1);
        limitMessages(topics.deadLetters(), 100);
        append(
                topics,
                0,
                IntStream.range(0, 20).mapToObj("0:%04d"::formatted).toList(),
                value -> unique(unique("key")));

        ExactlyOnceProcessor processor =
                start(settings(topics, newestProtocol()).on(topics.input(), failingAtTheBadRecord(topics)));
        StopReason reason = awaitStop(processor);

        assertThat(reason.kind()).isEqualTo(Kind.POISON_RECORD);
        assertThat(reason.message()).contains(topics.deadLetters(), "offset 7", "max.message.bytes");
        assertThat(probe().committedValues(topics.deadLetters())).isEmpty();
        assertThat(committedRecords(topics)).isLessThanOrEqualTo(7);

        limitMessages(topics.deadLetters(), 1_000_000);
        start(settings(topics, newestProtocol()).on(topics.input(), failingAtTheBadRecord(topics)));
        assertOnlyTheBadRecordIsADeadLetter(topics);
    }

    @Test
    void anOutageOfTheBrokersDoesNotDuplicateADeadLetter() {
        Topics topics = fedTopics();
        AtomicInteger attempts = new AtomicInteger();
        CountDownLatch last = new CountDownLatch(1);
        CountDownLatch paused = new CountDownLatch(1);
        ProcessorEvents events = new ProcessorEvents();

        start(withShortDeliveryTimeout(settings(topics, Protocol.CLASSIC, events))
                .maxAttempts(2)
                .on(topics.input(), (record, outputs) -> {
                    outputs.send(topics.output(), record.key(), record.value());
                    if (record.value().equals(BAD)) {
                        if (attempts.incrementAndGet() == 2) {
                            last.countDown();
                            hold(paused);
                        }
                        throw new IllegalArgumentException("cannot do " + BAD);
                    }
                }));
        await(last);
        awaitFirstCommit(events);
        whileBrokersArePaused(() -> {
            paused.countDown();
            awaitUnansweredCall(events);
        });

        assertOnlyTheBadRecordIsADeadLetter(topics);
        eventually("the event of the dead letter")
                .until(() -> !events.deadLetters().isEmpty());
        assertThat(events.deadLetters()).hasSize(1);
        assertThat(attempts).hasValue(2);
    }

    @Test
    void withoutADeadLetterTopicTheProcessorStopsBeforeTheRecord() {
        Topics topics = topics(1);
        feed(topics, 0, 20);

        ExactlyOnceProcessor processor = start(withLongTimeouts(withoutDeadLetters(topics, newestProtocol()))
                .on(topics.input(), failingAtTheBadRecord(topics)));
        StopReason reason = awaitStop(processor);

        assertThat(reason.kind()).isEqualTo(Kind.POISON_RECORD);
        assertThat(reason.message()).contains("cannot do", topics.in() + "-0", "offset 7");
        assertThat(committedRecords(topics)).isEqualTo(7);
        start(settings(topics, newestProtocol()).on(topics.input(), topics.copy()));
        assertExactlyOnce(topics);
    }

    /** An output that a producer cannot send. */
    enum InvalidOutput {
        LARGER_THAN_MAX_REQUEST_SIZE,
        MISSING_PARTITION,
        INVALID_TOPIC_NAME
    }

    @ParameterizedTest
    @EnumSource
    void aRecordWithAnInvalidOutputBecomesADeadLetter(InvalidOutput invalid) {
        Topics topics = fedTopics();
        ProcessorEvents events = new ProcessorEvents();

        start(withLongTimeouts(settings(topics, newestProtocol(), events))
                .producerProperty("max.request.size", 2_000)
                .on(topics.input(), (record, outputs) -> {
                    if (!record.value().equals(BAD)) {
                        topics.copy().transform(record, outputs);
                        return;
                    }
                    switch (invalid) {
                        case LARGER_THAN_MAX_REQUEST_SIZE -> outputs.send(topics.output(), record.key(), LARGE);
                        case MISSING_PARTITION ->
                            outputs.send(topics.output(), new ProducerRecord<>(topics.out(), 7, "key", BAD));
                        case INVALID_TOPIC_NAME -> outputs.send(strings("no topic!"), record.key(), BAD);
                    }
                }));

        assertOnlyTheBadRecordIsADeadLetter(topics);
        assertThat(events.retries()).hasSize(2);
        assertThat(events.ends()).as("outcomes").containsOnly(Outcome.COMMITTED);
    }

    /** Only the broker knows the limit, so it rejects the output after the transform has returned. */
    @Test
    void anOutputLargerThanMaxMessageBytesBecomesADeadLetter() {
        Topics topics = fedTopics();
        Topic<String, String> strict = strings(topic("strict", 1));
        limitMessages(strict.name(), 2_000);
        AtomicInteger attempts = new AtomicInteger();

        start(settings(topics, newestProtocol()).on(topics.input(), (record, outputs) -> {
            if (record.value().equals(BAD)) {
                attempts.incrementAndGet();
                outputs.send(strict, record.key(), LARGE);
            } else {
                outputs.send(topics.output(), record.key(), record.value());
            }
        }));

        assertOnlyTheBadRecordIsADeadLetter(topics);
        assertThat(attempts).hasValue(3);
    }

    /** All outputs are in the same batch of the producer, which the broker rejects as a whole. */
    @Test
    void theOtherRecordsOfARejectedBatchAreProcessed() {
        Topics topics = fedTopics();
        limitMessages(topics.out(), 2_000);

        start(settings(topics, newestProtocol()).maxAttempts(1).on(topics.input(), (record, outputs) -> {
            outputs.send(topics.output(), record.key(), record.value());
            if (record.value().equals(BAD)) {
                outputs.send(topics.output(), record.key(), LARGE);
            }
        }));

        assertOnlyTheBadRecordIsADeadLetter(topics);
    }

    /** The transform catches the exception of the serializer, but its output would be missing. */
    @Test
    void aRecordWhoseOutputCannotBeSerializedBecomesADeadLetter() {
        Topics topics = fedTopics();
        Topic<String, String> output =
                Topic.of(topics.out(), Serdes::String, ProcessorDeadLetterContract::failingSerde);

        start(settings(topics, newestProtocol()).on(topics.input(), (record, outputs) -> {
            try {
                outputs.send(output, record.key(), record.value());
            } catch (SerializationException e) {
                assertThat(e).hasMessageContaining(BAD);
            }
        }));

        assertOnlyTheBadRecordIsADeadLetter(topics);
    }

    @Test
    void aRecordThatCannotBeDeserializedBecomesADeadLetter() {
        Topics topics = fedTopics();
        Topic<String, String> input = Topic.of(topics.in(), Serdes::String, ProcessorDeadLetterContract::failingSerde);
        ProcessorEvents events = new ProcessorEvents();

        start(settings(topics, newestProtocol(), events).on(input, topics.copy()));

        assertOnlyTheBadRecordIsADeadLetter(topics);
        assertThat(events.retries()).isEmpty();
    }

    private Topics fedTopics() {
        Topics topics = topics();
        feedAll(topics, 20);
        return topics;
    }

    private void assertOnlyTheBadRecordIsADeadLetter(Topics topics) {
        assertExactlyOnce(topics);
        assertThat(probe().committedValues(topics.deadLetters())).containsExactly(BAD);
    }

    private void limitMessages(String topic, int bytes) {
        probe().configure(ConfigResource.Type.TOPIC, topic, Map.of("max.message.bytes", Integer.toString(bytes)));
    }

    private static RecordTransform<String, String> failingAtTheBadRecord(Topics topics) {
        return (record, outputs) -> {
            outputs.send(topics.output(), record.key(), record.value());
            if (record.value().equals(BAD)) {
                throw new IllegalArgumentException("cannot do " + BAD);
            }
        };
    }

    /** {@return a serde that can neither write nor read one value} */
    private static Serde<String> failingSerde() {
        return Serdes.serdeFrom(
                new StringSerializer() {
                    @Override
                    public byte[] serialize(String topic, String data) {
                        if (BAD.equals(data)) {
                            throw new SerializationException("cannot write " + BAD);
                        }
                        return super.serialize(topic, data);
                    }
                },
                new StringDeserializer() {
                    @Override
                    public String deserialize(String topic, byte[] data) {
                        String text = super.deserialize(topic, data);
                        if (BAD.equals(text)) {
                            throw new SerializationException("cannot read " + BAD);
                        }
                        return text;
                    }
                });
    }
}
