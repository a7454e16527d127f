package io.github.kafkatxn.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.resilience4j.retry.RetryConfig;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** After UNKNOWN_SERVER_ERROR, init tries again with a new client. */
@WithKafka
class InitAfterServerErrorTest {
    @Test
    void theResultNamesTheErrorOfTheBroker(ReferenceCluster kafka) {
        kafka.faults().on(ApiKey.INIT_PRODUCER_ID).everyTime().answerWith(Errors.UNKNOWN_SERVER_ERROR);
        kafka.faults().on(ApiKey.FIND_COORDINATOR).everyTime().delay(Duration.ofMillis(50));
        try (var producer = Calls.createProducer(kafka, settings -> settings.callTimeout(Duration.ofSeconds(15)))) {
            TxnError error = producer.init().error().orElseThrow();

            assertThat(error.message()).contains("unexpected error when processing the request");
            assertThat(error.action()).isEqualTo(Action.RECREATE);
        }
    }

    @Test
    void maxAttemptsLimitsTheClients(ReferenceCluster kafka) {
        FaultRule errors = kafka.faults().on(ApiKey.INIT_PRODUCER_ID).times(3).answerWith(Errors.UNKNOWN_SERVER_ERROR);
        RetryConfig twice = RetryConfig.custom().maxAttempts(2).build();
        try (var producer = Calls.createProducer(kafka, settings -> settings.retry(twice))) {
            assertThat(producer.init().isSuccess()).isFalse();

            assertThat(errors.hits()).isEqualTo(2);
        }
    }

    @Test
    void initCanBeRepeatedIfTheNewClientCouldNotBeCreated(ReferenceCluster kafka) {
        kafka.faults().on(ApiKey.INIT_PRODUCER_ID).once().answerWith(Errors.UNKNOWN_SERVER_ERROR);
        AtomicInteger clients = new AtomicInteger();
        ProducerSettings settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("repeated")
                .build();
        try (var producer = TransactionalProducer.<String, String>create(settings, StringSerializer::new, () -> {
            if (clients.incrementAndGet() == 2) {
                throw new NetworkException("the second client cannot be created");
            }
            return new StringSerializer();
        })) {
            assertThat(producer.init().isSuccess()).isFalse();

            assertThat(producer.init().isSuccess()).isTrue();
        }
    }
}
