package io.github.kafkatxn.examples.manual;

import static io.github.kafkatxn.producer.Consumers.rewind;
import static io.github.kafkatxn.result.TxnResult.repeat;

import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * Consumes, transforms and produces, and follows each {@link Action} with {@code abort} or {@code recreate()}. Its
 * consumer stays in the group.
 *
 * <p>It recovers as {@code PayOrders} does, but reports each error, also those of a repeated call or of a recovery.
 * {@link FaultRun} needs these errors.
 */
public final class ActionFollower {
    private static final Duration PAUSE = Duration.ofMillis(100);

    private final KafkaConsumer<String, String> consumer;
    private final Function<ConsumerRecord<String, String>, ProducerRecord<String, String>> transform;
    private final Consumer<TxnError> onFailure;
    private final BooleanSupplier running;
    private final TransactionalProducer<String, String> producer;

    private @Nullable Transaction<String, String> transaction;

    /**
     * Prepares one {@link #run()}.
     *
     * @param consumerProperties bootstrap servers and group id, at least
     * @param topic the input
     * @param transform returns the output for an input
     * @param settings bootstrap servers and transactional id, at least
     * @param onFailure receives every failure, for example to log it
     * @param running returns false when the loop must end
     */
    ActionFollower(
            Map<String, Object> consumerProperties,
            String topic,
            Function<ConsumerRecord<String, String>, ProducerRecord<String, String>> transform,
            ProducerSettings settings,
            Consumer<TxnError> onFailure,
            BooleanSupplier running) {
        this.transform = transform;
        this.onFailure = onFailure;
        this.running = running;
        this.producer = TransactionalProducer.create(settings, StringSerializer::new, StringSerializer::new);
        Map<String, Object> properties = new HashMap<>(consumerProperties);
        properties.put("enable.auto.commit", false); // otherwise a failure loses records
        properties.put("isolation.level", "read_committed");
        properties.putIfAbsent("auto.offset.reset", "earliest");
        this.consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
    }

    /**
     * Writes a record to {@code payments} for each one of {@code orders}, until the process is asked to stop.
     *
     * @param args bootstrap servers, and a name that no other running instance has
     */
    public static void main(String[] args) {
        if (args.length != 2) {
            System.err.println("Arguments: BOOTSTRAP_SERVERS INSTANCE");
            System.exit(2);
        }
        var running = new AtomicBoolean(true);
        var closed = new CompletableFuture<Void>();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            running.set(false);
            closed.join();
        }));
        try {
            payOrders(args[0], args[1], running::get);
        } finally {
            closed.complete(null);
        }
    }

    static void payOrders(String servers, String instance, BooleanSupplier running) {
        var settings = ProducerSettings.builder()
                .bootstrapServers(servers)
                .transactionalId("payment-service-" + instance)
                .build();
        var follower = new ActionFollower(
                Map.of("bootstrap.servers", servers, "group.id", "payment-service"),
                "orders",
                order -> new ProducerRecord<>("payments", order.key(), "paid " + order.value()),
                settings,
                error -> System.err.println(error.description()),
                running);
        follower.run();
    }

    /**
     * Processes records until {@code running} returns false. An exception of the consumer or the transform ends the
     * loop, too. The next loop continues at the committed offsets.
     *
     * @throws IllegalStateException if a person must change something. The message names it
     */
    void run() {
        try (consumer) {
            follow(call(producer::init));
            while (running.getAsBoolean()) {
                ConsumerRecords<String, String> records = poll();
                TxnResult<?> result = process(records);
                if (!follow(result)) {
                    return;
                }
                if (!result.isSuccess()) {
                    // The error of the transaction says where to seek, also if its recovery has had errors too.
                    rewind(consumer, records, result.error().orElseThrow(), running);
                }
            }
        } catch (TimeoutException e) {
            if (running.getAsBoolean()) { // otherwise the stop has ended the wait of rewind
                throw e;
            }
        } finally {
            producer.close();
        }
    }

    private ConsumerRecords<String, String> poll() {
        try {
            return consumer.poll(Duration.ofMillis(100));
        } catch (TimeoutException e) {
            return ConsumerRecords.empty(); // the group coordinator is unavailable
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // if a record or the offsets cannot be sent, the commit fails
    private TxnResult<?> process(ConsumerRecords<String, String> records) {
        if (records.isEmpty()) {
            return TxnResult.success(records);
        }
        ConsumerGroupMetadata member = consumer.groupMetadata(); // later, the consumer may have lost these records
        List<ProducerRecord<String, String>> outputs = new ArrayList<>();
        records.forEach(record -> outputs.add(transform.apply(record)));
        var begun = call(producer::beginTransaction); // not earlier: transaction.timeout.ms limits a transaction
        if (!begun.isSuccess()) {
            return begun;
        }
        transaction = begun.orElseThrow();
        outputs.forEach(transaction::send);
        transaction.sendOffsetsToTransaction(records.nextOffsets(), member);
        return call(transaction::commit);
    }

    /** Follows actions until the producer can begin a transaction. Returns false if the loop is stopped before. */
    private boolean follow(TxnResult<?> first) {
        TxnResult<?> result = first;
        while (!result.isSuccess()) {
            if (!running.getAsBoolean()) {
                return false;
            }
            LockSupport.parkNanos(PAUSE.toNanos()); // a temporary cause needs time to pass
            TxnError error = result.error().orElseThrow();
            result = switch (error.action()) {
                case ABORT_AND_REPLAY, ABORT_AND_RESET_POSITIONS -> call(Objects.requireNonNull(transaction)::abort);
                case RECREATE -> call(producer::recreate);
                // While the loop runs, repeat returns RETRY_CALL only after an interrupt.
                case RETRY_CALL, STOP -> throw new IllegalStateException(error.message(), error.cause());
            };
        }
        return true;
    }

    private <T> TxnResult<T> call(Supplier<TxnResult<T>> call) {
        return repeat(() -> reported(call.get()), running);
    }

    private <T> TxnResult<T> reported(TxnResult<T> result) {
        result.error().ifPresent(onFailure);
        return result;
    }
}
