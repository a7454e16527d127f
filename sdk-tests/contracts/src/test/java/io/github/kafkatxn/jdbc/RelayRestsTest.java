package io.github.kafkatxn.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RelayRestsTest {
    private static final long MICRO = 1_000;
    private static final long MS = 1_000_000;

    @ParameterizedTest(name = "an interval of {0} ms and a look of {1} microseconds give {2} ms")
    @CsvSource({"50, 100, 5", "50, 2000, 18", "50, 30000, 50", "1000, 100, 100", "1, 2000, 1"})
    void afterABatchTheRestFollowsTheCostOfALook(long interval, long look, long rest) {
        RelayRests rests = new RelayRests(Duration.ofMillis(interval));
        rests.batchSent(0);

        assertThat(rests.afterLook(0, look * MICRO)).hasMillis(rest);
    }

    @Test
    void anIdleRelayRestsForItsInterval() {
        RelayRests rests = new RelayRests(Duration.ofMillis(50));
        assertThat(rests.afterLook(0, MICRO)).hasMillis(50);

        rests.batchSent(MS);

        assertThat(rests.afterLook(501 * MS, 501 * MS + MICRO)).hasMillis(50);
    }
}
