package io.github.kafkatxn.check.payments;

import io.github.kafkatxn.check.ExactlyOnceCheck;
import io.github.kafkatxn.check.Instance;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The inputs of the example, and its applications with kafka-txn. */
public final class Payments {
    private Payments() {}

    public static ExactlyOnceCheck check() {
        var check = new ExactlyOnceCheck("payment-service", "payments");
        for (int i = 1; i <= 6; i++) {
            check.input("orders", "order-" + i, i + "0 EUR");
        }
        return check;
    }

    public static void loop(Instance instance) {
        var settings = ProducerSettings.builder()
                .properties(instance.producerConfig())
                .transactionalId("payments-" + instance.name());
        if (instance.producerConfig().get("max.block.ms") instanceof Long millis) {
            settings.callTimeout(Duration.ofMillis(millis)); // Otherwise no response would be late for the loop.
        }
        var builder = TransactionalLoop.builder(settings.build(), StringSerializer::new, StringSerializer::new);
        instance.consumerConfig().forEach(builder::consumerProperty);
        try (var loop = builder.consume(
                "payment-service", List.of("orders"), StringDeserializer::new, StringDeserializer::new)) {
            while (instance.isRunning()) {
                var _ = loop.transact(Duration.ofMillis(100), (orders, outputs) -> {
                    for (var order : orders) {
                        outputs.send(new ProducerRecord<>("payments", order.key(), "paid " + order.value()));
                    }
                });
            }
        }
    }

    public static void processor(Instance instance) throws InterruptedException {
        var orders = Topic.of("orders", Serdes::String, Serdes::String);
        var payments = Topic.of("payments", Serdes::String, Serdes::String);
        Map<String, Object> config = new HashMap<>(instance.producerConfig());
        config.putAll(instance.consumerConfig());
        var builder = ExactlyOnceProcessor.builder(
                        String.valueOf(config.remove("bootstrap.servers")), "payment-service")
                .instance(instance.name())
                .on(orders, (order, outputs) -> outputs.send(payments, order.key(), "paid " + order.value()));
        config.forEach(builder::clientProperty);
        try (var processor = builder.build()) {
            processor.start();
            instance.awaitStop(() -> processor.stopReason().isPresent());
        }
    }
}
