package io.github.kafkatxn.processor.internal.commit;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.producer.ProducerSettings;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProducerTimeoutsTest {
    private static final String IN_FLIGHT = "max.in.flight.requests.per.connection";

    @ParameterizedTest
    @CsvSource({"1, , ", "2, , 1", "2, 3, 3"})
    void slowBrokersGetOneRequestAtATimeUnlessTheApplicationChooses(int factor, Integer given, Integer expected) {
        ProducerSettings.Builder configured =
                ProducerSettings.builder().bootstrapServers("unused:1").transactionalId("id");
        if (given != null) {
            configured.property(IN_FLIGHT, given);
        }

        ProducerSettings settings =
                new ProducerTimeouts(factor, false).applyTo(configured.build()).build();

        assertThat(settings.properties().get(IN_FLIGHT)).isEqualTo(expected);
    }
}
