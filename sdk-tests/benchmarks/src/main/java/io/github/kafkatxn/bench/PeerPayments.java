package io.github.kafkatxn.bench;

import io.github.kafkatxn.check.Instance;
import io.github.kafkatxn.check.payments.Payments;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.transaction.KafkaTransactionManager;

/** The application of {@link Payments} with each peer, configured as its manual recommends for exactly-once. */
@SuppressWarnings("FutureReturnValueIgnored") // A failed send fails the commit.
final class PeerPayments {
    private static final String GROUP = "payment-service";

    private PeerPayments() {}

    /**
     * Makes the decisions of Kafka's example {@code ExactlyOnceMessageProcessor}: a static member commits its
     * positions, and returns to the committed offsets after an abort. Unlike that example, it never skips records after
     * five retries.
     */
    static void plain(Instance instance) {
        Map<String, Object> writing = new HashMap<>(instance.producerConfig());
        writing.putAll(Map.of("transactional.id", "payments-" + instance.name(), "transaction.timeout.ms", 10_000));
        Map<String, Object> reading = consumerConfig(instance);
        reading.put("group.instance.id", instance.name());
        try (var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer())) {
            producer.initTransactions();
            consumer.subscribe(List.of("orders"));
            while (instance.isRunning()) {
                try {
                    payOnePoll(consumer, producer);
                } catch (ProducerFencedException | FencedInstanceIdException | OutOfOrderSequenceException fatal) {
                    throw fatal;
                } catch (KafkaException _) {
                    producer.abortTransaction();
                    var committed = consumer.committed(consumer.assignment());
                    for (TopicPartition partition : consumer.assignment()) {
                        consumer.seek(
                                partition,
                                Objects.requireNonNullElse(committed.get(partition), new OffsetAndMetadata(0)));
                    }
                }
            }
        }
    }

    private static void payOnePoll(KafkaConsumer<String, String> consumer, KafkaProducer<String, String> producer) {
        var orders = consumer.poll(Duration.ofMillis(200));
        if (orders.isEmpty()) {
            return;
        }
        producer.beginTransaction();
        orders.forEach(order -> producer.send(new ProducerRecord<>("payments", order.key(), "paid " + order.value())));
        var positions = consumer.assignment().stream()
                .collect(Collectors.toMap(
                        partition -> partition, partition -> new OffsetAndMetadata(consumer.position(partition))));
        producer.sendOffsetsToTransaction(positions, consumer.groupMetadata());
        producer.commitTransaction();
    }

    static void spring(Instance instance) throws InterruptedException {
        runContainer(instance, instance.producerConfig());
    }

    /** Its commits never time out. */
    static void springWaiting(Instance instance) throws InterruptedException {
        Map<String, Object> writing = new HashMap<>(instance.producerConfig());
        writing.put("max.block.ms", Integer.MAX_VALUE);
        runContainer(instance, writing);
    }

    private static void runContainer(Instance instance, Map<String, Object> writing) throws InterruptedException {
        var producers = new DefaultKafkaProducerFactory<>(writing, new StringSerializer(), new StringSerializer());
        producers.setTransactionIdPrefix("payments-" + instance.name() + "-");
        var template = new KafkaTemplate<>(producers);
        MessageListener<String, String> listener =
                order -> template.send("payments", order.key(), "paid " + order.value());
        var properties = new ContainerProperties("orders");
        properties.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
        properties.setStopContainerWhenFenced(true);
        properties.setMessageListener(listener);
        properties.setShutdownTimeout(120_000); // A crashed instance can only stop at the end of its run.
        var consumers = new DefaultKafkaConsumerFactory<>(
                consumerConfig(instance), new StringDeserializer(), new StringDeserializer());
        var container = new KafkaMessageListenerContainer<>(consumers, properties);
        try {
            container.start();
            instance.awaitStop(() -> !container.isRunning());
        } finally {
            container.stop();
            producers.destroy();
        }
    }

    static void streams(Instance instance) throws InterruptedException {
        StreamsBuilder topology = new StreamsBuilder();
        topology.stream("orders", Consumed.with(Serdes.String(), Serdes.String()))
                .mapValues(order -> "paid " + order)
                .to("payments", Produced.with(Serdes.String(), Serdes.String()));
        Properties config = new Properties();
        config.putAll(instance.producerConfig());
        config.putAll(instance.consumerConfig());
        config.putAll(Map.of("application.id", GROUP, "processing.guarantee", "exactly_once_v2"));
        KafkaStreams streams = new KafkaStreams(topology.build(), config);
        try {
            streams.start();
            instance.awaitStop(() -> streams.state().hasStartedOrFinishedShuttingDown());
        } finally {
            streams.close(Duration.ofSeconds(30)); // The restart does not wait for a shutdown that hangs.
        }
    }

    private static Map<String, Object> consumerConfig(Instance instance) {
        Map<String, Object> config = new HashMap<>(instance.consumerConfig());
        config.putAll(Map.of("group.id", GROUP, "enable.auto.commit", false));
        config.putAll(Map.of("auto.offset.reset", "earliest", "isolation.level", "read_committed"));
        return config;
    }
}
