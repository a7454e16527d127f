package io.github.kafkatxn.contract.stop;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.ProcessorListener;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.StopReason.Kind;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A processor stops within its shutdown timeout, whatever it is doing, and leaves no open transaction: the next
 * instance continues without a delay.
 */
public abstract class ProcessorStopContract extends ProcessorFixture {

    /** The output of the running transform is committed, and the member leaves the group. */
    @ParameterizedTest
    @EnumSource
    void aStopWaitsForTheRunningTransform(Protocol protocol) {
        Topics topics = topics(1);
        feed(topics, 0, 20);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch stopping = new CountDownLatch(1);

        ExactlyOnceProcessor processor = start(withLongTimeouts(settings(topics, protocol))
                .on(topics.input(), topics.copyHeldAt("0:0007", transforming, stopping)));
        await(transforming);
        processor.stop();
        stopping.countDown();

        assertThat(awaitStop(processor).isRequested()).isTrue();
        assertThat(committedRecords(topics)).isGreaterThanOrEqualTo(8);
        assertThat(probe().members(topics.group())).as("members of the group").isZero();
        start(settings(topics, protocol).on(topics.input(), topics.copy()));
        assertExactlyOnce(topics);
    }

    /** With transaction version 1, this commit needs the response to an admin request. */
    @Test
    @Tag("exhaustive")
    void aStopCommitsATransformThatEndsAfterAQuarterOfTheShutdownTimeout() throws InterruptedException {
        Topics topics = topics(1);
        feed(topics, 0, 1);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch late = new CountDownLatch(1);

        ExactlyOnceProcessor processor = start(withLongTimeouts(withDefaults(topics))
                .shutdownTimeout(Duration.ofSeconds(32))
                .on(topics.input(), topics.copyHeldAt("0:0000", transforming, late)));
        await(transforming);
        processor.stop();
        takeTime(Duration.ofMillis(8_100));
        late.countDown();

        assertThat(awaitStop(processor).isRequested()).isTrue();
        assertThat(committedRecords(topics)).isEqualTo(1);
    }

    /** The thread of the lane is busy, so it cannot react to the stop yet. */
    @Test
    void noTransformStartsAfterAStop() {
        Topics topics = topics(1);
        feed(topics, 0, 20);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch busy = new CountDownLatch(1);
        CountDownLatch stopping = new CountDownLatch(1);
        CountDownLatch committed = new CountDownLatch(1);
        ExactlyOnceProcessor processor = start(withLongTimeouts(settings(topics, Protocol.CLASSIC))
                .listener(new ProcessorListener() {
                    @Override
                    public void onLag(int lane, long offsets) {
                        if (transforming.getCount() == 0) {
                            busy.countDown();
                            await(committed);
                        }
                    }
                })
                .on(topics.input(), topics.copyHeldAt("0:0007", transforming, stopping)));
        await(busy);
        processor.stop();
        stopping.countDown();
        eventually("the commit")
                .until(() -> probe().committedOffset(topics.group(), topics.partition(0))
                                .orElse(0L)
                        >= 8);
        committed.countDown();

        assertThat(awaitStop(processor).isRequested()).isTrue();
        assertThat(committedRecords(topics)).isEqualTo(8);
    }

    @Test
    void aStopInterruptsATransformThatDoesNotEnd() {
        Topics topics = topics(1);
        feed(topics, 0, 5);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch never = new CountDownLatch(1);

        ExactlyOnceProcessor processor = start(settings(topics, newestProtocol())
                .shutdownTimeout(Duration.ofSeconds(4))
                .on(topics.input(), (record, outputs) -> {
                    outputs.send(topics.output(), record.key(), record.value());
                    transforming.countDown();
                    never.await();
                }));
        await(transforming);
        processor.close();

        assertThat(awaitStop(processor).isRequested()).isTrue();
        start(settings(topics, newestProtocol()).on(topics.input(), topics.copy()));
        assertExactlyOnce(topics);
    }

    @Test
    void closeAndRunReturnAlthoughATransformIgnoresTheInterrupt() throws InterruptedException {
        Topics topics = topics(1);
        feed(topics, 0, 5);
        CountDownLatch transforming = new CountDownLatch(1);
        Semaphore mayEnd = new Semaphore(0);
        AtomicReference<@Nullable StopReason> reason = new AtomicReference<>();

        ExactlyOnceProcessor processor = create(settings(topics, newestProtocol())
                .shutdownTimeout(Duration.ofSeconds(2))
                .on(topics.input(), (record, outputs) -> {
                    transforming.countDown();
                    mayEnd.acquireUninterruptibly();
                }));
        Thread runner = new Thread(() -> reason.set(processor.run()));
        runner.start();
        try {
            await(transforming);
            processor.close();
            assertThat(processor.stopReason()).isPresent();
            runner.join(60_000);
            assertThat(reason.get()).isNotNull();
        } finally {
            mayEnd.release(topics.fed().size());
        }
        assertThat(awaitStop(processor).isRequested()).isTrue();
    }

    /** The timeouts of the producer are longer than the shutdown timeout. */
    @Test
    @Tag("exhaustive")
    void aStopEndsWhileNoBrokerAnswers() {
        Topics topics = topics(1);
        feed(topics, 0, 20);
        CountDownLatch transforming = new CountDownLatch(1);
        CountDownLatch paused = new CountDownLatch(1);

        ExactlyOnceProcessor processor = start(settings(topics, newestProtocol())
                .instance("a")
                .producerProperty("transaction.timeout.ms", 12_000)
                .producerProperty("delivery.timeout.ms", 10_000)
                .producerProperty("max.block.ms", 10_000)
                .on(topics.input(), topics.copyHeldAt("0:0007", transforming, paused)));
        await(transforming);
        whileBrokersArePaused(() -> {
            paused.countDown();
            processor.close();
            assertThat(processor.stopReason().map(StopReason::isRequested)).hasValue(true);
        });

        start(settings(topics, newestProtocol()).instance("a").on(topics.input(), topics.copy()));
        assertExactlyOnce(topics);
    }

