package io.github.kafkatxn.examples;

import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.result.TxnException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.serialization.Serdes;

/** Writes one payment for each valid order, on the main thread. */
public final class PaymentLoop {
    static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);
    static final Topic<String, String> PAYMENTS = Topic.of("payments", Serdes::String, Serdes::String);

    private static volatile boolean running = true;

    /** The transform. The value of an order is its amount in cents. */
    static void pay(ConsumerRecord<String, String> order, Outputs outputs) {
        if (order.value() == null || !order.value().matches("[1-9]\\d*")) {
            throw new RejectedRecordException("the amount is not a positive number"); // a dead letter
        }
        outputs.send(PAYMENTS, order.key(), "paid " + order.value());
    }

    public static void main(String[] args) {
        if (args.length != 2) {
            System.err.println("Arguments: BOOTSTRAP_SERVERS INSTANCE");
            System.exit(2);
        }
        var settings = ProducerSettings.builder()
                .bootstrapServers(args[0])
                .transactionalId("payment-service-" + args[1]) // unique, and the same after a restart
                .build();
        var closed = new CompletableFuture<Void>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            running = false;
            closed.join();
        }));
        try (RecordLoop loop = RecordLoop.builder(settings)
                .on(ORDERS, PaymentLoop::pay)
                .deadLetterTopic("orders-dead")
                .maxDeadLettersInARow(10)
                .consume("payment-service")) {
            while (running) {
                transact(loop);
            }
        } finally {
            closed.complete(null);
        }
    }

    /** Commits at most one transaction. After a failure, the next call recovers. */
    private static void transact(RecordLoop loop) {
        try {
            var result = loop.transact(Duration.ofSeconds(1));
            result.error().ifPresent(error -> System.err.println(error.message()));
        } catch (TxnException | InterruptException end) {
            throw end; // The last result was STOP, or the thread is interrupted.
        } catch (RuntimeException bug) {
            System.err.println("The transform has failed. Only its partition waits: " + bug);
        }
    }
}
