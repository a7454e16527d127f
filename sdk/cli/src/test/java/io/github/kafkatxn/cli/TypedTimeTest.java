package io.github.kafkatxn.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.TypeConversionException;

class TypedTimeTest {
    private static final Instant NOW = Instant.parse("2030-01-31T12:00:00Z");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            1h                                   | 2030-01-31T11:00:00Z     | false
            2d04h                                | 2030-01-29T08:00:00Z     | false
            30min                                | 2030-01-31T11:30:00Z     | false
            1w                                   | 2030-01-24T12:00:00Z     | false
            2w 1d 5 min ago                      | 2030-01-16T11:55:00Z     | false
            90m ago                              | 2030-01-31T10:30:00Z     | false
            1798699938474                        | 2026-12-31T06:52:18.474Z | false
            2026-12-31T06:52:19.144Z             | 2026-12-31T06:52:19.144Z | false
            2026-12-31 13:00:00 UTC              | 2026-12-31T13:00:00Z     | false
            2026-12-31T13:00:00+0100             | 2026-12-31T12:00:00Z     | false
            2026-12-31 13:00-03:30               | 2026-12-31T16:30:00Z     | false
            2026-12-31 9:00:00,5 +530            | 2026-12-31T03:30:00.5Z   | false
            2026-12-31 13:00 gmt+1               | 2026-12-31T12:00:00Z     | false
            2026-12-31T13:00+01:00[Europe/Paris] | 2026-12-31T12:00:00Z     | false
            2026-07-01 13:00 Europe/Paris        | 2026-07-01T11:00:00Z     | false
            2026-12-31 13:00 CET                 | 2026-12-31T12:00:00Z     | false
            2026-12-31Z                          | 2026-12-31T00:00:00Z     | false
            2026-12-31                           | 2026-12-31T00:00:00Z     | true
            2026-12-31 13:00                     | 2026-12-31T13:00:00Z     | true
            1798699938                           | 2026-12-31T06:52:18Z     | true
            2026-07-01 13:00 CET                 | 2026-07-01T12:00:00Z     | true
            2026-10-25 02:30 Europe/Paris        | 2026-10-25T00:30:00Z     | true
            2026-03-29 02:30 Europe/Paris        | 2026-03-29T01:30:00Z     | true
            """)
    void aTimeIsReadAndEachGuessIsMarked(String text, Instant expected, boolean ambiguous) {
        TypedTime time = TypedTime.parse(text, NOW);
        assertThat(time.instant()).isEqualTo(expected);
        assertThat(time.doubt() != null).as(time.doubt()).isEqualTo(ambiguous);
    }

    @ParameterizedTest
    @ValueSource(strings = {"30m", "30min"})
    void aTimeoutHasTheSameMinutesAsAnAge(String text) {
        assertThat(new Values.Timeout().convert(text)).hasMinutes(30);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "60",
                "1M",
                "1ms",
                "20261231",
                "01/02/2026",
                "2026-02-30",
                "2026-12-31-13:00",
                "2026-12-31 1:00 PM",
                "2026-12-31 13:00 IST",
                "2026-12-31T13:00+25"
            })
    void otherTextIsRefused(String text) {
        assertThatExceptionOfType(TypeConversionException.class)
                .isThrownBy(() -> TypedTime.parse(text, NOW))
                .withMessageContaining(text);
    }
}
