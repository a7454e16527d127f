package io.github.kafkatxn.deprecated;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

@SuppressWarnings("deprecation")
class ClusterAdaptersTest {
    @Test
    @WithKafka(apiCaps = "INIT_PRODUCER_ID:3")
    void apiCapsLimitTheVersion(ReferenceCluster kafka) {
        var settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("id")
                .build();
        try (var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            producer.init().orElseThrow();
        }

        assertThat(kafka.requests().on(ApiKeys.INIT_PRODUCER_ID).list())
                .isNotEmpty()
                .allMatch(request -> request.is(ApiKeys.INIT_PRODUCER_ID) && request.version() == 3);
    }

    @Test
    @WithKafka
    void anUnknownApiKeyIsNamed(ReferenceCluster kafka) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> kafka.faults().on(999))
                .withMessageContaining("API key 999");
    }
}
