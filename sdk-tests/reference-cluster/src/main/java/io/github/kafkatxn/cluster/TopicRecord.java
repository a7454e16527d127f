package io.github.kafkatxn.cluster;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A record of a topic, decoded as UTF-8 text.
 *
 * @param partition the partition
 * @param offset the offset
 * @param timestamp the timestamp in milliseconds since the epoch
 * @param key the key, or null
 * @param value the value, or null for a tombstone
 * @param headers the headers; of several headers with the same name only the last one. A null value becomes an empty
 *     text
 * @param status the state of its transaction
 */
public record TopicRecord(
        int partition,
        long offset,
        long timestamp,
        @Nullable String key,
        @Nullable String value,
        Map<String, String> headers,
        Status status) {

    /** The state of the transaction of a record. */
    public enum Status {
        /** The transaction is committed, or there was none. */
        COMMITTED,
        /** The transaction is neither committed nor aborted yet. */
        OPEN,
        /** The transaction is aborted. */
        ABORTED
    }
}
