package io.github.kafkatxn.internal.client;

import io.github.kafkatxn.internal.config.ClientFactory;
import io.github.kafkatxn.internal.config.ClientSettings;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Searches ranges of offsets for a committed record, with a consumer that belongs to no group. An instance creates its
 * consumer for the first search, and keeps it for the next ones. Only one thread uses an instance.
 */
public final class RecordSearch implements AutoCloseable {
    private static final Duration POLL = Duration.ofMillis(20);
    private static final int FETCH_BYTES = 4 << 20;

    /** A consumer fetches ahead. At the end of a partition, the next search has to wait for that request. */
    private static final int SHORT_FETCH_WAIT_MILLIS = 5;

    /** The offsets from {@code from} up to, but without, {@code to}. */
    public record Range(long from, long to) {
        public long length() {
            return to - from;
        }
    }

    private final ClientSettings client;
    private final int fetchWaitMillis;
    private @Nullable KafkaConsumer<byte[], byte[]> kept;

    private RecordSearch(ClientSettings client, int fetchWaitMillis) {
        this.client = client;
        this.fetchWaitMillis = fetchWaitMillis;
    }

    /**
     * {@return an instance for many searches, which the caller closes}
     *
     * @param client the settings of any client; the consumer uses those for the connection
     */
    public static RecordSearch reusable(ClientSettings client) {
        return new RecordSearch(client, SHORT_FETCH_WAIT_MILLIS);
    }

    /**
     * Reads the range until a record matches. Waits until open transactions in the range have ended.
     *
     * @param client the settings of any client; the consumer uses those for the connection
     * @param partition the partition
     * @param from the first offset; the search starts later if retention has deleted it
     * @param to the offset after the range
     * @param timeout how long the search may take
     * @param cancelled returns true if the search must end
     * @param wanted selects the record
     * @return whether a record matches
     * @throws TimeoutException if the search takes longer than the timeout
     * @throws CancellationException if the search was cancelled
     */
    public static boolean contains(
            ClientSettings client,
            TopicPartition partition,
            long from,
            long to,
            Duration timeout,
            BooleanSupplier cancelled,
            Predicate<ConsumerRecord<byte[], byte[]>> wanted) {
        return contains(client, Map.of(partition, new Range(from, to)), timeout, cancelled, wanted);
    }

    /** The same for ranges of several partitions. */
    public static boolean contains(
            ClientSettings client,
            Map<TopicPartition, Range> ranges,
            Duration timeout,
            BooleanSupplier cancelled,
            Predicate<ConsumerRecord<byte[], byte[]>> wanted) {
        try (RecordSearch search = new RecordSearch(client, ConsumerConfig.DEFAULT_FETCH_MAX_WAIT_MS)) {
            return search.contains(ranges, timeout, cancelled, wanted);
        }
    }

    /** The same with the consumer of this instance. After a failure, the next search gets a new consumer. */
    public boolean contains(
            Map<TopicPartition, Range> ranges,
            Duration timeout,
            BooleanSupplier cancelled,
            Predicate<ConsumerRecord<byte[], byte[]>> wanted) {
        if (kept == null) {
            kept = createConsumer();
            ConsumerInternals.watchCluster(kept, client.homeCluster());
        }
        try {
            boolean found = read(kept, ranges, timeout, cancelled, wanted);
            // The records of another cluster prove nothing.
            client.homeCluster().requireNoDeparture();
            return found;
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    private KafkaConsumer<byte[], byte[]> createConsumer() {
        return ClientFactory.consumer(client.connection().edited(properties -> {
            properties.remove(ConsumerConfig.CLIENT_ID_CONFIG);
            properties.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
            properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
            properties.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
            properties.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES);
            properties.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, fetchWaitMillis);
            // A poll decompresses this many records, whatever their size.
            properties.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 10);
        }));
    }

    private static boolean read(
            KafkaConsumer<byte[], byte[]> consumer,
            Map<TopicPartition, Range> ranges,
            Duration timeout,
            BooleanSupplier cancelled,
            Predicate<ConsumerRecord<byte[], byte[]>> wanted) {
        consumer.assign(ranges.keySet());
        consumer.resume(ranges.keySet());
        ranges.forEach((partition, range) -> consumer.seek(partition, range.from));
        Map<TopicPartition, Long> ends = new HashMap<>();
        ranges.forEach((partition, range) -> ends.put(partition, range.to));
        long start = System.nanoTime();
        while (hasUnread(consumer, ends)) {
            if (cancelled.getAsBoolean()) {
                throw new CancellationException("the search in " + ends.keySet() + " was cancelled");
            }
            if (System.nanoTime() - start > timeout.toNanos()) {
                var unread = ends.entrySet().iterator().next();
                throw new TimeoutException("could not read " + unread.getKey() + " up to offset " + unread.getValue()
                        + " within " + timeout.toMillis()
                        + " ms. If the brokers are slow, see \"Slow brokers\" in reference/settings.md");
            }
            for (ConsumerRecord<byte[], byte[]> record : Polls.records(consumer.poll(POLL))) {
                long end = ends.getOrDefault(new TopicPartition(record.topic(), record.partition()), 0L);
                if (record.offset() < end && wanted.test(record)) {
                    return true;
                }
            }
        }
        return false;
    }

    @Override
    public void close() {
        KafkaConsumer<?, ?> consumer = kept;
        kept = null;
        if (consumer != null) {
            consumer.close(CloseOptions.timeout(Duration.ZERO));
        }
    }

    /** Pauses and removes each partition that has reached its end. */
    private static boolean hasUnread(KafkaConsumer<?, ?> consumer, Map<TopicPartition, Long> ends) {
        List<TopicPartition> finished = ends.entrySet().stream()
                .filter(end -> hasReached(consumer, end.getKey(), end.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        consumer.pause(finished);
        finished.forEach(ends::remove);
        return !ends.isEmpty();
    }

    private static boolean hasReached(KafkaConsumer<?, ?> consumer, TopicPartition partition, long offset) {
        try {
            return consumer.position(partition, POLL) >= offset;
        } catch (TimeoutException _) {
            // Retention has deleted the first offset, and the consumer is still asking for the new one.
            return false;
        }
    }
}
