package io.github.kafkatxn.examples.manual;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.TopicRecord;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.loop.LoopListener;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A loop that counts the orders of each key. An order that always throws becomes a dead letter, and the state never
 * includes it. The loop sends each count to the partition of its order, so that it can load the last committed counts
 * of one partition.
 */
@WithKafka
@Timeout(120)
class LoopStateGuideTest {
    private static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);
    private static final Topic<String, String> PAYMENTS = Topic.of("payments", Serdes::String, Serdes::String);
    private static final Topic<String, String> COUNTS = Topic.of("counts", Serdes::String, Serdes::String);

    @Test
    void aRecordThatAlwaysThrowsIsNotCountedAndARestartContinues(ReferenceCluster kafka) {
        kafka.createTopics("orders:1", "counts:1", "payments:1", "orders-dead:1");
        var settings = ProducerSettings.builder()
                .bootstrapServers(kafka.bootstrapServers())
                .transactionalId("counter")
                .build();
        Function<TopicPartition, Map<String, Long>> load = partition -> kafka.records("counts").stream()
                .collect(toMap(TopicRecord::key, count -> Long.valueOf(count.value()), Math::max));

        for (int total = 3; total <= 6; total += 3) {
            kafka.produce("orders", "ann", "10");
            kafka.produce("orders", "ann", "ten");
            kafka.produce("orders", "bob", "20");
            kafka.produce("orders", "ann", "30");
            try (RecordLoop loop = counting(settings, load)) {
                while (kafka.records("counts").size() < total) {
                    var _ = loop.transact(Duration.ofMillis(50));
                }
            }
        }

        assertThat(kafka.records("counts"))
                .extracting(count -> count.key() + count.value())
                .containsExactly("ann1", "bob1", "ann2", "ann3", "bob2", "ann4");
        assertThat(kafka.records("orders-dead")).extracting(TopicRecord::value).containsExactly("ten", "ten");
    }

    private static RecordLoop counting(ProducerSettings settings, Function<TopicPartition, Map<String, Long>> load) {
        Map<String, Long> committed = new HashMap<>();
        Map<String, Long> changed = new HashMap<>(); // by the open transaction
        return RecordLoop.builder(settings)
                .on(ORDERS, (order, outputs) -> {
                    changed.putIfAbsent(order.key(), committed.getOrDefault(order.key(), 0L));
                    long count = changed.merge(order.key(), 1L, Long::sum);
                    outputs.send(
                            COUNTS, new ProducerRecord<>(COUNTS.name(), order.partition(), order.key(), "" + count));
                    outputs.send(PAYMENTS, order.key(), "paid " + Long.parseLong(order.value())); // throws for "ten"
                })
                .listener(new LoopListener() {
                    @Override
                    public void onAssigned(TopicPartition partition, long offset) {
                        committed.putAll(load.apply(partition));
                    }

                    @Override
                    public void onCommitted(Map<TopicPartition, Long> offsets) {
                        committed.putAll(changed);
                        changed.clear();
                    }

                    @Override
                    public void onAborted() {
                        changed.clear();
                    }

                    @Override
                    public void onUnknown() {
                        changed.clear();
                    }
                })
                .maxAttempts(3)
                .deadLetterTopic("orders-dead")
                .maxDeadLettersInARow(10)
                .consume("order-counter");
    }
}
