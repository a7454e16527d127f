package io.github.kafkatxn.examples;

import static io.github.kafkatxn.examples.ReadmeCode.ORDERS;
import static io.github.kafkatxn.examples.ReadmeCode.PAYMENTS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests a processor. The guide about testing shows this test. */
@Timeout(120)
class OrderPaymentTest {

    @Test
    @WithKafka
    void anOrderIsPaid(ReferenceCluster kafka) {
        kafka.createTopics("orders:4", "payments");
        kafka.produce("orders", "42", "100 EUR");
        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "payment-service")
                .on(ORDERS, (order, outputs) -> outputs.send(PAYMENTS, order.key(), "paid " + order.value()))
                .build()) {
            processor.start();
            kafka.awaitLagZero("payment-service");
        }
        assertThat(kafka.records("payments"))
                .extracting(TopicRecord::key, TopicRecord::value)
                .containsExactly(tuple("42", "paid 100 EUR"));
    }
}
