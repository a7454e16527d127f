package io.github.kafkatxn.loop.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LettersInARowTest {
    private static final long MINUTE = Duration.ofMinutes(1).toNanos();
    private final LettersInARow letters = new LettersInARow(3);

    @Test
    void eachReleaseAddsTheLimitAfterTwiceTheDelay() {
        assertThat(Stream.of(0L, MINUTE - 1, MINUTE, 3 * MINUTE - 1, 3 * MINUTE).map(this::sendAll))
                .containsExactly(3, 0, 3, 0, 3);
    }

    @Test
    void onlyASuccessOfTheTopicResetsTheCount() {
        sendAll(0);
        letters.succeeded("other");
        assertThat(letters.admits("other", 0)).isTrue();
        assertThat(sendAll(0)).isZero();

        letters.succeeded("in");
        assertThat(sendAll(0)).isEqualTo(3);
    }

    @Test
    void anAbortUndoesLettersAndSuccesses() {
        letters.sent("in");
        letters.onCommitted(Map.of());
        sendAll(0);
        letters.succeeded("in");
        letters.onAborted();

        assertThat(sendAll(0)).isEqualTo(2);
    }

    @Test
    void anUnknownOutcomeKeepsTheLettersButNotTheSuccesses() {
        letters.sent("in");
        letters.onUnknown();
        letters.succeeded("in");
        letters.onUnknown();
        letters.onAborted();

        assertThat(sendAll(0)).isEqualTo(2);
    }

    private int sendAll(long now) {
        int sent = 0;
        for (; sent < 100 && letters.admits("in", now); sent++) {
            letters.sent("in");
        }
        return sent;
    }
}
