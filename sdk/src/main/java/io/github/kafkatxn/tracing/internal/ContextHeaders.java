package io.github.kafkatxn.tracing.internal;

import io.github.kafkatxn.internal.record.OwnedRecord;
import io.github.kafkatxn.internal.record.RecordSize;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

/** The headers that the hooks have written for one record. */
public final class ContextHeaders {
    public static final ContextHeaders NONE = new ContextHeaders(new Hooks("", List.of()), List.of());

    private final Hooks hooks;
    private final List<Header> headers;

    ContextHeaders(Hooks hooks, List<Header> headers) {
        this.hooks = hooks;
        this.headers = headers;
    }

    /**
     * {@return the record with these headers} Does not change the given record. Its own headers win. But a header that
     * it has only inherited from its input is replaced, so that headers do not grow from topic to topic.
     *
     * @param input the headers of the input record, if there is exactly one
     */
    public <K, V> ProducerRecord<K, V> addTo(ProducerRecord<K, V> record, @Nullable Headers input) {
        if (headers.isEmpty()) {
            return record;
        }
        Headers own = record.headers();
        ProducerRecord<K, V> result = new ProducerRecord<>(
                record.topic(), record.partition(), record.timestamp(), record.key(), record.value(), own);
        Headers added = new RecordHeaders();
        for (Header header : headers) {
            String name = header.key();
            if (own.lastHeader(name) == null || (input != null && haveSameValues(own, input, name))) {
                result.headers().remove(name);
                added.add(header);
            }
        }
        added.forEach(result.headers()::add);
        return result;
    }

    /** As {@link #addTo}, but returns the given record if the result would be larger than the limit. */
    public ProducerRecord<byte[], byte[]> addIfFits(
            ProducerRecord<byte[], byte[]> record, @Nullable Headers input, int maxBytes) {
        if (headers.isEmpty()) {
            return record;
        }
        ProducerRecord<byte[], byte[]> result = addTo(record, input);
        if (RecordSize.of(result) <= maxBytes) {
            return record instanceof OwnedRecord ? OwnedRecord.of(result) : result;
        }
        if (RecordSize.of(record) <= maxBytes) {
            hooks.omitted(record.topic());
        }
        return record;
    }

    private static boolean haveSameValues(Headers one, Headers other, String name) {
        Iterator<Header> these = one.headers(name).iterator();
        Iterator<Header> those = other.headers(name).iterator();
        while (these.hasNext() && those.hasNext()) {
            if (!Arrays.equals(these.next().value(), those.next().value())) {
                return false;
            }
        }
        return !these.hasNext() && !those.hasNext();
    }
}
