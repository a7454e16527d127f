package io.github.kafkatxn.internal.topic;

import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.TopicPartition;

/**
 * The partitions that a member cannot start, because an open transaction contains their offsets. Thread-safe.
 *
 * <p>Such a partition must show a wait, because it can last for the 15 minutes of a transaction. But a quiet partition
 * also has no position for a while after each rebalance, and must not fail the health of a rollout. So only the answer
 * of the group coordinator counts.
 */
public final class HeldOffsets {
    /** The cause in the status of such a partition. */
    public static final String CAUSE = "An open transaction contains the group's offset of this partition, so the"
            + " partition cannot start until that transaction ends or times out. To find that transaction, see"
            + " OPEN_TRANSACTION in the guide troubleshooting.md";

    private final Map<TopicPartition, Long> since = new ConcurrentHashMap<>();

    /** The coordinator calls the offsets of exactly these partitions unstable. */
    public void replace(Set<TopicPartition> unstable, long now) {
        retainAll(unstable);
        unstable.forEach(partition -> since.putIfAbsent(partition, now));
    }

    public void retainAll(Set<TopicPartition> partitions) {
        since.keySet().retainAll(partitions);
    }

    /** {@return when the member has first seen that the offset is held; empty if it is not} */
    public OptionalLong since(TopicPartition partition) {
        Long time = since.get(partition);
        return time == null ? OptionalLong.empty() : OptionalLong.of(time);
    }
}
