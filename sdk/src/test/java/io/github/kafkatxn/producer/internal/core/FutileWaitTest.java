package io.github.kafkatxn.producer.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class FutileWaitTest {
    private final AtomicInteger refusals = new AtomicInteger(3);

    @Test
    void oldRefusalsAreNoSign() {
        FutileWait wait = after(Duration.ZERO, Duration.ZERO);

        assertThat(wait.mustEnd()).isFalse();
        assertThat(wait.mustEnd()).isFalse();
    }

    @Test
    void refusalsThatContinueEndTheWaitForGood() {
        FutileWait wait = after(Duration.ZERO, Duration.ZERO);

        assertThat(endsAfter(2, wait)).isTrue();
        assertThat(wait.mustEnd()).isTrue();
    }

    @Test
    void oneRefusalAtTheEndOfAnOutageIsNoSign() {
        assertThat(endsAfter(1, after(Duration.ZERO, Duration.ZERO))).isFalse();
    }

    @Test
    void norAreSeveralWithinAShortTime() {
        assertThat(endsAfter(5, after(Duration.ZERO, Duration.ofDays(1)))).isFalse();
    }

    @Test
    void refusalsEndNoWaitWithinTheUsualTime() {
        assertThat(endsAfter(5, after(Duration.ofDays(1), Duration.ZERO))).isFalse();
    }

    private boolean endsAfter(int furtherRefusals, FutileWait wait) {
        boolean ends = wait.mustEnd();
        for (int i = 0; i < furtherRefusals; i++) {
            refusals.incrementAndGet();
            ends = wait.mustEnd();
        }
        return ends;
    }

    private FutileWait after(Duration usual, Duration growth) {
        return new FutileWait(Deadline.in(usual), FutileWait.keepsGrowing(refusals::get, growth));
    }
}
