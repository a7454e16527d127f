package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.LongSerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@WithKafka
@Timeout(120)
class InvoicesTest {
    @Test
    void theNumbersHaveNoGapAfterARejectionAnAbortAndARestart(ReferenceCluster kafka) {
        kafka.createTopics("orders:2", "invoice-numbers:2", "invoices:1", "orders-dead:1");
        kafka.faults().on(ApiKey.TXN_OFFSET_COMMIT).once().answerWith(Errors.TRANSACTION_ABORTABLE);

        for (int total : List.of(10, 20)) {
            IntStream.rangeClosed(0, 10).forEach(n -> kafka.produce("orders", "key" + n, n == 4 ? null : "order"));
            Invoices.run(
                    kafka.bootstrapServers(),
                    "instance" + total,
                    () -> kafka.records("invoices").size() < total);
        }

        int[] numbers = new int[2];
        assertThat(kafka.records("invoices"))
                .extracting(TopicRecord::key)
                .containsExactlyInAnyOrderElementsOf(kafka.records("orders").stream()
                        .filter(order -> order.value() != null)
                        .map(order -> order.partition() + "-" + ++numbers[order.partition()])
                        .toList());
        assertThat(numbers).doesNotContain(0);
    }

    @Test
    void aLoadWaitsForAnOpenTransactionAndLooksBehindAbortedNumbers(ReferenceCluster kafka) {
        kafka.createTopics("state:1");
        TopicPartition input = new TopicPartition("orders", 0);
        try (var stored = new LastNumbers(kafka.bootstrapServers(), "state");
                var earlier = new KafkaProducer<>(
                        Map.<String, Object>of(
                                "bootstrap.servers", kafka.bootstrapServers(), "transactional.id", "earlier"),
                        new StringSerializer(),
                        new LongSerializer())) {
            earlier.initTransactions();
            write(earlier, 1, 7);
            var load = CompletableFuture.supplyAsync(
                    () -> stored.applyAsLong(input), Thread.ofPlatform().daemon()::start);
            kafka.requests().on(ApiKey.FETCH).await(2);
            earlier.commitTransaction();
            assertThat(load.join()).isEqualTo(7);

            write(earlier, 8, 300);
            earlier.abortTransaction();

            assertThat(stored.applyAsLong(input)).isEqualTo(7);
            assertThatThrownBy(() -> stored.applyAsLong(new TopicPartition("orders", 1)))
                    .hasMessageContaining("state-1 does not exist");
        }
    }

    private static void write(KafkaProducer<String, Long> producer, long first, long last) {
        producer.beginTransaction();
        for (long number = first; number <= last; number++) {
            var _ = producer.send(new ProducerRecord<>("state", "last", number));
        }
        producer.flush();
    }
}
