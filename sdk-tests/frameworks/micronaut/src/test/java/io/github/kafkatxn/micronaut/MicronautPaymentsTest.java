package io.github.kafkatxn.micronaut;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.micronaut.context.ApplicationContext;
import io.micronaut.health.HealthStatus;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

@Tag("exhaustive")
class MicronautPaymentsTest {

    @Test
    @WithKafka
    void anOrderIsPaidAndTheContextStopsTheProcessor(ReferenceCluster kafka) {
        kafka.createTopics("orders", "payments", "orders-dead");
        MicronautPayments payments;
        try (var context = ApplicationContext.run(Map.of("kafka.bootstrap.servers", kafka.bootstrapServers()))) {
            kafka.produce("orders", "42", "100 EUR");

            await().atMost(Duration.ofSeconds(60))
                    .until(() -> !kafka.records("payments").isEmpty());
            payments = context.getBean(MicronautPayments.class);
            assertThat(Mono.from(payments.getResult()).block().getStatus()).isEqualTo(HealthStatus.UP);
        }

        assertThat(kafka.records("payments")).extracting(TopicRecord::value).containsExactly("paid 100 EUR");
        assertThat(Mono.from(payments.getResult()).block().getStatus()).isEqualTo(HealthStatus.DOWN);
    }

    @Test
    @WithKafka
    void aMissingTopicFailsTheStart(ReferenceCluster kafka) {
        assertThatThrownBy(() -> ApplicationContext.run(Map.of("kafka.bootstrap.servers", kafka.bootstrapServers())))
                .hasStackTraceContaining("The input topic orders does not exist");
    }
}
