package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.client.RecordCodec;
import io.github.kafkatxn.internal.client.RecordData;
import io.github.kafkatxn.processor.Topic;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Serializes the records of an outbox. Thread-safe: one thread at a time uses the serdes of a topic. */
final class OutboxSerializer implements AutoCloseable {
    /** At most this many bytes are added to an encoded record by its record batch. */
    private static final int BATCH_OVERHEAD = 70;

    private final Map<String, Object> properties;
    private final int maxRequestSize;

    /** By name, because an application may create a new {@link Topic} object for each record. */
    private final Map<String, AtomicReference<@Nullable TopicSerdes<?, ?>>> topics = new ConcurrentHashMap<>();

    /** Keeps the serializers too, because a serde may create a new one at each call. */
    private record TopicSerdes<K, V>(
            Topic<K, V> topic,
            Serde<K> key,
            Serde<V> value,
            Serializer<K> keySerializer,
            Serializer<V> valueSerializer) {}

    OutboxSerializer(Map<String, Object> properties) {
        this.properties = properties;
        this.maxRequestSize = Integer.parseInt(properties
                .getOrDefault(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, 1 << 20)
                .toString()
                .trim());
    }

    <K, V> byte[] serialize(Topic<K, V> topic, ProducerRecord<K, V> record) {
        String name = topic.name();
        if (!record.topic().equals(name)) {
            throw new IllegalArgumentException(
                    "the ProducerRecord names the topic " + record.topic() + ", but the Topic argument names " + name);
        }
        Headers headers = RecordData.copy(record.headers());
        byte[] key;
        byte[] value;
        var slot = topics.computeIfAbsent(name, absent -> new AtomicReference<>());
        synchronized (slot) {
            TopicSerdes<K, V> serdes = serdes(topic, slot);
            key = RecordData.serialize(serdes.keySerializer, name, headers, record.key());
            value = RecordData.serialize(serdes.valueSerializer, name, headers, record.value());
        }
        byte[] encoded = RecordCodec.encode(
                new ProducerRecord<>(name, record.partition(), record.timestamp(), key, value, headers));
        if (encoded.length + BATCH_OVERHEAD > maxRequestSize) {
            throw new RecordTooLargeException(
                    "a record for the topic " + name + " has " + (encoded.length + BATCH_OVERHEAD)
                            + " bytes, which is more than max.request.size=" + maxRequestSize);
        }
        return encoded;
    }

    @SuppressWarnings("unchecked") // The serdes belong to an equal Topic.
    private <K, V> TopicSerdes<K, V> serdes(Topic<K, V> topic, AtomicReference<@Nullable TopicSerdes<?, ?>> slot) {
        TopicSerdes<?, ?> known = slot.get();
        if (known != null && known.topic.equals(topic)) {
            return (TopicSerdes<K, V>) known;
        }
        Serde<K> key = topic.newKeySerde();
        Serde<V> value = topic.newValueSerde();
        key.configure(properties, true);
        value.configure(properties, false);
        TopicSerdes<K, V> created = new TopicSerdes<>(topic, key, value, key.serializer(), value.serializer());
        close(slot.getAndSet(created));
        return created;
    }

    @Override
    public void close() {
        topics.values().forEach(slot -> close(slot.getAndSet(null)));
    }

    private static void close(@Nullable TopicSerdes<?, ?> serdes) {
        if (serdes != null) {
            Utils.closeQuietly(serdes.key, "key serde");
            Utils.closeQuietly(serdes.value, "value serde");
        }
    }
}
