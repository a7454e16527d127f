import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import org.apache.kafka.common.serialization.Serdes;

static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);
static final Topic<String, String> PAYMENTS = Topic.of("payments", Serdes::String, Serdes::String);

/** Writes one payment for each order, exactly once. */
void main(String[] args) {
    String servers = args.length == 0 ? "localhost:9092" : args[0];
    String group = "payment-service";
    try (var processor = ExactlyOnceProcessor.builder(servers, group)
            .on(ORDERS, (order, outputs) -> outputs.send(PAYMENTS, order.key(), "paid " + order.value()))
            .deadLetterTopic("orders-dead") // receives an order that fails three times
            .maxDeadLettersInARow(10) // if a broken deployment fails every order, the others wait
            .build()) {
        StopReason reason = processor.run(); // until Ctrl-C or SIGTERM
        if (!reason.isRequested()) {
            System.err.println(reason);
            System.exit(1);
        }
    }
}
