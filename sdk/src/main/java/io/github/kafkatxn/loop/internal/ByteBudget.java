package io.github.kafkatxn.loop.internal;

import io.github.kafkatxn.internal.group.RecordMemory;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * Limits the memory that partitions keep while the consumer reads others. Without it, an outage would leave a poll and
 * a fetch of each partition in memory.
 *
 * <p>The latest failures come first, because most failures pass soon. Over the budget, a partition keeps only its first
 * record. If those are too large as well, it keeps none while it backs off.
 */
public final class ByteBudget {
    private final LongSupplier heap;
    private final int fetchBytes;

    /**
     * Creates the budget of one loop.
     *
     * @param heap its part of the heap
     * @param fetchBytes {@code fetch.max.bytes}. The fetch of one partition keeps the whole response in memory
     */
    public ByteBudget(LongSupplier heap, int fetchBytes) {
        this.heap = heap;
        this.fetchBytes = Math.max(1, fetchBytes);
    }

    /** Frees the polls of the open transaction that exceed the budget. After an abort, they are fetched again. */
    void limitTaken(Collection<? extends PartitionPosition<?, ?>> inTransaction) {
        long room = RecordMemory.budget(heap.getAsLong());
        for (PartitionPosition<?, ?> position : inTransaction) {
            room -= position.bytes();
            if (room < 0) {
                position.dropTaken();
            }
        }
    }

    /**
     * Drops the waiting records that exceed the budget.
     *
     * @param failed the partitions with suspected records and without a transaction, the latest failure first
     * @return whether these partitions may fetch more. Otherwise records that are due must first have their attempt
     */
    boolean limitWaiting(List<? extends PartitionPosition<?, ?>> failed, long now) {
        long forPolls = RecordMemory.budget(heap.getAsLong());
        long forFirstRecords = forPolls / 2;
        for (PartitionPosition<?, ?> position : failed) {
            if (position.bytes() <= forPolls) {
                forPolls -= position.bytes();
                continue;
            }
            position.keepFirstRecord();
            if (position.bytes() > forFirstRecords && position.mayLoseFirstRecord(now)) {
                position.readAgain();
            }
            forFirstRecords -= position.bytes();
        }
        return forFirstRecords >= 0;
    }

    /** {@return those of the same partitions whose fetches the consumer must free} */
    Set<TopicPartition> excessFetches(List<? extends PartitionPosition<?, ?>> failed, long now) {
        return failed.isEmpty()
                ? Set.of()
                : failed.stream()
                        .filter(position -> position.waiting() > 0 || position.backsOff(now))
                        .skip(Math.max(1, heap.getAsLong() / 16 / fetchBytes))
                        .map(position -> position.partition)
                        .collect(Collectors.toSet());
    }
}
