package io.github.kafkatxn.loop;

import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/**
 * Hears what becomes of the partitions and the work of a loop in a consumer group. An application needs that to keep
 * state in memory, such as a counter for each partition.
 *
 * <p>After the application's code has run, the listener hears exactly one of {@link #onCommitted}, {@link #onAborted}
 * and {@link #onUnknown}. It hears that before any other event, and before the code runs in another transaction. After
 * a commit in doubt, a later call of {@code transact} reports the outcome.
 *
 * <p>The thread that calls {@code transact} or {@code close} calls these methods, and never during the application's
 * code. Their time counts towards {@code max.poll.interval.ms}; the loop polls between slow calls of
 * {@link #onAssigned}. If one throws, the listener hears nothing more, and the loop returns {@code STOP} before it runs
 * the code again. The state may then be wrong, so the loop stops even if the cause is an outage.
 */
public interface LoopListener {
    /**
     * The loop is about to read a partition. No transaction of an earlier owner can still commit, so load its state
     * now.
     *
     * <p>If the previous owner has died in a transaction and does not restart, a load that reads its outputs waits
     * until the brokers abort that transaction. All partitions of the new owner wait too, and so does its stop.
     *
     * <p>With the classic protocol and its default assignor, each instance loads all its partitions again after each
     * rebalance. With {@code CooperativeStickyAssignor} as its {@code partition.assignment.strategy}, or with
     * {@code group.protocol=consumer}, it loads only its new partitions. Each load must finish within
     * {@code max.poll.interval.ms}. All of them together may take longer, because the loop polls between them. If the
     * load of a partition is too slow three times in a row, the loop stops.
     *
     * @param partition the partition
     * @param offset where the loop begins. It can be above the last offset of {@link #onCommitted}, if only transaction
     *     markers or deleted records lie between them
     */
    default void onAssigned(TopicPartition partition, long offset) {}

    /**
     * The loop no longer reads a partition, so drop its state. The group has taken it, its topic was recreated, or the
     * loop has closed or replaced its consumer. Another member may read it already.
     *
     * @param partition a partition of {@link #onAssigned}
     */
    default void onRevoked(TopicPartition partition) {}

    /**
     * The work since the last outcome is committed.
     *
     * @param offsets for each partition of the transaction, the offset of the next record; unmodifiable
     */
    default void onCommitted(Map<TopicPartition, Long> offsets) {}

    /** The work since the last outcome is not committed, and its records come again. Undo its changes. */
    default void onAborted() {}

    /**
     * The loop cannot find out the outcome, because it has lost all partitions of the transaction. {@link #onRevoked}
     * follows for each of them.
     */
    default void onUnknown() {}
}
