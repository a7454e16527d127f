package io.github.kafkatxn.bench;

import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.loop.RecordLoop;
import io.github.kafkatxn.loop.TransactionalLoop;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import java.sql.Connection;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.jspecify.annotations.Nullable;

/**
 * The same service with each interface of the library, and with plain transactional clients. For each request, it
 * commits two records with different keys, as for the two accounts of a transfer.
 */
@SuppressWarnings("FutureReturnValueIgnored") // The benchmark fails if a record does not arrive.
final class Services {
    private static final Duration POLL = Duration.ofMillis(100);
    private static final int POOL_PRODUCERS = 4;

    /** Each request of the plain pool has a producer of its own. This many are enough for 200 requests per second. */
    private static final int PLAIN_PRODUCERS = 16;

    private final Broker broker;
    private final DataSource database;
    private final Consumer<AutoCloseable> closeLater;

    /** Starts a service that writes to this topic. */
    interface Service {
        Requests start(String output) throws Exception;
    }

    /** Takes a request, and does not wait for its commit. */
    interface Requests {
        void accept(byte[] key, byte[] value);
    }

    Services(Broker broker, DataSource database, Consumer<AutoCloseable> closeLater) {
        this.broker = broker;
        this.database = database;
        this.closeLater = closeLater;
    }

    Map<String, Service> all() {
        Map<String, Service> all = new LinkedHashMap<>();
        all.put("pool", this::pool);
        all.put("outbox", this::outbox);
        all.put("plain-pool", this::plainPool);
        all.put("loop", this::loop);
        all.put("record-loop", this::recordLoop);
        all.put("processor", this::processor);
        all.put("plain-loop", this::plainLoop);
        return all;
    }

    /** {@return the name of the plain clients that get their requests in the same way} */
    static String peerOf(String service) {
        return service.equals("pool") || service.equals("outbox") ? "plain-pool" : "plain-loop";
    }

    private Requests pool(String output) {
        TransactionPool<byte[], byte[]> pool = opened(
                TransactionPool.start(settings(), POOL_PRODUCERS, ByteArraySerializer::new, ByteArraySerializer::new));
        ExecutorService callers = callers();
        return (key, value) -> callers.submit(() -> pool.run(
                Duration.ofSeconds(50), batch -> records(output, key, value).forEach(batch::send)));
    }

    private Requests outbox(String output) throws Exception {
        Outbox outbox = opened(
                Outbox.builder(Database.of(database), broker.bootstrapServers(), broker.newCompactedTopic("outbox"))
                        .start());
        Topic<byte[], byte[]> topic = topic(output);
        ExecutorService callers = callers();
        return (key, value) -> callers.submit(() -> {
            try (Connection connection = database.getConnection()) {
                connection.setAutoCommit(false);
                for (byte[] each : keys(key)) {
                    outbox.send(connection, topic, each, value);
                }
                connection.commit();
            }
            return true;
        });
    }

    private Requests plainPool(String output) {
        BlockingQueue<KafkaProducer<byte[], byte[]>> free = new LinkedBlockingQueue<>();
        for (int i = 0; i < PLAIN_PRODUCERS; i++) {
            free.add(plainProducer());
        }
        ExecutorService callers = callers();
        return (key, value) -> callers.submit(() -> {
            KafkaProducer<byte[], byte[]> producer = free.take();
            producer.beginTransaction();
            records(output, key, value).forEach(producer::send);
            producer.commitTransaction();
            return free.add(producer);
        });
    }

    private Requests loop(String output) throws Exception {
        String input = newInput();
        var loop = opened(TransactionalLoop.builder(settings(), ByteArraySerializer::new, ByteArraySerializer::new)
                .consume(
                        broker.newName("group"),
                        List.of(input),
                        ByteArrayDeserializer::new,
                        ByteArrayDeserializer::new));
        repeat(() -> loop.transact(POLL, (inputs, outputs) -> {
                    for (ConsumerRecord<byte[], byte[]> record : inputs) {
                        records(output, record.key(), record.value()).forEach(outputs::send);
                    }
                })
                .orElseThrow());
        return feed(input);
    }

    private Requests recordLoop(String output) throws Exception {
        String input = newInput();
        Topic<byte[], byte[]> topic = topic(output);
        RecordLoop loop = opened(RecordLoop.builder(settings())
                .on(
                        topic(input),
                        (record, outputs) ->
                                keys(record.key()).forEach(key -> outputs.send(topic, key, record.value())))
                .consume(broker.newName("group")));
        repeat(() -> loop.transact(POLL).orElseThrow());
        return feed(input);
    }

    private Requests processor(String output) throws Exception {
        String input = newInput();
        Topic<byte[], byte[]> topic = topic(output);
        Processor processor = opened(ExactlyOnceProcessor.builder(broker.bootstrapServers(), broker.newName("group"))
                .on(
                        topic(input),
                        (record, outputs) ->
                                keys(record.key()).forEach(key -> outputs.send(topic, key, record.value())))
                .build());
        processor.start();
        return feed(input);
    }

    private Requests plainLoop(String output) throws Exception {
        String input = newInput();
        KafkaProducer<byte[], byte[]> producer = plainProducer();
        var consumer = opened(Clients.consumer(broker.bootstrapServers(), broker.newName("group"), Map.of()));
        consumer.subscribe(List.of(input));
        repeat(() -> {
            ConsumerRecords<byte[], byte[]> inputs = consumer.poll(POLL);
            if (!inputs.isEmpty()) {
                producer.beginTransaction();
                inputs.forEach(
                        record -> records(output, record.key(), record.value()).forEach(producer::send));
                producer.sendOffsetsToTransaction(inputs.nextOffsets(), consumer.groupMetadata());
                producer.commitTransaction();
            }
        });
        return feed(input);
    }

    private static List<ProducerRecord<byte[], byte[]>> records(String topic, byte[] key, byte[] value) {
        return keys(key).stream()
                .map(each -> new ProducerRecord<>(topic, each, value))
                .toList();
    }

    private static List<byte[]> keys(byte @Nullable [] key) {
        return List.of(Objects.requireNonNull(key), Arrays.copyOf(key, key.length + 1));
    }

    private static Topic<byte[], byte[]> topic(String name) {
        return Topic.of(name, Serdes::ByteArray, Serdes::ByteArray);
    }

    private String newInput() throws Exception {
        return broker.newTopic("input", 3);
    }

    private Requests feed(String input) {
        var producer = opened(Clients.producer(broker.bootstrapServers(), Map.of("linger.ms", 0)));
        return (key, value) -> producer.send(new ProducerRecord<>(input, key, value));
    }

    private ProducerSettings settings() {
        return ProducerSettings.builder()
                .bootstrapServers(broker.bootstrapServers())
                .transactionalId(broker.newName("service"))
                .build();
    }

    private KafkaProducer<byte[], byte[]> plainProducer() {
        var producer = opened(Clients.producer(
                broker.bootstrapServers(), Map.of("transactional.id", broker.newName("plain"), "retry.backoff.ms", 2)));
        producer.initTransactions();
        return producer;
    }

    private ExecutorService callers() {
        ExecutorService threads = Executors.newCachedThreadPool();
        closeLater.accept(threads::shutdown);
        return threads;
    }

    private void repeat(BackgroundLoop.Step step) {
        closeLater.accept(BackgroundLoop.start("service", step));
    }

    private <T extends AutoCloseable> T opened(T resource) {
        closeLater.accept(resource);
        return resource;
    }
}
