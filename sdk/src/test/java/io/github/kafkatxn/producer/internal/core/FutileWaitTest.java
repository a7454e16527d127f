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
        FutileWait wait = after(Duration.ZERO);

        assertThat(wait.mustEnd()).isFalse();
        assertThat(wait.mustEnd()).isFalse();
    }

    @Test
    void aFurtherRefusalEndsTheWaitForGood() {
        FutileWait wait = after(Duration.ZERO);
        assertThat(wait.mustEnd()).isFalse();

        refusals.incrementAndGet();

        assertThat(wait.mustEnd()).isTrue();
        assertThat(wait.mustEnd()).isTrue();
    }

    @Test
    void refusalsEndNoWaitWithinTheUsualTime() {
        FutileWait wait = after(Duration.ofDays(1));
        assertThat(wait.mustEnd()).isFalse();

        refusals.incrementAndGet();

        assertThat(wait.mustEnd()).isFalse();
    }

    private FutileWait after(Duration usual) {
        return new FutileWait(Deadline.in(usual), FutileWait.keepsGrowing(refusals::get));
    }
}
