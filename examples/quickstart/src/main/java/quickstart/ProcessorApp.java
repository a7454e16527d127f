package quickstart;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.Serdes;

/** Pays each order exactly once with a processor. An order that fails three times becomes a dead letter. */
public final class ProcessorApp {
    private static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);
    private static final Topic<String, String> PAYMENTS = Topic.of("payments", Serdes::String, Serdes::String);

    public static void main(String[] args) throws InterruptedException {
        Launcher.run(args, (servers, instance, running) -> run(servers, running)); // A processor needs no name.
    }

    static void run(String servers, BooleanSupplier running) throws InterruptedException {
        try (var processor = ExactlyOnceProcessor.builder(servers, "payment-service")
                .on(ORDERS, (order, outputs) -> outputs.send(PAYMENTS, order.key(), "paid " + order.value()))
                .deadLetterTopic("orders-dead")
                .maxDeadLettersInARow(10)
                .build()) {
            processor.createTopics(); // orders-dead
            processor.start();
            while (running.getAsBoolean()) {
                processor.awaitStop(Duration.ofSeconds(1)).ifPresent(reason -> {
                    throw new KafkaException(reason.toString()); // A person must change what the reason names.
                });
            }
        }
    }
}
