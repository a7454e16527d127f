package io.github.kafkatxn.cluster;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A committed record of a topic, with a deserialized key and value.
 *
 * @param partition the partition
 * @param offset the offset
 * @param timestamp the timestamp in milliseconds since the epoch
 * @param key the key, or null
 * @param value the value, or null for a tombstone
 * @param headers the headers; of several headers with the same name only the last one. A null value becomes an empty
 *     array. {@code equals} does not compare the content of arrays, so compare each header itself
 * @param <K> the type of the key
 * @param <V> the type of the value
 */
public record TypedRecord<K, V>(
        int partition,
        long offset,
        long timestamp,
        @Nullable K key,
        @Nullable V value,
        Map<String, byte[]> headers) {}
