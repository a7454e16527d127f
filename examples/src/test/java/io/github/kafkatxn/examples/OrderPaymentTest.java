package io.github.kafkatxn.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import java.util.List;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@WithKafka // starts a new cluster for each test
@Timeout(120)
class OrderPaymentTest {
    static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);
    static final Topic<String, String> PAYMENTS = Topic.of("payments", Serdes::String, Serdes::String);

    @Test
    void eachOrderIsPaidOnceAlthoughTheResponseToACommitIsLost(ReferenceCluster kafka) {
        kafka.createTopics("orders", "payments");
        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "payment-service")
                .on(ORDERS, (order, outputs) -> outputs.send(PAYMENTS, order.key(), "paid " + order.value()))
                .build()) {
            processor.start();
            order(kafka, "100");

            // The broker commits the next transaction, but closes the connection instead of its response.
            kafka.faults().on(ApiKey.END_TXN).closeAfterHandling();
            order(kafka, "200");

            order(kafka, "300"); // shows that the processor has recovered
        }

        var payments = kafka.records("payments").stream().map(TopicRecord::value);
        assertEquals(List.of("paid 100", "paid 200", "paid 300"), payments.toList());
    }

    /** Writes an order, and waits until the group has committed its offset. */
    private static void order(ReferenceCluster kafka, String cents) {
        kafka.produce("orders", "alice", cents);
        kafka.awaitLagZero("payment-service");
    }
}
