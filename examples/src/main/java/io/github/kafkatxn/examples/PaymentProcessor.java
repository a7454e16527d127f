package io.github.kafkatxn.examples;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.ProcessorBuilder;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.StopReason;
import io.github.kafkatxn.processor.Topic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.Serdes;

/** Writes one payment for each valid order, and a dead letter for each other one. */
public final class PaymentProcessor {
    static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);
    static final Topic<String, String> PAYMENTS = Topic.of("payments", Serdes::String, Serdes::String);

    /** The transform. The value of an order is its amount in cents. */
    static void pay(ConsumerRecord<String, String> order, Outputs outputs) {
        long cents = Long.parseLong(order.value()); // After an exception, the order gets two more attempts.
        if (cents <= 0) {
            throw new RejectedRecordException("the amount is not positive"); // a dead letter at once
        }
        outputs.send(PAYMENTS, order.key(), "paid " + cents);
    }

    static ProcessorBuilder<ExactlyOnceProcessor> builder(String servers) {
        return ExactlyOnceProcessor.builder(servers, "payment-service")
                .on(ORDERS, PaymentProcessor::pay)
                .deadLetterTopic("orders-dead")
                .replayTopic("payment-service-replays") // An operator can send a dead letter back through it.
                .maxDeadLettersInARow(10);
    }

    public static void main(String[] args) {
        String servers = args.length == 0 ? "localhost:9092" : args[0];
        try (var processor = builder(servers).build()) {
            StopReason reason = processor.run(); // until Ctrl-C or SIGTERM
            if (!reason.isRequested()) {
                System.err.println(reason); // It says what to change.
                System.exit(1);
            }
        }
    }
}
