package quickstart;

import static io.github.kafkatxn.result.TxnResult.repeat;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Does the work of {@link LoopApp} with a consumer and the producer, in one transaction for each poll. */
public final class ProducerApp {
    public static void main(String[] args) throws InterruptedException {
        Launcher.run(args, ProducerApp::run);
    }

    static void run(String servers, String instance, BooleanSupplier running) {
        var settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId("payment-service-" + instance)
                .build();
        Map<String, Object> properties = Map.of(
                "bootstrap.servers", servers,
                "group.id", "payment-service",
                "enable.auto.commit", "false", // poll() refuses the defaults of these three
                "isolation.level", "read_committed",
                "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
                var producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new)) {
            check(repeat(producer::init, running));
            consumer.subscribe(List.of("orders"));
            while (running.getAsBoolean()) {
                try (var transaction = check(producer.beginTransaction())) { // aborts unless it was committed
                    var orders = transaction.poll(consumer, Duration.ofSeconds(1)); // after a failure, they come again
                    for (var order : orders) {
                        transaction.send(new ProducerRecord<>("payments", order.key(), "paid " + order.value()));
                    }
                    check(repeat(transaction::commit, running)); // adds the offsets; fails if a record has failed
                    if (!orders.isEmpty()) {
                        System.out.println("Success: " + orders.count() + " orders, offsets by "
                                + transaction.offsetsPath().orElseThrow());
                    }
                } catch (TxnException e) {
                    switch (e.error().action()) {
                        case ABORT_AND_REPLAY, ABORT_AND_RESET_POSITIONS -> {} // The transaction is aborted.
                        case RECREATE -> check(repeat(producer::recreate, running));
                        case RETRY_CALL, STOP -> throw e; // The application stops, or needs a person.
                    }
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
        return switch (result) {
            case TxnResult.Success<?> _ -> "Success";
            case TxnResult.Retriable<?> _ -> "Retriable"; // a temporary error
            case TxnResult.RefreshRetriable<?> _ -> "RefreshRetriable"; // partitionsFor has not found the topic
            case TxnResult.Abortable<?> _ -> "Abortable"; // this transaction cannot commit
            case TxnResult.ApplicationRecoverable<?> _ -> "ApplicationRecoverable"; // the client cannot recover alone
            case TxnResult.InvalidConfiguration<?> _ -> "InvalidConfiguration"; // a wrong setting, ACL or record
        };
    }
}
