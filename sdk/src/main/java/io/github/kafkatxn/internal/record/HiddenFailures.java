package io.github.kafkatxn.internal.record;

import io.github.kafkatxn.internal.failure.WarningLimiter;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that Spring's {@code ErrorHandlingDeserializer} has turned an unreadable key or value into null. Code that
 * passes tombstones on would commit the record as one, so its attempt fails. Code that asks for Spring's header by its
 * name is right: it has decided what becomes of the record. A pass over all headers does not count, because code that
 * only forwards them makes one too. The header also reveals a wrapper inside another deserializer. Thread-safe.
 */
public final class HiddenFailures {
    private static final Logger LOG = LoggerFactory.getLogger(HiddenFailures.class);
    private static final WarningLimiter WARNINGS = new WarningLimiter();

    private enum Part {
        KEY("key", "springDeserializerExceptionKey"),
        VALUE("value", "springDeserializerExceptionValue");

        final String word;
        final String header;

        Part(String word, String header) {
            this.word = word;
            this.header = header;
        }
    }

    /** The headers of an unreadable record. The application may read them on any thread. */
    private static final class WatchedHeaders extends RecordHeaders {
        final Set<Part> unnoticed = ConcurrentHashMap.newKeySet();

        WatchedHeaders(Headers headers, List<Part> hidden) {
            super(headers);
            unnoticed.addAll(hidden);
        }

        @Override
        public Header lastHeader(String key) {
            notice(key);
            return super.lastHeader(key);
        }

        @Override
        public Iterable<Header> headers(String key) {
            notice(key);
            return super.headers(key);
        }

        private void notice(String key) {
            unnoticed.removeIf(part -> part.header.equals(key));
        }
    }

    private HiddenFailures() {}

    /**
     * {@return the headers for a deserialized record} A part has <i>vanished</i> if it had bytes, and is null. A part
     * without bytes is really null, even if the record has inherited Spring's header.
     */
    static Headers watch(Headers headers, boolean keyVanished, boolean valueVanished) {
        if (!keyVanished && !valueVanished) {
            return headers;
        }
        List<Part> hidden = Stream.of(Part.values())
                .filter(part -> part == Part.KEY ? keyVanished : valueVanished)
                .filter(part -> headers.lastHeader(part.header) != null)
                .toList();
        return hidden.isEmpty() ? headers : new WatchedHeaders(headers, hidden);
    }

    /** {@return whether a Kafka consumer has turned bytes into null} It gives a missing key or value the size -1. */
    public static boolean mayHide(ConsumerRecord<?, ?> record) {
        return keyVanished(record) || valueVanished(record);
    }

    private static boolean keyVanished(ConsumerRecord<?, ?> record) {
        return record.key() == null && record.serializedKeySize() >= 0;
    }

    private static boolean valueVanished(ConsumerRecord<?, ?> record) {
        return record.value() == null && record.serializedValueSize() >= 0;
    }

    /** {@return a record that a Kafka consumer has deserialized, or a copy with watched headers} */
    public static <K, V> ConsumerRecord<K, V> watch(ConsumerRecord<K, V> record) {
        if (record.headers() instanceof WatchedHeaders) {
            return record;
        }
        Headers headers = watch(record.headers(), keyVanished(record), valueVanished(record));
        return headers instanceof WatchedHeaders
                ? RecordData.with(record, record.key(), record.value(), headers)
                : record;
    }

    /**
     * {@return why the attempt fails after the application has processed these watched records; null if it does not}
     */
    public static @Nullable SerializationException unnoticed(List<? extends ConsumerRecord<?, ?>> records) {
        for (ConsumerRecord<?, ?> record : records) {
            SerializationException failure = unnoticed(record);
            if (failure != null) {
                return failure;
            }
        }
        return null;
    }

    /** The same for one record. */
    public static @Nullable SerializationException unnoticed(ConsumerRecord<?, ?> record) {
        if (!(record.headers() instanceof WatchedHeaders headers)) {
            return null;
        }
        return headers.unnoticed.stream()
                .sorted()
                .findFirst()
                .map(part -> new SerializationException("An ErrorHandlingDeserializer could not read the " + part.word
                        + " of " + record.topic() + "-" + record.partition() + " offset " + record.offset()
                        + ", and your code has received null instead. Remove the ErrorHandlingDeserializer, and use its"
                        + " delegate alone. If your code handles such records, make it call"
                        + " record.headers().lastHeader(\"" + part.header + "\")"))
                .orElse(null);
    }

    /**
     * Warns for a plain consumer, which has no attempt that could fail. A JVM warns at most once a minute for each
     * topic.
     */
    public static void warnOf(List<? extends ConsumerRecord<?, ?>> polled) {
        for (ConsumerRecord<?, ?> record : polled) {
            SerializationException failure = unnoticed(watch(record));
            if (failure != null && WARNINGS.allows(record.topic(), System.nanoTime())) {
                LOG.warn("{}. Further such records of this topic are not logged for a minute", failure.getMessage());
            }
        }
    }
}
