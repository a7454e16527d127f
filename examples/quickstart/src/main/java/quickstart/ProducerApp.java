package quickstart;

import static io.github.kafkatxn.result.TxnResult.repeat;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Does the work of {@link LoopApp} with a consumer and the producer, in one transaction for each poll.
 *
 * <p>It recovers in the simplest way: after each action but {@code STOP}, it starts again with new clients. That also
 * reads the id of the input topic again, but costs a rebalance. {@code PayOrders}, the program of the producer's guide,
 * follows each action instead, and its consumer stays in the group.
 */
public final class ProducerApp {
    public static void main(String[] args) throws InterruptedException {
        Launcher.run(args, ProducerApp::run);
    }

    static void run(String servers, String instance, BooleanSupplier running) throws InterruptedException {
        while (running.getAsBoolean()) {
            try {
                runWithNewClients(servers, instance, running);
            } catch (TxnException e) {
                if (e.error().action() == Action.STOP) {
                    throw e; // A person must change what the message names.
                }
                // New clients recover from every other failure, also from a commit in doubt: init() ends the open
                // transaction, and the consumer starts at the committed offsets.
                Thread.sleep(1_000);
            }
        }
    }

    private static void runWithNewClients(String servers, String instance, BooleanSupplier running)
            throws InterruptedException {
        var settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId("payment-service-" + instance)
                .build();
        Map<String, Object> properties = Map.of(
                "bootstrap.servers", servers,
                "group.id", "payment-service",
                "enable.auto.commit", "false", // otherwise a failure loses records
                "isolation.level", "read_committed",
                "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
                var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            check(repeat(producer::init, running));
            Uuid ordersId = topicId(servers, "orders"); // before the first poll, so that no record is older than the id
            consumer.subscribe(List.of("orders"));
            while (running.getAsBoolean()) {
                var orders = consumer.poll(Duration.ofSeconds(1));
                if (orders.isEmpty()) {
                    continue;
                }
                var member = consumer.groupMetadata(); // right after poll(), so that a rebalance fails the offsets
                try (var transaction = check(producer.beginTransaction())) {
                    for (var order : orders) {
                        transaction.send(new ProducerRecord<>("payments", order.key(), "paid " + order.value()));
                    }
                    transaction.sendOffsetsToTransaction(orders.nextOffsets(), member, Map.of("orders", ordersId));
                    check(repeat(transaction::commit, running)); // also fails if a record or the offsets have failed
                    System.out.println("Success: " + orders.count() + " orders, offsets by "
                            + transaction.offsetsPath().orElseThrow());
                }
            }
        }
    }

    /** Returns the value of a success. Prints a failure, and throws it as a {@link TxnException}. */
    private static <T> T check(TxnResult<T> result) {
        result.error()
                .ifPresent(
                        error -> System.out.println(kind(result) + ", " + error.action() + ": " + error.description()));
        return result.orElseThrow();
    }

    /** The five kinds of failure (KIP-1050) say what has happened. Only the action says what to do next. */
    private static String kind(TxnResult<?> result) {
        return result.fold(
                value -> "Success",
                error -> "Retriable", // a temporary error
                error -> "RefreshRetriable", // partitionsFor has not found the topic
                error -> "Abortable", // this transaction cannot commit
                error -> "ApplicationRecoverable", // the client cannot recover by itself
                error -> "InvalidConfiguration"); // a setting, a permission or a record is wrong
    }

    /** With this id, the broker rejects the offsets if the topic was deleted and created again (KIP-1319). */
    private static Uuid topicId(String servers, String topic) throws InterruptedException {
        try (var admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            var description = admin.describeTopics(List.of(topic)).allTopicNames();
            return description.get().values().iterator().next().topicId();
        } catch (ExecutionException e) {
            throw new KafkaException("Cannot read the id of the topic " + topic + ".", e.getCause());
        }
    }
}
