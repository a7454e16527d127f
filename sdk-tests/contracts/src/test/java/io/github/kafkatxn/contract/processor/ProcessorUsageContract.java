package io.github.kafkatxn.contract.processor;

import static io.github.kafkatxn.contract.support.Calls.OWN_THREAD;
import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Mistakes and habits of the application's code do not lose or duplicate records. */
abstract class ProcessorUsageContract extends ProcessorFixture {

    @Test
    void exceptionsOfListenersAreIgnored() {
        Topics topics = topics();
        feedAll(topics, 20);
        ProcessorEvents events = new ProcessorEvents();
        ThrowingListener throwing = new ThrowingListener();

        start(settings(topics, newestProtocol())
                .listener(throwing)
                .listener(events)
                .maxAttempts(2)
                .on(topics.input(), (record, outputs) -> {
                    outputs.send(topics.output(), record.key(), record.value());
                    if (record.value().equals("0:0007")) {
                        throw new IllegalStateException("always");
                    }
                }));

        assertExactlyOnce(topics);
        eventually("the events of all records")
                .until(() -> events.processed() == 39 && events.deadLetters().size() == 1);
    }

    /** The processor cannot know whether the other thread has finished, so the attempt fails. */
    @Test
    void anAttemptFailsIfAnotherThreadUsesItsOutputs() {
        Topics topics = topics(1);
        feed(topics, 0, 10);

        start(settings(topics, newestProtocol()).on(topics.input(), (record, outputs) -> {
            if (record.offset() == 4) {
                CompletableFuture.runAsync(
                                () -> outputs.send(topics.output(), record.key(), record.value()), OWN_THREAD)
                        .exceptionally(thrown -> null)
                        .join();
            } else {
                outputs.send(topics.output(), record.key(), record.value());
            }
        }));

        assertExactlyOnce(topics);
        assertThat(probe().committedRecords(topics.deadLetters()))
                .singleElement()
                .satisfies(dead -> assertThat(header(dead, "message")).contains("used by thread"));
    }

    @Test
    void theProcessorStopsIfOutputsAreUsedAfterTheTransform() {
        Topics topics = topics(1);
        feed(topics, 0, 10);
        AtomicReference<@Nullable Outputs> lastOutputs = new AtomicReference<>();

        ExactlyOnceProcessor processor =
                start(settings(topics, newestProtocol()).on(topics.input(), (record, outputs) -> {
                    outputs.send(topics.output(), record.key(), record.value());
                    lastOutputs.set(outputs);
                }));
        awaitLagZero(topics);
        Outputs late = Optional.ofNullable(lastOutputs.get()).orElseThrow();
        CompletableFuture<Void> used =
                CompletableFuture.runAsync(() -> late.send(topics.output(), "key", "late"), OWN_THREAD);

        assertThat(used)
                .failsWithin(Duration.ofSeconds(60))
                .withThrowableThat()
                .withCauseInstanceOf(IllegalStateException.class);
        StopReason reason = awaitStop(processor);
        assertThat(reason.kind()).isEqualTo(Kind.UNEXPECTED);
        assertThat(reason.message())
                .contains("Outputs was used by thread", "offset 9", "committed without their outputs");
        feed(topics, 0, 10);
        start(settings(topics, newestProtocol()).on(topics.input(), topics.copy()));
        assertExactlyOnce(topics);
    }

    @Test
    void theProcessorStopsIfOutputsAreUsedDuringTheNextTransform() {
        Topics topics = topics(1);
        feed(topics, 0, 2);
        CountDownLatch returned = new CountDownLatch(1);
        CountDownLatch rejected = new CountDownLatch(1);
        AtomicReference<CompletableFuture<Void>> late = new AtomicReference<>();

        Processor processor = start(settings(topics, newestProtocol()).on(topics.input(), (record, outputs) -> {
            outputs.send(topics.output(), record.key(), record.value());
            if (record.offset() == 0) {
                late.set(CompletableFuture.runAsync(
                                () -> {
                                    await(returned);
                                    outputs.send(topics.output(), record.key(), "late");
                                },
                                OWN_THREAD)
                        .whenComplete((nothing, thrown) -> rejected.countDown()));
            } else {
                returned.countDown();
                await(rejected);
            }
        }));
        StopReason reason = awaitStop(processor);

        assertThat(reason.kind()).isEqualTo(Kind.UNEXPECTED);
        assertThat(reason.message()).contains("Outputs", topics.in() + "-0 offset 0");
        assertThat(late.get())
                .failsWithin(Duration.ofSeconds(60))
                .withThrowableThat()
                .withRootCauseInstanceOf(IllegalStateException.class);
        // The processor must not commit the second record, because it already knows the error.
        assertThat(probe().committedValues(topics.out())).doesNotContain("0:0001", "late");
    }

