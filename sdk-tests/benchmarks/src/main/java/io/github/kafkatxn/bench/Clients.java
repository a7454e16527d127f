package io.github.kafkatxn.bench;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Plain Kafka clients. By default, they leave the bytes of a record as they are. */
final class Clients {
    private static final AtomicInteger INSTANCES = new AtomicInteger();

    private Clients() {}

    /** With the same id, the instances of a group would fence each other. */
    static String newTransactionalId(String group) {
        return group + "-" + INSTANCES.incrementAndGet();
    }

    static KafkaProducer<byte[], byte[]> producer(String bootstrapServers, Map<String, Object> properties) {
        Map<String, Object> all = new HashMap<>(properties);
        all.put("bootstrap.servers", bootstrapServers);
        return new KafkaProducer<>(all, new ByteArraySerializer(), new ByteArraySerializer());
    }

    /**
     * {@return the properties of every tuned producer} One batch for each partition fits into half of
     * {@code buffer.memory}. The operating system sizes the socket buffer. A transaction soon asks again while the
     * markers of the previous one are written.
     */
    static Map<String, Object> tunedProducer(Shape shape) {
        int batchBytes = Math.min(256 << 10, (16 << 20) / shape.outputPartitions());
        return Map.of("batch.size", batchBytes, "send.buffer.bytes", -1, "retry.backoff.ms", 2);
    }

    /**
     * Reads committed records and uses the consumer group protocol of KIP-848, whose client fetches in the background.
     * The given properties take precedence.
     */
    static KafkaConsumer<byte[], byte[]> consumer(String bootstrapServers, String group, Map<String, Object> more) {
        Map<String, Object> properties = new HashMap<>(consumerProperties(bootstrapServers, group));
        properties.put("group.protocol", "consumer");
        properties.putAll(more);
        return new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    static Map<String, Object> consumerProperties(String bootstrapServers, String group) {
        return Map.of(
                "bootstrap.servers",
                bootstrapServers,
                "group.id",
                group,
                "enable.auto.commit",
                false,
                "auto.offset.reset",
                "earliest",
                "isolation.level",
                "read_committed");
    }
}
