package quickstart;

import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.serialization.Serdes;

/** Pays each order exactly once. The loop recovers from failures, and throws only if a person must change something. */
public final class LoopApp {
    static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);
    static final Topic<String, String> PAYMENTS = Topic.of("payments", Serdes::String, Serdes::String);

    public static void main(String[] args) throws InterruptedException {
        Launcher.run(args, LoopApp::run);
    }

    static void run(String servers, String instance, BooleanSupplier running) {
        var settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId("payment-service-" + instance)
                .build();
        try (var loop = RecordLoop.builder(settings)
                .on(ORDERS, (order, outputs) -> outputs.send(PAYMENTS, order.key(), "paid " + order.value()))
                .deadLetterTopic("orders-dead")
                .maxDeadLettersInARow(10)
                .consume("payment-service")) {
            while (running.getAsBoolean()) {
                loop.transact(Duration.ofSeconds(1)).error().ifPresent(error -> {
                    if (error.action() == Action.STOP) {
                        throw new TxnException(error); // A person must change what the message names.
                    }
                    System.out.println(error.description()); // For all other actions, the loop recovers.
                });
            }
        }
    }
}
