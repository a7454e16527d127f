package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.RecordData;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.utils.Utils;

/** The serdes of one worker, created when they are first needed. Only the worker's thread may use them. */
final class TopicSerdes implements AutoCloseable {
    /**
     * An application may create a new {@link Topic} object for each record. The oldest serdes are closed when there are
     * this many.
     */
    private static final int MAX_TOPICS = 1_000;

    private final Map<String, Object> properties;

    /** In the order in which they were made. */
    private final Map<Topic<?, ?>, OfTopic<?, ?>> all = new LinkedHashMap<>();

    /** The serdes receive the properties of both maps; {@code preferred} overrides {@code others}. */
    TopicSerdes(Map<String, Object> preferred, Map<String, Object> others) {
        this.properties = new HashMap<>(others);
        this.properties.putAll(preferred);
    }

    /** The serdes of a topic cannot be used, whatever the record contains. */
    static final class SerdeException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        SerdeException(Topic<?, ?> topic, Throwable cause) {
            super("The serdes of the topic " + topic + " cannot be created or configured: " + cause, cause);
        }
    }

    /** The serdes of one topic. */
    record OfTopic<K, V>(Serde<K> key, Serde<V> value) {

        /**
         * Deserializes a copy of a record: a deserializer or transform may change the bytes and headers it receives,
         * and the next attempt must see the original.
         */
        // Key and value may be null, which the signature of ConsumerRecord does not say.
        @SuppressWarnings("NullAway")
        ConsumerRecord<K, V> read(ConsumerRecord<byte[], byte[]> record) {
            Headers headers = RecordData.copy(record.headers());
            byte[] keyBytes = RecordData.copy(record.key());
            byte[] valueBytes = RecordData.copy(record.value());
            return new ConsumerRecord<>(
                    record.topic(),
                    record.partition(),
                    record.offset(),
                    record.timestamp(),
                    record.timestampType(),
                    record.serializedKeySize(),
                    record.serializedValueSize(),
                    keyBytes == null ? null : key.deserializer().deserialize(record.topic(), headers, keyBytes),
                    valueBytes == null ? null : value.deserializer().deserialize(record.topic(), headers, valueBytes),
                    headers,
                    record.leaderEpoch(),
                    record.deliveryCount());
        }

        void close() {
            Utils.closeQuietly(key, "key serde");
            Utils.closeQuietly(value, "value serde");
        }
    }

    // The map has the serdes of a topic under that topic.
    @SuppressWarnings("unchecked")
    <K, V> OfTopic<K, V> of(Topic<K, V> topic) {
        OfTopic<?, ?> known = all.get(topic);
        if (known == null) {
            if (all.size() == MAX_TOPICS) {
                Iterator<OfTopic<?, ?>> oldest = all.values().iterator();
                oldest.next().close();
                oldest.remove();
            }
            known = create(topic);
            all.put(topic, known);
        }
        return (OfTopic<K, V>) known;
    }

    private <K, V> OfTopic<K, V> create(Topic<K, V> topic) {
        Serde<K> key = null;
        Serde<V> value = null;
        try {
            key = topic.newKeySerde();
            key.configure(new HashMap<>(properties), true);
            value = topic.newValueSerde();
            value.configure(new HashMap<>(properties), false);
            return new OfTopic<>(key, value);
        } catch (Exception e) {
            Utils.closeQuietly(key, "key serde");
            Utils.closeQuietly(value, "value serde");
            throw new SerdeException(topic, e);
        }
    }

    @Override
    public void close() {
        all.values().forEach(OfTopic::close);
        all.clear();
    }
}
