package io.github.kafkatxn.cluster;

import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ManualClockTest {

    @ParameterizedTest
    @ValueSource(longs = {-1, Long.MAX_VALUE})
    void aStepOutsideOfTheRangeIsRejected(long seconds) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new ManualClock().advance(Duration.ofSeconds(seconds)))
                .withMessageContaining("must be from 0 to 100000 days");
    }
}