    /** The processor notices in time that an output is missing, so it does not commit the input record. */
    @Test
    void aRecordWithAMissingOutputIsNotCommitted() {
        Topics topics = topics(1);
        feed(topics, 0, 1);

        ExactlyOnceProcessor processor = start(settings(topics, newestProtocol())
                .producerProperty("interceptor.classes", ActionOnAcknowledgement.class.getName())
                .on(topics.input(), (record, outputs) -> {
                    outputs.send(topics.output(), record.key(), record.value());
                    ActionOnAcknowledgement.ACTION.set(() -> outputs.send(topics.output(), record.key(), "late"));
                }));
        StopReason reason = awaitStop(processor);
        ActionOnAcknowledgement.ACTION.set(() -> {});

        assertThat(reason.kind()).isEqualTo(Kind.UNEXPECTED);
        assertThat(reason.message()).contains("Outputs was used by thread");
        assertThat(probe().committedValues(topics.out())).isEmpty();
        assertThat(probe().committedOffset(topics.group(), topics.partition(0)).orElse(0))
                .isZero();
    }

    /** The transaction contains only offsets. */
    @Test
    void aTransformMayHaveNoOutputs() {
        Topics topics = topics();
        feed(topics, 0, 20);
        ProcessorEvents events = new ProcessorEvents();

        start(settings(topics, newestProtocol(), events).on(topics.input(), (record, outputs) -> {}));

        awaitLagZero(topics);
        eventually("the events of all records").until(() -> events.processed() == 20);
        assertThat(probe().committedValues(topics.out())).isEmpty();
    }

    /**
     * A transform may change the bytes and headers it receives; the next attempt and the dead letter have the original.
     */
    @Test
    void eachAttemptReceivesTheOriginalRecord() {
        Topics topics = topics(1);
        feed(topics, 0, 5);
        AtomicInteger headers = new AtomicInteger();

        start(settings(topics, newestProtocol()).on(topics.input(), (record, outputs) -> {
            headers.addAndGet(record.headers().toArray().length);
            record.headers().add("attempt", new byte[] {1});
            throw new IllegalStateException("always");
        }));

        assertExactlyOnce(topics);
        assertThat(headers).hasValue(0);
        assertThat(probe().committedRecords(topics.deadLetters()))
                .hasSize(5)
                .allMatch(dead -> dead.headers().lastHeader("attempt") == null);
    }

    /** Runs an action on the producer's network thread when an output has been written. */
    public static final class ActionOnAcknowledgement implements ProducerInterceptor<byte[], byte[]> {
        private static final AtomicReference<Runnable> ACTION = new AtomicReference<>(() -> {});

        @Override
        public ProducerRecord<byte[], byte[]> onSend(ProducerRecord<byte[], byte[]> record) {
            return record;
        }

        @Override
        public void onAcknowledgement(RecordMetadata metadata, Exception exception) {
            Objects.requireNonNull(ACTION.get()).run();
        }

        @Override
        public void close() {}

        @Override
        public void configure(Map<String, ?> configs) {}
    }

    private static final class ThrowingListener implements ProcessorListener, TransactionListener {
        private static final String MESSAGE = "thrown by the listener";

        @Override
        public void onTransformRetry(int lane, TopicPartition partition, long offset, Throwable cause) {
            throw new IllegalStateException(MESSAGE);
        }

        @Override
        public void onDeadLetter(int lane, TopicPartition partition, long offset, Throwable cause) {
            throw new AssertionError(MESSAGE);
        }

        @Override
        public void onProcessed(int lane, int records) {
            throw new IllegalStateException(MESSAGE);
        }

        @Override
        public void onBegin(String transactionalId) {
            throw new AssertionError(MESSAGE);
        }

        @Override
        public void onEnd(String transactionalId, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
            throw new IllegalStateException(MESSAGE);
        }
    }
}
