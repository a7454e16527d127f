package io.github.kafkatxn.examples.manual;

import static io.github.kafkatxn.examples.manual.ReadmeCode.ORDERS;
import static io.github.kafkatxn.examples.manual.ReadmeCode.PAYMENTS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.PartitionStatus;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** "A job that ends" of processors.md. Two input partitions end with a transaction marker, and one is empty. */
@WithKafka
@Timeout(120)
@Tag("exhaustive")
class JobGuideTest {
    private static final int INPUTS = 5_000;

    @BeforeEach
    void writeOrders(ReferenceCluster kafka) {
        kafka.createTopics("orders:3", "payments");
        try (var producer =
                TransactionalProducer.create(settings(kafka), StringSerializer::new, StringSerializer::new)) {
            var transaction = producer.init().orElseThrow().beginTransaction().orElseThrow();
            for (int number = 0; number < INPUTS; number++) {
                var _ = transaction.send(new ProducerRecord<>("orders", number % 2, "order " + number, "1"));
            }
            transaction.commit().orElseThrow();
        }
    }

    @Test
    @SuppressWarnings("try") // The job closes its processor, so that it has a stop reason.
    void aProcessorEndsAfterItsInput(ReferenceCluster kafka) throws InterruptedException {
        try (var processor = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "job")
                .on(ORDERS, (order, outputs) -> outputs.send(PAYMENTS, order.key(), order.value()))
                .rateLimit(2_000)
                .build()) {
            processor.start();
            while (processor.awaitStop(Duration.ofSeconds(1)).isEmpty()) {
                var partitions = processor.status();
                if (!partitions.isEmpty() && partitions.stream().allMatch(partition -> partition.lag() == 0)) {
                    processor.close();
                }
            }

            assertThat(processor.stopReason().orElseThrow().isRequested()).isTrue();
        }
        assertThat(kafka.records("payments")).hasSize(INPUTS);
    }

    @Test
    void aLoopEndsAfterItsInput(ReferenceCluster kafka) {
        try (var loop = RecordLoop.builder(settings(kafka))
                .on(ORDERS, (order, outputs) -> outputs.send(PAYMENTS, order.key(), order.value()))
                .maxRecordsPerTransaction(500)
                .consume("job")) {
            List<PartitionStatus> partitions;
            do {
                loop.transact(Duration.ofSeconds(1)).orElseThrow();
                partitions = loop.status();
            } while (partitions.isEmpty() || partitions.stream().anyMatch(partition -> partition.lag() != 0));
        }
        assertThat(kafka.records("payments")).hasSize(INPUTS);
    }

    private static ProducerSettings settings(ReferenceCluster kafka) {
        return ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("job")
                .build();
    }
}
