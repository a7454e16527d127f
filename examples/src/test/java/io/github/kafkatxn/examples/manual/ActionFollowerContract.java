package io.github.kafkatxn.examples.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** One test for any broker. It uses only Kafka's own clients, also for its fault. */
@Timeout(180)
abstract class ActionFollowerContract {
    abstract String bootstrapServers();

    @Test
    void eachOrderIsPaidOnceAlthoughTheProducerIsFenced() throws Exception {
        Map<String, Object> client = Map.of("bootstrap.servers", bootstrapServers());
        Map<String, Object> reader = new HashMap<>(client);
        reader.put("isolation.level", "read_committed");
        reader.put("auto.offset.reset", "earliest");
        List<String> paid = new ArrayList<>();
        try (var admin = Admin.create(client);
                var orders = new KafkaProducer<>(client, new StringSerializer(), new StringSerializer());
                var payments = new KafkaConsumer<>(reader, new StringDeserializer(), new StringDeserializer())) {
            admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1), new NewTopic("payments", 1, (short) 1)))
                    .all()
                    .get();
            payments.assign(List.of(new TopicPartition("payments", 0)));
            var running = new AtomicBoolean(true);
            var application = CompletableFuture.runAsync(
                    () -> ActionFollower.payOrders(bootstrapServers(), "0", running::get),
                    Thread.ofPlatform().daemon()::start);
            try {
                for (String order : List.of("10 EUR", "20 EUR", "30 EUR")) {
                    orders.send(new ProducerRecord<>("orders", order)).get();
                    await().atMost(Duration.ofMinutes(1)).pollInSameThread().until(() -> {
                        payments.poll(Duration.ofMillis(100)).forEach(payment -> paid.add(payment.value()));
                        return paid.contains("paid " + order);
                    });
                    admin.fenceProducers(List.of("payment-service-0")).all().get();
                }
            } finally {
                running.set(false);
                application.join();
            }
        }

        assertThat(paid).containsExactly("paid 10 EUR", "paid 20 EUR", "paid 30 EUR");
    }
}
