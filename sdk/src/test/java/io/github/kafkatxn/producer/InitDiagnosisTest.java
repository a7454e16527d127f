package io.github.kafkatxn.producer;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InitDiagnosisTest {
    @ParameterizedTest
    @CsvSource({"150, true", "5000, false"})
    void onlyAVeryShortCallTimeoutIsNamedAsACause(int millis, boolean named) {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers("127.0.0.1:1")
                .transactionalId("id")
                .callTimeout(Duration.ofMillis(millis))
                .build();

        String text = InitDiagnosis.unsuitableSettings(settings);

        assertThat(text.contains("callTimeout is only " + millis + " ms"))
                .as(text)
                .isEqualTo(named);
    }

    @ParameterizedTest
    @CsvSource({"1000, false", "5000, true"})
    void aLongBackoffIsNamedAsACauseOfATimeout(long millis, boolean named) {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers("localhost:1")
                .transactionalId("id")
                .property("retry.backoff.ms", millis)
                .build();

        String text = InitDiagnosis.unsuitableSettings(settings);

        assertThat(text.contains("retry.backoff.ms=" + millis)).as(text).isEqualTo(named);
    }

    @ParameterizedTest
    @CsvSource({"50, true", "5000, false"})
    void onlyAVeryShortRequestTimeoutIsNamedAsACause(int transactionMillis, boolean named) {
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers("localhost:1")
                .transactionalId("id")
                .transactionTimeout(Duration.ofMillis(transactionMillis))
                .build();

        assertThat(InitDiagnosis.unsuitableSettings(settings).contains("request.timeout.ms is only"))
                .isEqualTo(named);
    }
}
