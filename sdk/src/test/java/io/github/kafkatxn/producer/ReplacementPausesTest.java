package io.github.kafkatxn.producer;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReplacementPausesTest {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

    private final AtomicLong now = new AtomicLong();
    private final ReplacementPauses pauses = new ReplacementPauses(now::get, new SplittableRandom(1)::nextLong);

    @Test
    void theFirstReplacementAndOneAfterACommitHaveNoPause() {
        pass(60);
        assertThat(pauses.next(CALL_TIMEOUT)).isZero();

        pauses.newClientUsed();
        pass(5);
        pauses.reset();
        pass(5);

        assertThat(pauses.next(CALL_TIMEOUT)).isZero();
    }

    @Test
    void withoutACommitThePauseIsUpToTwiceTheWastedTimeAndAtMostTheCallTimeout() {
        pauses.newClientUsed();
        pass(1);
        assertThat(longestOfManyPauses()).isBetween(Duration.ofMillis(1900), Duration.ofSeconds(2));

        pass(3);
        assertThat(longestOfManyPauses()).isBetween(Duration.ofMillis(7600), Duration.ofSeconds(8));

        pass(3600);
        assertThat(longestOfManyPauses()).isBetween(Duration.ofSeconds(28), CALL_TIMEOUT);
    }

    @Test
    void aCommitForgetsTheWastedTime() {
        pauses.newClientUsed();
        pass(3600);
        pauses.reset();
        pauses.newClientUsed();
        pass(1);

        assertThat(longestOfManyPauses()).isLessThanOrEqualTo(Duration.ofSeconds(2));
    }

    /** An outage would otherwise last longer for the application than for the brokers. */
    @Test
    void theRepetitionOfAFailedReplacementHasNoPause() {
        pauses.newClientUsed();
        pass(10);

        assertThat(pauses.next(CALL_TIMEOUT)).isPositive();
        assertThat(pauses.next(CALL_TIMEOUT)).isZero();
    }

    private Duration longestOfManyPauses() {
        return Stream.generate(() -> {
                    pauses.newClientUsed();
                    return pauses.next(CALL_TIMEOUT);
                })
                .limit(200)
                .max(Duration::compareTo)
                .orElseThrow();
    }

    private void pass(int seconds) {
        now.addAndGet(Duration.ofSeconds(seconds).toNanos());
    }
}
