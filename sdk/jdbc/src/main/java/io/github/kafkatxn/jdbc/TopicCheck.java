package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.client.Bootstrap;
import io.github.kafkatxn.internal.client.Timeouts;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;

/**
 * Finds a missing topic or partition at once; a producer would wait for {@code max.block.ms}. It uses a consumer,
 * because an admin client does not make the brokers create a topic automatically. Only one thread uses it.
 */
final class TopicCheck implements AutoCloseable {
    private final Map<String, Object> client;
    private final Map<String, Integer> partitions = new HashMap<>();
    private @Nullable KafkaConsumer<byte[], byte[]> consumer;

    /** Takes the properties of the relay's producer. Does not connect. */
    TopicCheck(Map<String, Object> client) {
        this.client = client;
    }

    /** {@return why a producer would not find the partition of this record} */
    Optional<KafkaException> problemOf(ProducerRecord<?, ?> record) {
        int partition = Objects.requireNonNullElse(record.partition(), 0);
        int count = partitions.getOrDefault(record.topic(), 0);
        if (partition >= count) {
            try {
                count = consumer()
                        .partitionsFor(record.topic(), Timeouts.forQueries(client))
                        .size();
            } catch (TopicAuthorizationException | InvalidTopicException e) {
                return Optional.of(e);
            }
            partitions.put(record.topic(), count);
        }
        return partition < count
                ? Optional.empty()
                : Optional.of(new UnknownTopicOrPartitionException(
                        count == 0 ? "The topic does not exist" : "The topic has no partition " + partition));
    }

    private KafkaConsumer<byte[], byte[]> consumer() {
        if (consumer == null) {
            Map<String, Object> properties = Bootstrap.connectionProperties(client);
            properties.remove(ConsumerConfig.CLIENT_ID_CONFIG);
            consumer = Bootstrap.create(
                    properties,
                    () -> new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
        }
        return consumer;
    }

    @Override
    public void close() {
        if (consumer != null) {
            consumer.close(CloseOptions.timeout(Duration.ZERO));
        }
    }
}
