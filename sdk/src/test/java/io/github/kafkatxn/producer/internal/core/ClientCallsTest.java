package io.github.kafkatxn.producer.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.resilience4j.core.IntervalFunction;
import io.github.resilience4j.retry.RetryConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(180)
class ClientCallsTest {
    private final List<Operation> retries = new ArrayList<>();
    private final AtomicInteger attempts = new AtomicInteger();
    private @Nullable ClientCalls open;

    @AfterEach
    void close() {
        assertThat(Thread.interrupted()).as("interrupt flag").isFalse();
        if (open != null) {
            open.close();
        }
    }

    @Test
    void repeatsACallAfterATransientError() {
        ClientCalls calls = calls(maxAttempts(10));

        assertThat(calls.untilAnswered(Operation.COMMIT, withinSeconds(60), failingTimes(3)))
                .isNull();

        assertThat(attempts).hasValue(4);
        assertThat(retries).containsExactly(Operation.COMMIT, Operation.COMMIT, Operation.COMMIT);
    }

    @Test
    void doesNotRepeatACallAfterAPermanentError() {
        ProducerFencedException fenced = new ProducerFencedException("fenced");

        assertThat(calls(maxAttempts(10)).untilAnswered(Operation.COMMIT, withinSeconds(60), () -> {
                    attempts.incrementAndGet();
                    throw fenced;
                }))
                .isSameAs(fenced);

        assertThat(attempts).hasValue(1);
    }

    @Test
    void stopsAfterTheLastAttempt() {
        assertThat(calls(maxAttempts(3)).untilAnswered(Operation.ABORT, withinSeconds(60), failingTimes(99)))
                .isInstanceOf(TimeoutException.class);

        assertThat(attempts).hasValue(3);
        assertThat(retries).containsExactly(Operation.ABORT, Operation.ABORT);
    }

    @Test
    void doesNotRepeatACallWhoseWaitHasBecomeFutile() {
        FutileWait futile = new FutileWait(Deadline.in(Duration.ZERO), () -> attempts.get() >= 2);

        assertThat(calls(maxAttempts(10)).untilAnswered(Operation.ABORT, withinSeconds(60), futile, failingTimes(99)))
                .isInstanceOf(TimeoutException.class);

        assertThat(attempts).hasValue(2);
    }

    @Test
    void aRetryIntervalEndsAtTheDeadline() {
        ClientCalls calls = calls(RetryConfig.custom()
                .maxAttempts(99)
                .intervalFunction(IntervalFunction.of(Duration.ofHours(1)))
                .build());

        assertThat(calls.untilAnswered(Operation.ABORT, Deadline.in(Duration.ofMillis(100)), failingTimes(99)))
                .isInstanceOf(TimeoutException.class);
    }

    @Test
    void interruptsABlockedCallAtTheDeadline() {
        RuntimeException failure =
                calls(maxAttempts(10)).once(Operation.SEND, Deadline.in(Duration.ofMillis(50)), this::block);

        assertThat(failure).isInstanceOf(TimeoutException.class).hasMessageContaining("50 ms");
    }

