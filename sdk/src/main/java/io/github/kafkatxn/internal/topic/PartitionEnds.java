package io.github.kafkatxn.internal.topic;

import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.wire.Deadline;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The ends of a member's partitions, and the transactions of other producers that hide them. Thread-safe. */
public final class PartitionEnds {
    /**
     * A transaction that has kept the member from reading a partition.
     *
     * @param offset its first offset in the partition
     * @param since when the member first found no record at this offset
     * @param transactionalId null if no broker has named it
     */
    public record ForeignTransaction(
            long offset, long since, @Nullable String transactionalId) {}

    private record Stall(long position, long since) {}

    private final Map<TopicPartition, Long> ends = new ConcurrentHashMap<>();
    private final Map<TopicPartition, Stall> stalls = new ConcurrentHashMap<>();
    private final Map<TopicPartition, ForeignTransaction> transactions = new ConcurrentHashMap<>();
    private final ClusterAdmin admin;

    public PartitionEnds(ClusterAdmin admin) {
        this.admin = admin;
    }

    /** {@return the lag of this position; -1 if it is not known} */
    public long lag(TopicPartition partition, long position) {
        Long end = ends.get(partition);
        return end == null || position < 0 ? -1 : Math.max(0, end - position);
    }

    /** {@return the open transaction that keeps the member at this position} */
    public Optional<ForeignTransaction> transactionAt(TopicPartition partition, long position) {
        return Optional.ofNullable(transactions.get(partition)).filter(open -> open.offset == position);
    }

    public void put(TopicPartition partition, long end) {
        ends.put(partition, end);
    }

    public void retainAll(Set<TopicPartition> partitions) {
        Stream.of(ends, stalls, transactions).forEach(map -> map.keySet().retainAll(partitions));
    }

    /**
     * The member has no record of these partitions in memory. If one had the same position at the last call although it
     * has a lag, asks its leader for open transactions. Does not wait for the response.
     */
    public void idleAt(Map<TopicPartition, Long> positions, long now) {
        Map<TopicPartition, Stall> unexplained = new HashMap<>();
        positions.forEach((partition, position) -> {
            Stall stall = stalls.get(partition);
            if (lag(partition, position) <= 0) {
                stalls.remove(partition);
            } else if (stall == null || stall.position != position) {
                stalls.put(partition, new Stall(position, now));
            } else if (transactionAt(partition, position).isEmpty()) {
                unexplained.put(partition, stall);
            }
        });
        findTransactions(unexplained);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // After a failure, the next round asks again.
    private void findTransactions(Map<TopicPartition, Stall> stalled) {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        stalled.forEach((partition, stall) -> offsets.put(partition, stall.position));
        admin.transactions()
                .beginningAt(offsets, Deadline.in(ResetOffsets.CALL_TIMEOUT))
                .futures()
                .forEach((partition, answer) -> answer.thenAccept(found -> found.ifPresent(open -> transactions.put(
                        partition,
                        new ForeignTransaction(
                                open.offset(),
                                Objects.requireNonNull(stalled.get(partition)).since,
                                open.transactionalId())))));
    }
}
