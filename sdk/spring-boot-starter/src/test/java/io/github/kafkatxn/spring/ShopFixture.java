package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** The topics, the group and the clients of one test, on a cluster that it shares with other tests. */
final class ShopFixture implements AutoCloseable {
    private static final AtomicInteger COUNT = new AtomicInteger();

    final String name = "shop" + COUNT.incrementAndGet();
    final Topic<String, String> orders = topic("orders");
    final Topic<String, String> payments = topic("payments");
    final ProcessorDefinition pay = processor ->
            processor.on(orders, (order, outputs) -> outputs.send(payments, order.key(), "paid " + order.value()));
    final Admin admin;

    private final Map<String, Object> connection;
    private final KafkaProducer<String, String> producer;
    private final KafkaConsumer<String, String> consumer;

    /** @param connection the properties of a client that may do everything */
    ShopFixture(Map<String, Object> connection) {
        this.connection = connection;
        Map<String, Object> config = new HashMap<>(connection);
        config.putAll(Map.of("isolation.level", "read_committed", "fetch.max.wait.ms", 20, "retry.backoff.ms", 10));
        admin = Admin.create(config);
        producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
        create(orders, payments);
    }

    Topic<String, String> topic(String suffix) {
        return Topic.of(name + "-" + suffix, Serdes::String, Serdes::String);
    }

    /** Creates topics with one partition, and waits until their leader answers. */
    void create(Topic<?, ?>... topics) {
        List<NewTopic> created = Stream.of(topics)
                .map(topic -> new NewTopic(topic.name(), 1, (short) 1))
                .toList();
        assertThat(admin.createTopics(created).all()).succeedsWithin(Duration.ofSeconds(60));
        consumer.endOffsets(Stream.of(topics)
                .map(topic -> new TopicPartition(topic.name(), 0))
                .toList());
    }

    ApplicationContextRunner application(ProcessorDefinition definition) {
        return TestApplications.application(definition)
                .withPropertyValues(
                        "spring.application.name=" + name,
                        "spring.kafka.bootstrap-servers=" + connection.get("bootstrap.servers"))
                .withPropertyValues(connection.entrySet().stream()
                        .map(property -> "spring.kafka.properties." + property)
                        .toArray(String[]::new));
    }

    void produce(Topic<?, ?> topic, String value) throws Exception {
        producer.send(new ProducerRecord<>(topic.name(), "a", value)).get();
    }

    /** {@return all committed values} */
    List<String> values(Topic<?, ?> topic) {
        awaitMarkers();
        TopicPartition partition = new TopicPartition(topic.name(), 0);
        consumer.assign(List.of(partition));
        consumer.seek(partition, 0);
        long end =
                Objects.requireNonNull(consumer.endOffsets(List.of(partition)).get(partition));
        List<String> values = new ArrayList<>();
        while (consumer.position(partition) < end) {
            consumer.poll(Duration.ofMillis(20)).forEach(record -> values.add(record.value()));
        }
        return values;
    }

    /** A commit returns before its records are visible. */
    private void awaitMarkers() {
        Set<String> pending = endedTransactions();
        if (!pending.isEmpty()) {
            eventually().until(() -> {
                pending.retainAll(endedTransactions());
                return pending.isEmpty();
            });
        }
    }

    private Set<String> endedTransactions() {
        var ended = new ListTransactionsOptions()
                .filterStates(Set.of(TransactionState.PREPARE_COMMIT, TransactionState.PREPARE_ABORT));
        return admin.listTransactions(ended).all().toCompletionStage().toCompletableFuture().join().stream()
                .map(TransactionListing::transactionalId)
                .collect(Collectors.toCollection(HashSet::new));
    }

    void awaitValues(Topic<?, ?> topic, String... expected) {
        eventually().untilAsserted(() -> assertThat(values(topic)).containsExactly(expected));
    }

    @Override
    public void close() {
        admin.close();
        producer.close();
        consumer.close();
    }
}
