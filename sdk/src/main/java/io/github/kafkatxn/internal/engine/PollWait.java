package io.github.kafkatxn.internal.engine;

import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;

/**
 * Waits for records outside of the consumer, if that would spin. With {@code group.protocol=consumer}, a poll wakes
 * itself for as long as it has fetched records of a paused partition. Not thread-safe.
 */
public final class PollWait {
    /** A backlog pauses its partitions for moments, and must not wait for the end of a rest. */
    private static final long LASTING_PAUSE = Duration.ofMillis(500).toNanos();

    private static final long LONGEST_REST_MILLIS = 10;

    /** Waits on the thread that polls. */
    public interface Rest<E extends Exception> {
        void take(Duration duration) throws E;
    }

    private final LongSupplier nanos;
    private final boolean spins;

    /** The partitions that have been paused since {@link #since}. */
    private final Set<TopicPartition> lasting = new HashSet<>();

    private long since;
    private long restMillis;

    public PollWait(Map<String, Object> consumerProperties, LongSupplier nanos) {
        this.nanos = nanos;
        this.spins = String.valueOf(consumerProperties.get(ConsumerConfig.GROUP_PROTOCOL_CONFIG))
                .trim()
                .equalsIgnoreCase("consumer");
    }

    /** These partitions are paused during the next poll. */
    public void paused(Set<TopicPartition> partitions) {
        lasting.retainAll(partitions);
        if (spins && lasting.isEmpty()) {
            lasting.addAll(partitions);
            since = nanos.getAsLong();
        }
    }

    /** Can return without records before the timeout. The rest grows with each such poll in a row. */
    public <K, V, E extends Exception> ConsumerRecords<K, V> poll(
            Consumer<K, V> consumer, Duration timeout, Rest<E> rest) throws E {
        if (lasting.isEmpty() || nanos.getAsLong() - since < LASTING_PAUSE) {
            return consumer.poll(timeout);
        }
        rest.take(Duration.ofMillis(Math.min(restMillis, timeout.toMillis())));
        ConsumerRecords<K, V> polled = consumer.poll(Duration.ZERO);
        restMillis = polled.isEmpty() ? Math.min(restMillis + 1, LONGEST_REST_MILLIS) : 0;
        return polled;
    }
}
