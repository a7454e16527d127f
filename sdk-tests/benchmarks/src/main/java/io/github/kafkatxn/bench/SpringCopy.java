package io.github.kafkatxn.bench;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serde;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.transaction.KafkaTransactionManager;

/** Copies with a transactional batch listener of spring-kafka: one transaction for each poll. */
final class SpringCopy {
    private SpringCopy() {}

    static <V> Copy withDefaults(Serde<V> values) {
        return with(values, Map.of(), Map.of());
    }

    /**
     * A poll takes all that a large fetch has returned, so a backlog needs few transactions. The record batches can
     * wait until they are full, because each commit sends them at once.
     */
    static <V> Copy tuned(Shape shape, Serde<V> values) {
        Map<String, Object> producer = new HashMap<>(Clients.tunedProducer(shape));
        producer.put("linger.ms", 50);
        // In a small heap, the largest polls cost the collector more than they save in commits.
        boolean small = Clients.hasSmallHeap();
        return with(
                values,
                producer,
                Map.of(
                        "max.poll.records",
                        small ? 20_000 : 100_000,
                        "max.partition.fetch.bytes",
                        small ? 1 << 20 : 12 << 20,
                        "receive.buffer.bytes",
                        -1));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The commit fails if a record was not sent.
    private static <V> Copy with(Serde<V> values, Map<String, Object> ofProducer, Map<String, Object> ofConsumer) {
        return (bootstrapServers, group, input, output) -> {
            Map<String, Object> producer = new HashMap<>(ofProducer);
            producer.put("bootstrap.servers", bootstrapServers);
            var producers = new DefaultKafkaProducerFactory<>(producer, new ByteArraySerializer(), values.serializer());
            producers.setTransactionIdPrefix(group);
            var template = new KafkaTemplate<>(producers);
            template.setMicrometerEnabled(false);
            var properties = new ContainerProperties(input);
            properties.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
            properties.setMessageListener((BatchMessageListener<byte[], V>) records -> records.forEach(
                    record -> template.send(new ProducerRecord<>(output, record.key(), record.value()))));
            Map<String, Object> consumer = new HashMap<>(Clients.consumerProperties(bootstrapServers, group));
            consumer.putAll(ofConsumer);
            var container = new KafkaMessageListenerContainer<>(
                    new DefaultKafkaConsumerFactory<>(consumer, new ByteArrayDeserializer(), values.deserializer()),
                    properties);
            container.start();
            return () -> {
                container.stop();
                producers.destroy();
            };
        };
    }
}