    @Test
    void anInterruptDoesNotEndACallAndItsFlagIsRestored() {
        ClientCalls calls = calls(maxAttempts(10));
        Thread.currentThread().interrupt();

        RuntimeException failure = calls.once(Operation.COMMIT, withinSeconds(60), () -> {
            if (attempts.incrementAndGet() == 1) {
                Thread.currentThread().interrupt();
                block();
            }
        });

        assertThat(failure).isNull();
        assertThat(attempts).hasValue(2);
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void anInterruptDuringARetryIntervalDoesNotEndTheCall() {
        Thread owner = Thread.currentThread();
        ClientCalls calls = calls(RetryConfig.custom()
                .maxAttempts(99)
                .intervalFunction(IntervalFunction.of(Duration.ofSeconds(30)))
                .build());
        Runnable call = failingTimes(1);

        RuntimeException failure = calls.untilAnswered(Operation.COMMIT, withinSeconds(60), () -> {
            if (attempts.get() == 0) {
                interruptWhileSleeping(owner);
            }
            call.run();
        });

        assertThat(failure).isNull();
        assertThat(attempts).hasValue(2);
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void anErrorIsRethrownAndItsDeadlineNoLongerApplies() {
        ClientCalls calls = calls(maxAttempts(10));

        assertThatThrownBy(() -> calls.once(Operation.SEND, Deadline.in(Duration.ofMillis(1)), () -> {
                    throw new AssertionError("error of the client");
                }))
                .hasMessage("error of the client");

        // If the deadline still applied, it would interrupt this call.
        assertThat(calls.once(Operation.SEND, withinSeconds(60), () -> spin(Duration.ofMillis(100))))
                .isNull();
        assertThat(Thread.currentThread().isInterrupted()).isFalse();
    }

    @Test
    void anIntervalFunctionThatThrowsEndsTheRetries() {
        ClientCalls calls = calls(RetryConfig.custom()
                .intervalFunction(attempt -> {
                    throw new IllegalStateException("exception of the interval function");
                })
                .build());

        assertThat(calls.untilAnswered(Operation.COMMIT, withinSeconds(60), failingTimes(9)))
                .isInstanceOf(TimeoutException.class);
        assertThat(attempts).hasValue(1);
    }

    @Test
    void anIntervalFunctionReceivesTheException() {
        List<Throwable> received = new ArrayList<>();
        ClientCalls calls = calls(RetryConfig.custom()
                .intervalBiFunction((attempt, outcome) -> {
                    received.add(outcome.getLeft());
                    return 1L;
                })
                .build());

        assertThat(calls.untilAnswered(Operation.COMMIT, withinSeconds(60), failingTimes(2)))
                .isNull();
        assertThat(received).hasSize(2).hasOnlyElementsOfType(TimeoutException.class);
    }

    private ClientCalls calls(RetryConfig retry) {
        TransactionListener listener = new TransactionListener() {
            @Override
            public void onRetry(String transactionalId, Operation operation, Throwable cause) {
                retries.add(operation);
            }

            @Override
            public void onEnd(
                    String transactionalId, Outcome outcome, TransactionStats stats, Optional<TxnError> error) {
                throw new AssertionError("no transaction has ended");
            }
        };
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers("localhost:9092")
                .transactionalId("id")
                .retry(retry)
                .build();
        open = new ClientCalls(settings, new ListenerNotifier("id", List.of(listener)));
        return open;
    }

    private static RetryConfig maxAttempts(int max) {
        return RetryConfig.custom()
                .maxAttempts(max)
                .intervalFunction(IntervalFunction.of(Duration.ofMillis(1)))
                .build();
    }

    private Runnable failingTimes(int times) {
        return () -> {
            if (attempts.incrementAndGet() <= times) {
                throw new TimeoutException("not yet");
            }
        };
    }

    private static Deadline withinSeconds(int seconds) {
        return Deadline.in(Duration.ofSeconds(seconds));
    }

    /** Blocks as {@code KafkaProducer} does. The constructor of {@code InterruptException} sets the interrupt flag. */
    private void block() {
        try {
            boolean ended = new CountDownLatch(1).await(60, TimeUnit.SECONDS);
            assertThat(ended).as("latch that is never released").isTrue();
        } catch (InterruptedException e) {
            throw new InterruptException("interrupted", e);
        }
    }

    private static void interruptWhileSleeping(Thread owner) {
        Thread interrupter = new Thread(() -> {
            while (owner.getState() != Thread.State.TIMED_WAITING) {
                Thread.onSpinWait();
            }
            owner.interrupt();
        });
        interrupter.setDaemon(true);
        interrupter.start();
    }

    private static void spin(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        while (System.nanoTime() < end) {
            Thread.onSpinWait();
        }
    }
}
