package io.github.kafkatxn.producer.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.producer.ProducerSettings;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InitDiagnosisTest {
    @ParameterizedTest
    @CsvSource({"150, true", "5000, false"})
    void onlyAVeryShortCallTimeoutIsNamedAsACause(int millis, boolean named) {
        String text = causesOf(ProducerSettings.builder().callTimeout(Duration.ofMillis(millis)));

        assertThat(text.contains("callTimeout is only " + millis + " ms"))
                .as(text)
                .isEqualTo(named);
    }

    @ParameterizedTest
    @CsvSource({"1000, false", "5000, true"})
    void aLongBackoffIsNamedAsACauseOfATimeout(long millis, boolean named) {
        String text = causesOf(ProducerSettings.builder().property("retry.backoff.ms", millis));

        assertThat(text.contains("retry.backoff.ms=" + millis)).as(text).isEqualTo(named);
    }

    @ParameterizedTest
    @CsvSource({"50, true", "5000, false"})
    void onlyAVeryShortRequestTimeoutIsNamedAsACause(int transactionMillis, boolean named) {
        String text = causesOf(ProducerSettings.builder().transactionTimeout(Duration.ofMillis(transactionMillis)));

        assertThat(text.contains("request.timeout.ms is only")).as(text).isEqualTo(named);
    }

    private static String causesOf(ProducerSettings.Builder settings) {
        return InitDiagnosis.unsuitableSettings(
                settings.bootstrapServers("localhost:1").transactionalId("id").build());
    }
}
