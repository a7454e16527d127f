package io.github.kafkatxn.internal.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TimeoutsTest {
    private static final String SETUP = "socket.connection.setup.timeout.ms";

    /** Kafka's clients change the timeout of each connection by up to this part. */
    private static final double JITTER = 0.2;

    @ParameterizedTest
    @ValueSource(longs = {1_000, 5_000, 7_500, 10_000, 60_000})
    void aLoginOfThreeSecondsSucceedsAtTheFirstAttempt(long callMillis) {
        assertThat(connectionTimeout(Map.of(), callMillis) * (1 - JITTER)).isGreaterThan(3_000);
    }

    @ParameterizedTest
    @ValueSource(longs = {7_500, 10_000, 60_000})
    void aCallOutlastsAnAddressThatDropsAllPackets(long callMillis) {
        assertThat(connectionTimeout(Map.of(), callMillis) * (1 + JITTER)).isLessThan((double) callMillis);
    }

    @Test
    void theConnectionTimeoutOfTheApplicationStays() {
        assertThat(connectionTimeout(Map.of(SETUP, 1_000), 10_000)).isEqualTo(1_000);
    }

    private static long connectionTimeout(Map<String, Object> given, long callMillis) {
        Map<String, Object> properties = new HashMap<>(given);
        Timeouts.addConnectionTimeout(properties, Duration.ofMillis(callMillis));
        return Timeouts.millis(properties, SETUP);
    }
}
