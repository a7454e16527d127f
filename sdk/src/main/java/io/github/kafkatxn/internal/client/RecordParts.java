package io.github.kafkatxn.internal.client;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Divides the records of a transaction, so that a broker can reject a record that is too large without delay. */
public final class RecordParts {
    /** KafkaProducer can add a record below this size to the record batch of a large record, even after a split. */
    public static final int TINY_BYTES = 200;

    /** Hardly any topic has a smaller {@code max.message.bytes}. */
    public static final int LARGE_BYTES = 8_000;

    /** Each part waits for the brokers. With more parts, a transaction of valid records would become too slow. */
    public static final int MOST_PARTS = 32;

    private RecordParts() {}

    /**
     * {@return the records, in parts that the producer must flush separately} KafkaProducer splits a record batch that
     * is too large for its topic, but cannot separate a tiny record from a large one. It would repeat the split until
     * the deadline. So no part contains both for one topic, unless an earlier part had a record that was at least as
     * large, or the part is the 32nd and last one.
     */
    public static List<List<ProducerRecord<byte[], byte[]>>> of(List<ProducerRecord<byte[], byte[]>> records) {
        List<List<ProducerRecord<byte[], byte[]>>> parts = new ArrayList<>();
        Map<String, Integer> accepted = new HashMap<>();
        Map<String, Integer> large = new HashMap<>();
        Set<String> tiny = new HashSet<>();
        int from = 0;
        for (int i = 0; i < records.size() && parts.size() < MOST_PARTS - 1; i++) {
            String topic = records.get(i).topic();
            int size = RecordSize.of(records.get(i));
            boolean isTiny = size < TINY_BYTES;
            boolean isLarge = size > accepted.getOrDefault(topic, LARGE_BYTES);
            if ((isTiny && large.containsKey(topic)) || (isLarge && tiny.contains(topic))) {
                parts.add(records.subList(from, i));
                from = i;
                accepted.putAll(large);
                large.clear();
                tiny.clear();
            }
            if (isTiny) {
                tiny.add(topic);
            } else if (isLarge) {
                large.merge(topic, size, Math::max);
            }
        }
        parts.add(records.subList(from, records.size()));
        return parts;
    }
}
