package io.github.kafkatxn.cluster.internal.net;

import io.github.kafkatxn.cluster.internal.log.PartitionLog;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Hands over the log of a partition from the old leader to the new one. Therefore only one node uses a log at a time,
 * and the log needs no lock. Thread-safe.
 */
public final class LogHandover {
    private final Map<TopicIdPartition, PartitionLog> available = new HashMap<>();
    private final Map<TopicIdPartition, Deque<Consumer<PartitionLog>>> waiting = new HashMap<>();
    private final Set<TopicIdPartition> created = new HashSet<>();

    /** Returns a log that the old leader no longer uses. If a new leader is waiting for the log, it gets it at once. */
    void put(TopicIdPartition id, PartitionLog log) {
        Consumer<PartitionLog> next;
        synchronized (this) {
            Deque<Consumer<PartitionLog>> queue = waiting.get(id);
            next = queue == null ? null : queue.poll();
            if (next == null && created.contains(id)) {
                available.put(id, log);
            }
        }
        if (next != null) {
            next.accept(log);
        }
    }

    /**
     * Takes the log of a partition, which is empty if the partition is new.
     *
     * @param onLog called at once if the log is available, else later on the thread of the old leader
     */
    void take(TopicIdPartition id, Consumer<PartitionLog> onLog) {
        PartitionLog log = createOrTake(id, onLog);
        if (log != null) {
            onLog.accept(log);
        }
    }

    /** Stops waiting for a log. */
    synchronized void cancel(TopicIdPartition id, Consumer<PartitionLog> onLog) {
        Deque<Consumer<PartitionLog>> queue = waiting.get(id);
        if (queue != null) {
            queue.remove(onLog);
        }
    }

    /**
     * Adds the log of a partition that no node has led yet.
     *
     * @param id the partition
     * @param log its log
     */
    public synchronized void restore(TopicIdPartition id, PartitionLog log) {
        created.add(id);
        available.put(id, log);
    }

    /**
     * Returns the log of a partition after the stop of all nodes.
     *
     * @param id the partition
     * @return its log, which is empty if no node has led the partition
     * @throws IllegalStateException if a node still uses the log
     */
    public synchronized PartitionLog read(TopicIdPartition id) {
        PartitionLog log = created.contains(id) ? available.get(id) : new PartitionLog();
        if (log == null) {
            throw new IllegalStateException("a node still uses the log of " + id);
        }
        return log;
    }

    /** Deletes the log, because the topic was deleted. */
    synchronized void drop(TopicIdPartition id) {
        created.remove(id);
        available.remove(id);
        waiting.remove(id);
    }

    private synchronized @Nullable PartitionLog createOrTake(TopicIdPartition id, Consumer<PartitionLog> onLog) {
        if (created.add(id)) {
            return new PartitionLog();
        }
        PartitionLog log = available.remove(id);
        if (log == null) {
            waiting.computeIfAbsent(id, _ -> new ArrayDeque<>()).add(onLog);
        }
        return log;
    }
}
