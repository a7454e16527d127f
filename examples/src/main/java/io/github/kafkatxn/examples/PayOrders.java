package io.github.kafkatxn.examples;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes one payment for each order, exactly once. */
public final class PayOrders {
    private final KafkaConsumer<String, String> consumer;
    private TransactionalProducer<String, String> producer;
    volatile boolean running = true;

    public static void main(String[] args) {
        if (args.length != 2) {
            System.err.println("Arguments: BOOTSTRAP_SERVERS INSTANCE");
            System.exit(2);
        }
        var settings = ProducerSettings.builder()
                .bootstrapServers(args[0])
                .transactionalId("payment-service-" + args[1]) // unique, and the same after a restart
                .build();
        var application = new PayOrders(settings, Map.of("bootstrap.servers", args[0]));
        var closed = new CompletableFuture<Void>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            application.running = false;
            closed.join();
        }));
        try {
            application.run();
        } finally {
            closed.complete(null);
        }
    }

    PayOrders(ProducerSettings settings, Map<String, Object> consumerProperties) {
        var properties = new HashMap<>(consumerProperties);
        properties.put("group.id", "payment-service");
        properties.put("enable.auto.commit", false); // Otherwise a failure loses orders.
        properties.put("isolation.level", "read_committed");
        properties.put("auto.offset.reset", "earliest");
        // With the other protocol, committed() can return null instead of a timeout, and the seek would repeat orders.
        properties.put("group.protocol", "classic");
        consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
        producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
    }

    void run() {
        try (consumer) {
            consumer.subscribe(List.of("orders"));
            TxnResult<?> result = repeat(producer::init);
            while (running) {
                result = result.fold(success -> payNextOrders(), error -> recover(error));
            }
        } finally {
            producer.close(); // This is the last producer. recreate() has closed the others.
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // If a record or the offsets fail, the commit fails.
    private TxnResult<?> payNextOrders() {
        var orders = consumer.poll(Duration.ofSeconds(1));
        if (orders.isEmpty()) {
            return TxnResult.success(orders);
        }
        // Read this right after poll(), so that the broker rejects the offsets after a rebalance.
        var member = consumer.groupMetadata();
        var begun = repeat(producer::beginTransaction);
        if (!begun.isSuccess()) {
            return begun;
        }
        try (var transaction = begun.orElseThrow()) { // The end of the try aborts a failed transaction.
            for (var order : orders) {
                transaction.send(new ProducerRecord<>("payments", order.key(), "paid " + order.value()));
            }
            transaction.sendOffsetsToTransaction(orders.nextOffsets(), member);
            var committed = repeat(transaction::commit);
            if (committed.isSuccess()) {
                System.out.println("Paid orders: " + orders.count());
            }
            return committed;
        }
    }

    /** Follows the action of an error. Returns a failure if the recovery has failed too. */
    private TxnResult<?> recover(TxnError error) {
        switch (error.action()) {
            case RETRY_CALL -> {} // repeat() returns this only when the application stops.
            case ABORT_AND_REPLAY, ABORT_AND_RESET_POSITIONS -> {} // The end of the try has aborted.
            case RECREATE -> {
                var next = repeat(producer::recreate);
                if (!next.isSuccess()) {
                    return next;
                }
                producer = next.orElseThrow();
            }
            case STOP -> throw new TxnException(error); // A person must change what the message names.
        }
        seekToCommittedOffsets();
        return TxnResult.success(producer);
    }

    /** Without this seek, the next poll would skip the orders of the failed transaction. */
    private void seekToCommittedOffsets() {
        while (running) {
            try {
                var offsets = consumer.committed(consumer.assignment());
                offsets.forEach((partition, offset) -> {
                    if (offset == null) {
                        consumer.seekToBeginning(List.of(partition)); // as auto.offset.reset=earliest does
                    } else {
                        consumer.seek(partition, offset);
                    }
                });
                return;
            } catch (TimeoutException e) {
                System.out.println("The committed offsets are not available yet."); // Do not poll before the seek.
            }
        }
    }

    /** Makes a call again while its action is RETRY_CALL, and prints each failure. */
    private <T> TxnResult<T> repeat(Supplier<TxnResult<T>> call) {
        TxnResult<T> result;
        do {
            result = call.get();
            result.error().ifPresent(error -> System.out.println(error.action() + ": " + error.description()));
        } while (running && result.action().equals(Optional.of(Action.RETRY_CALL)));
        return result;
    }
}
