package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.client.RecordCodec;
import io.github.kafkatxn.internal.client.RecordData;
import io.github.kafkatxn.processor.Topic;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.utils.Utils;

/** Serializes the records of an outbox. Thread-safe: one thread at a time uses the serdes of a topic. */
final class OutboxSerializer implements AutoCloseable {
    /** At most this many bytes are added to an encoded record by its record batch. */
    private static final int BATCH_OVERHEAD = 70;

    /** An application may have a {@link Topic} for each type of its events, or create a new one for each record. */
    private static final int MAX_WITH_SAME_NAME = 50;

    private final Map<String, Object> properties;
    private final int maxRequestSize;

    /** The serdes for each topic name, in the order of their creation. Each inner map guards itself. */
    private final Map<String, Map<Topic<?, ?>, TopicSerdes<?, ?>>> topics = new ConcurrentHashMap<>();

    /** Keeps the serializers too, because a serde may create a new one at each call. */
    private record TopicSerdes<K, V>(
            Serde<K> key, Serde<V> value, Serializer<K> keySerializer, Serializer<V> valueSerializer) {}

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
        var sameName = topics.computeIfAbsent(name, absent -> new LinkedHashMap<>());
        synchronized (sameName) {
            TopicSerdes<K, V> serdes = serdes(topic, sameName);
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
    private <K, V> TopicSerdes<K, V> serdes(Topic<K, V> topic, Map<Topic<?, ?>, TopicSerdes<?, ?>> sameName) {
        TopicSerdes<?, ?> known = sameName.get(topic);
        if (known != null) {
            return (TopicSerdes<K, V>) known;
        }
        Serde<K> key = topic.newKeySerde();
        Serde<V> value = topic.newValueSerde();
        key.configure(properties, true);
        value.configure(properties, false);
        TopicSerdes<K, V> created = new TopicSerdes<>(key, value, key.serializer(), value.serializer());
        sameName.put(topic, created);
        closeOldest(sameName, MAX_WITH_SAME_NAME);
        return created;
    }

    @Override
    public void close() {
        for (var sameName : topics.values()) {
            synchronized (sameName) {
                closeOldest(sameName, 0);
            }
        }
    }

    private static void closeOldest(Map<Topic<?, ?>, TopicSerdes<?, ?>> sameName, int keep) {
        for (var all = sameName.values().iterator(); sameName.size() > keep; all.remove()) {
            TopicSerdes<?, ?> serdes = all.next();
            Utils.closeQuietly(serdes.key, "key serde");
            Utils.closeQuietly(serdes.value, "value serde");
        }
    }
}
