package io.github.kafkatxn.quarkus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.quarkus.test.common.QuarkusTestResource;
import io.quarkus.test.common.QuarkusTestResourceLifecycleManager;
import io.quarkus.test.junit.QuarkusTest;
import io.smallrye.health.SmallRyeHealthReporter;
import jakarta.inject.Inject;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@QuarkusTest
@QuarkusTestResource(QuarkusPaymentsTest.Cluster.class)
@Tag("exhaustive")
class QuarkusPaymentsTest {
    private static ReferenceCluster kafka;

    @Inject
    SmallRyeHealthReporter health;

    public static class Cluster implements QuarkusTestResourceLifecycleManager {
        @Override
        public Map<String, String> start() {
            kafka = ReferenceCluster.start();
            kafka.createTopics("orders", "payments", "orders-dead");
            return Map.of("kafka.bootstrap.servers", kafka.bootstrapServers(), "quarkus.http.test-port", "0");
        }

        @Override
        public void stop() {
            kafka.close();
        }
    }

    @Test
    void anOrderIsPaid() {
        kafka.produce("orders", "42", "100 EUR");

        await().atMost(Duration.ofSeconds(60))
                .until(() -> !kafka.records("payments").isEmpty());
        assertThat(kafka.records("payments")).extracting(TopicRecord::value).containsExactly("paid 100 EUR");
        assertThat(health.getReadiness().getPayload().toString())
                .contains("payments")
                .doesNotContain("DOWN");
    }
}
