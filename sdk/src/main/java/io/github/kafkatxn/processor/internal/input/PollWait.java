package io.github.kafkatxn.processor.internal.input;

import io.github.kafkatxn.processor.internal.shell.LaneContext;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;

/**
 * Waits for records outside of the consumer, if that would spin. With {@code group.protocol=consumer}, a poll wakes
 * itself for as long as it has fetched records of a paused partition. Only the thread of the lane uses this class.
 */
final class PollWait {
    /** A backlog pauses its partitions for moments, and must not wait for the end of a rest. */
    private static final long LASTING_PAUSE = Duration.ofMillis(500).toNanos();

    private static final long LONGEST_REST_MILLIS = 10;

    private final LaneContext lane;
    private final boolean spins;

    /** The partitions that have been paused since {@link #since}. */
    private final Set<TopicPartition> lasting = new HashSet<>();

    private long since;
    private long restMillis;

    PollWait(LaneContext lane) {
        this.lane = lane;
        this.spins = String.valueOf(lane.settings.consumerProperties.get(ConsumerConfig.GROUP_PROTOCOL_CONFIG))
                .trim()
                .equalsIgnoreCase("consumer");
    }

    /** These partitions are paused during the next poll. */
    void paused(Set<TopicPartition> partitions) {
        lasting.retainAll(partitions);
        if (spins && lasting.isEmpty()) {
            lasting.addAll(partitions);
            since = lane.now();
        }
    }

    /** Can return without records before the timeout. The rest grows with each such poll in a row. */
    ConsumerRecords<byte[], byte[]> poll(Consumer<byte[], byte[]> consumer, Duration timeout)
            throws InterruptedException {
        if (lasting.isEmpty() || lane.now() - since < LASTING_PAUSE) {
            return consumer.poll(timeout);
        }
        lane.stop.pause(Duration.ofMillis(Math.min(restMillis, timeout.toMillis())));
        ConsumerRecords<byte[], byte[]> polled = consumer.poll(Duration.ZERO);
        restMillis = polled.isEmpty() ? Math.min(restMillis + 1, LONGEST_REST_MILLIS) : 0;
        return polled;
    }
}
