package quickstart.service;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.kafkatxn.cluster.ReferenceCluster;
import java.time.Duration;

/** A broken deployment: 1,000 good orders have another name for a field than the service. */
final class RenamedField {
    private RenamedField() {}

    static void createBacklog(ReferenceCluster kafka) {
        kafka.createTopics("orders:3", "debits", "credits", "orders-dead");
        for (int n = 0; n < 1_000; n++) {
            kafka.produce("orders", "A-" + n % 50, Services.ORDER.replace("from", "payer"));
        }
    }

    static void assertUnhealthyWithFewLetters(ReferenceCluster kafka, Monitoring monitoring) {
        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            String health = Services.get(monitoring, "/health");
            int letters = kafka.records("orders-dead").size();
            assertTrue(letters > 0 && letters <= 40, letters + " dead letters");
            assertTrue(health.matches("503 (orders-\\d waits at offset \\d+: TOO_MANY_DEAD_LETTERS\n?){3}"), health);
        });
    }
}
