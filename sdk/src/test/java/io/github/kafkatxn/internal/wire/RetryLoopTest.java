package io.github.kafkatxn.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests how long the loop waits between attempts, and when it stops. */
class RetryLoopTest {
    private final List<Long> pauses = new ArrayList<>();
    private final List<RuntimeException> retryReasons = new ArrayList<>();
    private final RetryLoop retries = newLoop((millis, deadline) -> pauses.add(millis));

    /** These errors usually end within milliseconds, and the open transaction has to wait. */
    @ParameterizedTest
    @EnumSource(names = {"CONCURRENT_TRANSACTIONS", "COORDINATOR_LOAD_IN_PROGRESS"})
    void waitsBrieflyForThePreviousTransaction(Errors error) {
        run(error, error, error, error, error, error, error, error);

        assertPauses(2, 4, 8, 16, 32, 64, 100, 100);
        assertThat(retryReasons)
                .hasSize(8)
                .hasOnlyElementsOfType(error.exception().getClass());
    }

    @ParameterizedTest
    @EnumSource(
            names = {
                "UNKNOWN_TOPIC_ID",
                "UNKNOWN_TOPIC_OR_PARTITION",
                "NOT_COORDINATOR",
                "COORDINATOR_NOT_AVAILABLE",
                "REQUEST_TIMED_OUT",
                "NETWORK_EXCEPTION"
            })
    void waitsForOtherErrorsAsLongAsTheProducer(Errors error) {
        run(error, error, error, error, error, error);

        assertPauses(100, 200, 400, 800, 1_000, 1_000);
    }

    @Test
    void bothWaitsGrowIndependently() {
        run(
                Errors.NOT_COORDINATOR,
                Errors.CONCURRENT_TRANSACTIONS,
                Errors.NOT_COORDINATOR,
                Errors.CONCURRENT_TRANSACTIONS);

        assertPauses(100, 2, 200, 4);
    }

    @Test
    void aSuccessfulAttemptIsNotRepeated() {
        run();

        assertThat(pauses).isEmpty();
        assertThat(retryReasons).isEmpty();
    }

    @Test
    void doesNotWaitAfterTheDeadline() {
        assertDeadlineError(retries, Deadline.in(Duration.ZERO));

        assertThat(pauses).isEmpty();
        assertThat(retryReasons).isEmpty();
    }

    /** Another attempt would only fail with a timeout, which would hide the first error. */
    @Test
    void makesNoAttemptIfTheDeadlineHasPassedDuringTheWait() {
        RetryLoop loop = newLoop((millis, deadline) -> {
            while (!deadline.hasPassed()) {
                Thread.onSpinWait();
            }
        });

        assertDeadlineError(loop, Deadline.in(Duration.ofMillis(50)));
    }

    private void run(Errors... failures) {
        List<Errors> remaining = new ArrayList<>(List.of(failures));
        Supplier<@Nullable RetriableException> attempt = () -> remaining.isEmpty()
                ? null
                : (RetriableException) remaining.remove(0).exception();
        retries.run(attempt, last -> last, retryReasons::add, Deadline.in(Duration.ofHours(1)));
        assertThat(remaining).isEmpty();
    }

    /** Expects one attempt, and its error as the cause of the exception. */
    private void assertDeadlineError(RetryLoop loop, Deadline deadline) {
        List<RetriableException> attempts = new ArrayList<>();
        assertThatThrownBy(() -> loop.run(
                        () -> {
                            attempts.add(new UnknownTopicIdException("attempt " + attempts.size()));
                            return attempts.get(attempts.size() - 1);
                        },
                        last -> new IllegalStateException("deadline", last),
                        retryReasons::add,
                        deadline))
                .hasMessage("deadline")
                .cause()
                .hasMessage("attempt 0");
        assertThat(attempts).hasSize(1);
    }

    /** Each pause is random, up to a fifth longer or shorter. */
    private void assertPauses(long... around) {
        assertThat(pauses).hasSize(around.length);
        for (int i = 0; i < around.length; i++) {
            assertThat(pauses.get(i)).as("pause %d", i).isBetween((long) (around[i] * 0.8), (long)
                    Math.ceil(around[i] * 1.2));
        }
    }

    private static RetryLoop newLoop(RetryLoop.Pause pause) {
        return new RetryLoop(
                BrokerConnections.config(ClientSettings.of(Map.of(
                        "bootstrap.servers",
                        "localhost:1",
                        "transactional.id",
                        "id",
                        "retry.backoff.ms",
                        100,
                        "retry.backoff.max.ms",
                        1_000))),
                pause);
    }
}
