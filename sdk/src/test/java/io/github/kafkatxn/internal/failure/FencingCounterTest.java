package io.github.kafkatxn.internal.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FencingCounterTest {
    @ParameterizedTest
    @CsvSource({"0, 60, 5", "1, 50, 6", "0, 61, 100"})
    void onlyManyFencingsWithinFiveMinutesShowASecondInstance(int lane, long secondsApart, long tolerated) {
        FencingCounter counter = new FencingCounter(lane);

        assertThat(LongStream.rangeClosed(1, 100)
                        .takeWhile(i -> !counter.isTooOften(
                                Duration.ofSeconds(i * secondsApart).toNanos()))
                        .count())
                .isEqualTo(tolerated);
    }
}
