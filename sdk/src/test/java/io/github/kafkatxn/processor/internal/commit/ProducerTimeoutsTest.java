package io.github.kafkatxn.processor.internal.commit;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.producer.ProducerSettings;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ProducerTimeoutsTest {
    private final ProducerSettings.Builder usual = ProducerSettings.builder()
            .bootstrapServers("localhost:9092")
            .transactionalId("id")
            .transactionTimeout(Duration.ofSeconds(10))
            .callTimeout(Duration.ofSeconds(5));

    @Test
    void eachTimeoutOutlastsAnOutageWithOneReplica() {
        ProducerSettings longer = withOneReplica(usual);

        assertThat(longer.callTimeout()).isEqualTo(Duration.ofSeconds(45));
        assertThat(longer.properties())
                .containsEntry("transaction.timeout.ms", 60_000)
                .containsEntry("delivery.timeout.ms", 45_000)
                .containsEntry("request.timeout.ms", 30_000);
    }

    @Test
    void theRequestTimeoutFitsIntoAShortDeliveryTimeoutOfTheApplication() {
        assertThat(withOneReplica(usual.property("delivery.timeout.ms", 8_000)).properties())
                .containsEntry("delivery.timeout.ms", 8_000)
                .containsEntry("request.timeout.ms", 4_000);
    }

    private static ProducerSettings withOneReplica(ProducerSettings.Builder settings) {
        return new ProducerTimeouts(1, true).applyTo(settings.build()).build();
    }
}
