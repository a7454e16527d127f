package io.github.kafkatxn.payments;

import io.github.kafkatxn.apache.ApacheKafka;
import org.junit.jupiter.api.Tag;

/** Runs the application on one broker of Apache Kafka. */
@Tag("exhaustive")
class PaymentsOnApacheKafkaTest extends PaymentsContract {

    PaymentsOnApacheKafkaTest() throws Exception {
        super("--spring.kafka.bootstrap-servers=" + brokerWithTopics());
    }

    private static String brokerWithTopics() throws Exception {
        String servers = ApacheKafka.shared(2).bootstrapServers();
        createTopics(servers, "orders", "payments", "notifications", "orders-dead");
        return servers;
    }
}