    @Test
    void aStopEndsTheWaitForTheFirstBroker() throws InterruptedException {
        Topics topics = topics(1);

        ExactlyOnceProcessor processor = start(settings(topics, newestProtocol())
                .clientProperty("bootstrap.servers", "127.0.0.1:1")
                .shutdownTimeout(Duration.ofSeconds(80))
                .producerProperty("transaction.timeout.ms", 30_000)
                .producerProperty("delivery.timeout.ms", 20_000)
                .producerProperty("max.block.ms", 20_000)
                .on(topics.input(), topics.copy()));
        eventually("a producer that waits for a broker")
                .until(() -> Thread.getAllStackTraces().entrySet().stream()
                        .filter(thread -> thread.getKey().getName().startsWith("kafka-txn"))
                        .anyMatch(thread -> Arrays.stream(thread.getValue())
                                .anyMatch(frame -> frame.getMethodName().equals("initTransactions"))));
        processor.stop();

        assertThat(processor.awaitStop(Duration.ofSeconds(15)).map(StopReason::kind))
                .hasValue(Kind.REQUESTED);
    }

    @Test
    void anInterruptOfRunStopsTheProcessor() throws InterruptedException {
        Topics topics = topics(1);
        feed(topics, 0, 5);
        AtomicReference<@Nullable StopReason> reason = new AtomicReference<>();
        AtomicBoolean flag = new AtomicBoolean();
        ExactlyOnceProcessor processor =
                create(withLongTimeouts(settings(topics, newestProtocol())).on(topics.input(), topics.copy()));
        Thread runner = new Thread(() -> {
            reason.set(processor.run());
            flag.set(Thread.currentThread().isInterrupted());
        });
        runner.start();
        awaitLagZero(topics);

        runner.interrupt();
        runner.join(60_000);

        assertThat(reason.get()).isNotNull().matches(StopReason::isRequested);
        assertThat(flag).isTrue();
        assertThat(processor.stopReason()).isPresent();
        assertExactlyOnce(topics);
    }

    /** The transaction timeout is longer than the test: an open transaction would delay the next instance. */
    @Test
    void anErrorStopsTheProcessorAndLeavesNoOpenTransaction() {
        Topics topics = topics(1);
        feed(topics, 0, 5);

        ExactlyOnceProcessor processor = start(settings(topics, newestProtocol())
                .producerProperty("transaction.timeout.ms", 240_000)
                .on(topics.input(), (record, outputs) -> {
                    outputs.send(topics.output(), record.key(), record.value());
                    if (record.offset() == 3) {
                        throw new OutOfMemoryError("thrown by the transform");
                    }
                }));
        StopReason reason = awaitStop(processor);

        assertThat(reason.kind()).isEqualTo(Kind.UNEXPECTED);
        assertThat(reason.message()).contains("transform", "OutOfMemoryError", "thrown by the transform");
        assertThat(committedRecords(topics)).isLessThanOrEqualTo(3);
        start(settings(topics, newestProtocol()).on(topics.input(), topics.copy()));
        assertExactlyOnce(topics);
    }

    @Test
    void aLaneThatStopsStopsTheOthers() {
        Topics topics = topics(2);
        feed(topics, 1, 5);

        ExactlyOnceProcessor processor = start(withLongTimeouts(withoutDeadLetters(topics, newestProtocol()))
                .lanes(2)
                .maxAttempts(1)
                .on(topics.input(), (record, outputs) -> {
                    if (record.value().equals("1:0003")) {
                        throw new IllegalStateException("thrown by the transform");
                    }
                    outputs.send(topics.output(), record.key(), record.value());
                }));
        StopReason reason = awaitStop(processor);

        assertThat(reason.kind()).isEqualTo(Kind.POISON_RECORD);
        assertThat(reason.message()).contains("thrown by the transform");
        assertThat(probe().committedValues(topics.out())).containsExactly("1:0000", "1:0001", "1:0002");
    }

    @Test
    void aTransformMayCloseTheProcessor() {
        Topics topics = topics(1);
        feed(topics, 0, 20);
        AtomicReference<@Nullable ExactlyOnceProcessor> self = new AtomicReference<>();

        ExactlyOnceProcessor processor =
                create(withLongTimeouts(settings(topics, newestProtocol())).on(topics.input(), (record, outputs) -> {
                    outputs.send(topics.output(), record.key(), record.value());
                    if (record.offset() == 10) {
                        Optional.ofNullable(self.get()).orElseThrow().close();
                    }
                }));
        self.set(processor);
        processor.start();

        assertThat(awaitStop(processor).isRequested()).isTrue();
        assertThat(committedRecords(topics)).isGreaterThanOrEqualTo(11);
        start(settings(topics, newestProtocol()).on(topics.input(), topics.copy()));
        assertExactlyOnce(topics);
    }

    @Test
    void aProcessorCanBeStartedOnce() {
        Topics topics = topics(1);
        ExactlyOnceProcessor processor =
                start(settings(topics, newestProtocol()).on(topics.input(), topics.copy()));
        assertThatIllegalStateException().isThrownBy(processor::start).withMessageContaining("started before");
        assertThatIllegalStateException().isThrownBy(processor::run).withMessageContaining("started before");
        processor.close();
        processor.close();

        ExactlyOnceProcessor closedFirst =
                create(settings(topics, newestProtocol()).on(topics.input(), topics.copy()));
        closedFirst.close();
        assertThat(closedFirst.run().isRequested()).isTrue();
    }
}
