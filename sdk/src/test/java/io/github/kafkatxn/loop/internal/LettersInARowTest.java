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
        letters.succeeded("other", true);
        assertThat(letters.admits("other", true, 0)).isTrue();
        assertThat(sendAll(0)).isZero();

        letters.succeeded("in", true);
        assertThat(sendAll(0)).isEqualTo(3);
    }

    @Test
    void anAbortUndoesLettersAndSuccesses() {
        letters.sent("in", true);
        letters.onCommitted(Map.of());
        sendAll(0);
        letters.succeeded("in", true);
        letters.onAborted();

        assertThat(sendAll(0)).isEqualTo(2);
    }

    @Test
    void anUnknownOutcomeKeepsTheLettersButNotTheSuccesses() {
        letters.sent("in", true);
        letters.onUnknown();
        letters.succeeded("in", true);
        letters.onUnknown();
        letters.onAborted();

        assertThat(sendAll(0)).isEqualTo(2);
    }

    @Test
    void aTombstoneResetsTheCountOnlyForOtherFailuresThanThoseOfValues() {
        sendAll(0, true);
        assertThat(sendAll(0, false)).isZero();

        letters.succeeded("in", false);

        assertThat(sendAll(0, true)).isZero();
        assertThat(sendAll(0, false)).isEqualTo(3);
    }

    @Test
    void otherLettersBeforeATombstoneDoNotHoldBadValues() {
        sendAll(0, false);
        assertThat(sendAll(0, true)).isZero();

        letters.succeeded("in", false);

        assertThat(sendAll(0, true)).isEqualTo(3);
    }

    @Test
    void aTombstoneDoesNotPostponeTheReleaseOfValues() {
        sendAll(0);
        letters.succeeded("in", false);

        assertThat(Stream.of(MINUTE - 1, MINUTE).map(this::sendAll)).containsExactly(0, 3);
    }

    private int sendAll(long now) {
        return sendAll(now, true);
    }

    private int sendAll(long now, boolean valueFailed) {
        int sent = 0;
        for (; sent < 100 && letters.admits("in", valueFailed, now); sent++) {
            letters.sent("in", valueFailed);
        }
        return sent;
    }
}
