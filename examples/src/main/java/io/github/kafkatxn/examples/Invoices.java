package io.github.kafkatxn.examples;

import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;

/**
 * An application to copy: gives the orders of each partition invoice numbers without a gap, from a counter in memory.
 * Each transaction also writes the counter to {@code invoice-numbers}. That topic needs {@code cleanup.policy=compact},
 * and as many partitions as {@code orders}.
 */
public final class Invoices {
    private static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);
    private static final Topic<String, String> INVOICES = Topic.of("invoices", Serdes::String, Serdes::String);
    private static final Topic<String, Long> NUMBERS = Topic.of("invoice-numbers", Serdes::String, Serdes::Long);

    private Invoices() {}

    /**
     * Runs one instance until the process ends.
     *
     * @param args bootstrap servers; a name that this instance keeps after a restart
     */
    public static void main(String[] args) {
        if (args.length != 2) {
            System.err.println("Arguments: BOOTSTRAP_SERVERS INSTANCE");
            System.exit(2);
        }
        run(args[0], args[1], () -> true);
    }

    static void run(String servers, String instance, BooleanSupplier running) {
        var settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId("invoices-" + instance)
                .build();
        try (var stored = new LastNumbers(servers, NUMBERS.name());
                var loop = loop(settings, new Numbering(stored))) {
            while (running.getAsBoolean()) {
                loop.transact(Duration.ofSeconds(1)).error().ifPresent(error -> System.err.println(error.message()));
            }
        }
    }

    private static RecordLoop loop(ProducerSettings settings, Numbering numbering) {
        return RecordLoop.builder(settings)
                .on(ORDERS, (order, outputs) -> {
                    if (order.value() == null) {
                        throw new RejectedRecordException("an order needs a value");
                    }
                    long number = numbering.next(order);
                    outputs.send(INVOICES, order.partition() + "-" + number, order.value());
                    outputs.send(NUMBERS, new ProducerRecord<>(NUMBERS.name(), order.partition(), "last", number));
                })
                .listener(numbering)
                .deadLetterTopic("orders-dead")
                .maxDeadLettersInARow(10)
                .consume("invoices");
    }
}
