package io.github.kafkatxn.internal.time;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BrokerDistanceTest {
    private final BrokerDistance distance = new BrokerDistance();

    @Test
    void threeSlowCommitsInARowShowDistantBrokers() {
        assertThat(isDistantAfter(20, 20)).isFalse();
        assertThat(isDistantAfter(20)).isTrue();
        assertThat(isDistantAfter(20)).isTrue();
    }

    @Test
    void nearBrokersThatStallNowAndThenStayNear() {
        assertThat(isDistantAfter(500, 500, 1, 9, 9, 9, 9, 9, 9, 9)).isFalse();
        assertThat(isDistantAfter(9)).isTrue();
    }

    @Test
    void aQuickCommitOrAFailureEndsIt() {
        assertThat(isDistantAfter(20, 20, 20)).isTrue();
        distance.transactionFailed();
        assertThat(isDistantAfter(20, 20)).isFalse();

        assertThat(isDistantAfter(20)).isTrue();
        assertThat(isDistantAfter(1)).isFalse();
    }

    private boolean isDistantAfter(int... commitMillis) {
        for (int millis : commitMillis) {
            distance.commitTook(TimeUnit.MILLISECONDS.toNanos(millis));
        }
        return distance.isDistant();
    }
}
