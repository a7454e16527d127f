package io.github.kafkatxn.internal.topic;

import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.admin.OpenTransaction;
import io.github.kafkatxn.internal.failure.WarningLimiter;
import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The ends of a member's partitions, and the transactions of other producers that hide them. Thread-safe. */
public final class PartitionEnds {
    /** Half of Kafka's default transaction timeout, so that the transaction of a crashed producer gets a warning. */
    private static final Duration WARN_AFTER = Duration.ofSeconds(30);

    private static final int PARTITIONS_IN_WARNING = 10;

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
    private final WarningLimiter warnings = new WarningLimiter();
    private final Consumer<String> log;

    /** The log receives at most one warning in a minute, on any thread. */
    public PartitionEnds(ClusterAdmin admin, Consumer<String> log) {
        this.log = log;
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
     * has a lag, asks its leader for open transactions. Does not wait for the response. Warns about transactions that
     * stay open.
     */
    public void idleAt(Map<TopicPartition, Long> positions, long now) {
        Map<TopicPartition, Stall> unexplained = new HashMap<>();
        Map<TopicPartition, Long> overdue = new HashMap<>();
        positions.forEach((partition, position) -> {
            Stall stall = stalls.get(partition);
            if (lag(partition, position) <= 0) {
                stalls.remove(partition);
            } else if (stall == null || stall.position != position) {
                stalls.put(partition, new Stall(position, now));
            } else if (transactionAt(partition, position).isEmpty()) {
                unexplained.put(partition, stall);
            } else if (now - stall.since >= WARN_AFTER.toNanos()) {
                overdue.put(partition, position);
            }
        });
        findTransactions(unexplained);
        if (!overdue.isEmpty() && warnings.allows(ForeignTransaction.class, now)) {
            warnIfStillOpen(overdue);
        }
    }

    /** A member can keep its position after the end of the transaction, for example during a pause. */
    @SuppressWarnings("FutureReturnValueIgnored") // After a failure, a later round asks again.
    private void warnIfStillOpen(Map<TopicPartition, Long> positions) {
        admin.transactions()
                .beginningAt(positions, Deadline.in(ResetOffsets.CALL_TIMEOUT))
                .settled()
                .future()
                .thenAccept(answers -> {
                    List<String> blocked = new ArrayList<>();
                    answers.values()
                            .forEach((partition, found) -> found.ifPresentOrElse(
                                    open -> blocked.add(describe(partition, open)),
                                    () -> transactions.remove(partition)));
                    if (!blocked.isEmpty()) {
                        log.accept(warning(blocked));
                    }
                });
    }

    private static String describe(TopicPartition partition, OpenTransaction open) {
        String id = open.transactionalId();
        return partition + " at offset " + open.offset()
                + (id == null ? " (producer id " + open.producerId() : " (transactional id " + id) + ")";
    }

    private static String warning(List<String> blocked) {
        int omitted = blocked.size() - PARTITIONS_IN_WARNING;
        return "an open transaction of another producer has blocked "
                + blocked.stream().sorted().limit(PARTITIONS_IN_WARNING).collect(Collectors.joining(", "))
                + (omitted > 0 ? " and " + omitted + " more" : "")
                + " for more than " + WARN_AFTER.toSeconds() + " s. Later records wait until the transaction ends"
                + " or times out. Check that producer. To abort its transaction, run kafka-transactions.sh"
                + " forceTerminateTransaction --transactionalId ID. Without a transactional id, run"
                + " kafka-transactions.sh find-hanging";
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
