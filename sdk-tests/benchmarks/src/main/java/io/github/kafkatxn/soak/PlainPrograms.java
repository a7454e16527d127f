package io.github.kafkatxn.soak;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The controls with offsets: careful programs on Kafka's plain clients, with the default timeouts. They repeat each
 * call that times out. After another failure they return to the committed offsets, with new clients if an abort fails.
 */
@SuppressWarnings("FutureReturnValueIgnored") // If a record fails, the commit fails.
final class PlainPrograms {
    private static final Logger log = LoggerFactory.getLogger(PlainPrograms.class);
    private static final OffsetAndMetadata START = new OffsetAndMetadata(0);

    private final SoakInstance instance;
    private final ProgramCopy copy;

    PlainPrograms(SoakInstance instance, ProgramCopy copy) {
        this.instance = instance;
        this.copy = copy;
    }

    void consume() throws InterruptedException {
        withClients((producer, consumer) -> {
            consumer.subscribe(List.of(copy.input()));
            while (instance.isRunning()) {
                processOnePoll(producer, consumer);
            }
        });
    }

    private void processOnePoll(KafkaProducer<String, String> producer, KafkaConsumer<String, String> consumer) {
        var orders = consumer.poll(SdkPrograms.POLL);
        if (orders.isEmpty()) {
            return;
        }
        try {
            producer.beginTransaction();
            orders.forEach(order -> send(producer, Integer.parseInt(order.value())));
            patiently(() -> producer.sendOffsetsToTransaction(orders.nextOffsets(), consumer.groupMetadata()));
            patiently(producer::commitTransaction);
        } catch (KafkaException e) {
            log.warn("Aborting after {}", e.toString());
            patiently(producer::abortTransaction);
            var committed = consumer.committed(consumer.assignment());
            for (TopicPartition partition : consumer.assignment()) {
                consumer.seek(partition, Objects.requireNonNullElse(committed.get(partition), START));
            }
        }
    }

    /** The checkpoint is an offset of the group. */
    void importOrders() throws InterruptedException {
        var checkpoint = new TopicPartition(copy.input(), 0);
        withClients((producer, consumer) -> {
            var last = consumer.committed(Set.of(checkpoint)).get(checkpoint);
            int next = (int) Objects.requireNonNullElse(last, START).offset();
            for (int end = instance.awaitOrder(next); end > next; end = instance.awaitOrder(next)) {
                var offsets = Map.of(checkpoint, new OffsetAndMetadata(end));
                producer.beginTransaction();
                while (next < end) {
                    send(producer, next++);
                }
                patiently(() -> producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata()));
                patiently(producer::commitTransaction);
            }
        });
    }

    private void send(KafkaProducer<String, String> producer, int order) {
        OrderHalf.records(copy.output(), order).forEach(producer::send);
    }

    private interface ClientWork {
        void run(KafkaProducer<String, String> producer, KafkaConsumer<String, String> consumer)
                throws InterruptedException;
    }

    private void withClients(ClientWork work) throws InterruptedException {
        while (instance.isRunning()) {
            var producer = producer(instance, copy.transactionalId(instance.name));
            try (var consumer = consumer(instance, copy)) {
                patiently(producer::initTransactions);
                work.run(producer, consumer);
            } catch (KafkaException | IllegalStateException e) {
                log.warn("Replacing the clients after {}", e.toString());
            } finally {
                producer.close(Duration.ZERO);
            }
        }
    }

    static void patiently(Runnable call) {
        while (true) {
            try {
                call.run();
                return;
            } catch (TimeoutException e) {
                log.warn("Repeating a call after {}", e.toString());
            }
        }
    }

    static KafkaProducer<String, String> producer(SoakInstance instance, String transactionalId) {
        Map<String, Object> properties =
                Map.of("bootstrap.servers", instance.bootstrapServers, "transactional.id", transactionalId);
        return new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
    }

    static KafkaConsumer<String, String> consumer(SoakInstance instance, ProgramCopy copy) {
        GroupProtocol protocol = copy.program().consumes() ? instance.options.protocol() : GroupProtocol.CLASSIC;
        Map<String, Object> properties = Map.ofEntries(
                Map.entry("bootstrap.servers", instance.bootstrapServers),
                Map.entry("group.id", copy.name()),
                Map.entry("group.protocol", protocol.name()),
                Map.entry("enable.auto.commit", false),
                Map.entry("isolation.level", "read_committed"),
                Map.entry("auto.offset.reset", "earliest"));
        return new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
    }
}
