package io.github.kafkatxn.internal.client;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Asks a consumer for the stable offsets of its group. If the coordinator does not know a topic, a consumer with
 * {@code group.protocol=consumer} tries again until shortly before its timeout, and then returns null as for a
 * partition without an offset. A reset of that partition would repeat committed records.
 */
public final class CommittedOffsets {
    private CommittedOffsets() {}

    /**
     * {@return the offsets, with null for a partition without one}
     *
     * @throws TimeoutException also if an answer lacks an offset, and has needed more than half of the timeout
     */
    public static Map<TopicPartition, OffsetAndMetadata> fetch(
            Consumer<?, ?> consumer, Set<TopicPartition> partitions, Duration timeout) {
        long start = System.nanoTime();
        Map<TopicPartition, OffsetAndMetadata> offsets = consumer.committed(partitions, timeout);
        if (System.nanoTime() - start > timeout.toNanos() / 2
                && partitions.stream().anyMatch(each -> offsets.get(each) == null)) {
            throw new TimeoutException(
                    "the group coordinator has not returned all offsets of " + partitions + " in time");
        }
        return offsets;
    }
}
