package io.github.kafkatxn.bench;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.transaction.KafkaTransactionManager;

/** Copies with a batch listener of spring-kafka, which has one transaction for each poll. */
final class SpringCopy {
    /** A poll takes all that a large fetch has returned, so a backlog needs few transactions. */
    private static final Map<String, Object> CONSUMER =
            Map.of("max.poll.records", 100_000, "max.partition.fetch.bytes", 12 << 20, "receive.buffer.bytes", -1);

    private SpringCopy() {}

    @SuppressWarnings("FutureReturnValueIgnored") // The commit fails if a record was not sent.
    static Copy tuned(Shape shape) {
        return (bootstrapServers, group, input, output) -> {
            Map<String, Object> producer = new HashMap<>(Clients.tunedProducer(shape));
            producer.put("bootstrap.servers", bootstrapServers);
            producer.put("linger.ms", 50); // Each commit sends the record batches at once.
            var producers =
                    new DefaultKafkaProducerFactory<>(producer, new ByteArraySerializer(), new ByteArraySerializer());
            producers.setTransactionIdPrefix(Clients.newTransactionalId(group) + "-");
            var template = new KafkaTemplate<>(producers);
            template.setMicrometerEnabled(false);
            var properties = new ContainerProperties(input);
            properties.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
            BatchMessageListener<byte[], byte[]> listener = records -> records.forEach(
                    record -> template.send(new ProducerRecord<>(output, record.key(), record.value())));
            properties.setMessageListener(listener);
            Map<String, Object> consumer = new HashMap<>(Clients.consumerProperties(bootstrapServers, group));
            consumer.putAll(CONSUMER);
            var container = new ConcurrentMessageListenerContainer<>(
                    new DefaultKafkaConsumerFactory<>(
                            consumer, new ByteArrayDeserializer(), new ByteArrayDeserializer()),
                    properties);
            container.start();
            return () -> {
                container.stop();
                producers.destroy();
            };
        };
    }
}
