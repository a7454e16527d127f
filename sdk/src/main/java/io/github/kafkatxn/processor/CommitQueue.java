package io.github.kafkatxn.processor;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Contains the uncommitted records of a lane, and decides which of its two producers commits them next.
 *
 * <p>The producers take turns. One of them sends the records of a transaction while the other one commits the previous
 * transaction. The other producer may send only when the brokers have acknowledged all records of the first one: if
 * both sent at the same time, records with the same key could change their order. A transaction is committed only after
 * the previous one. If a transaction is not committed, the next one is aborted too, and the records of both are sent
 * again in order.
 *
 * <p>Thread-safe.
 */
final class CommitQueue {
    private static final int RECORDS_AT_ONCE = 1_000;

    /** Maximum number of records in the first transaction after a failure without a clear cause. */
    private static final int SMALL_TRANSACTION = 10;

    /** After such a failure, this many fast transactions send their outputs one by one. */
    private static final int SMALL_COMMITS = 4;

    /** How often a producer checks for more records while its transaction is open. */
    private static final long CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /**
     * If only transaction markers follow the last record for this time, the position after them is committed without a
     * record.
     */
    private static final long MARKER_COMMIT_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The minimum commit interval during a backlog. With fewer commits, the lane catches up sooner. */
    private static final long BACKLOG_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private static final int MAX_RECORDS = 50_000;
    private static final int USUAL_RECORD_BYTES = 1_000;
    private static final long MAX_BYTES = 64L << 20;

    /** Each partition may have outputs of this size that are not committed. */
    private static final long MIN_OUTPUT_BYTES = 64L << 10;

    private final long intervalNanos;

    private final long heap = Runtime.getRuntime().maxMemory();
    private final IntSupplier lanes;

    /**
     * Limits the uncommitted records. A transaction takes at most half of them, so that the lane can fetch meanwhile.
     */
    private final int maxRecords;

    private final List<PartitionQueue> partitions = new ArrayList<>();
    private int firstPartition;

    /** Number of the producer that may send records now. */
    private int turn;

    private boolean filling;

    /** The previous transaction accepts no more records, but is neither committed nor aborted yet. */
    private boolean previousPending;

    /** The previous transaction was not committed, so the open one must be aborted. */
    private boolean mustAbort;

    /** Maximum number of records in a transaction. Smaller after a failure without a clear cause. */
    private int maxTransaction;

    private int smallCommitsLeft;

    /** Commit as soon as possible, without the interval. */
    private boolean urgent;

    private boolean closed;

    /** No transaction begins before this time, because the last one has failed. */
    private long notBefore = System.nanoTime();

    private long lastHandOver = System.nanoTime() - TimeUnit.DAYS.toNanos(1);

    /** A producer waits for the first record of its transaction. */
    private volatile boolean waitingForWork;

    /** @param lanes returns how many lanes share the heap now */
    CommitQueue(Duration commitInterval, IntSupplier lanes) {
        this.intervalNanos = commitInterval.toNanos();
        this.lanes = lanes;
        this.maxRecords = (int) Math.max(4 * RECORDS_AT_ONCE, Math.min(MAX_RECORDS, maxBytes() / USUAL_RECORD_BYTES));
        this.maxTransaction = maxRecords / 2;
    }

    /** {@return how many bytes the input records may use} The outputs may use as many. */
    private long maxBytes() {
        return Math.min(MAX_BYTES, heap / lanes.getAsInt() / 10);
    }

    synchronized void add(PartitionQueue queue) {
        partitions.add(queue);
    }

    /** The lane begins to read a partition here. The offset is committed soon, even without a record. */
    synchronized void start(PartitionQueue queue, long offset) {
        queue.start(new OffsetAndMetadata(offset));
        notifyAll();
    }

    synchronized void append(PartitionQueue queue, List<BufferedRecord> records, @Nullable OffsetAndMetadata position) {
        queue.append(records, position);
    }

    /**
     * Finds the partitions from which the lane must not fetch more records now.
     *
     * <p>If the lane has enough records, it pauses all partitions. If it paused only some of them, the consumer would
     * wait up to {@code fetch.max.wait.ms} for records of the others. During this time it could not fetch from the
     * paused partitions, even if the lane resumed them.
     *
     * <p>A partition with slow or failing transforms has its own limit, so that the other partitions continue. One
     * fetch can exceed this limit. If such partitions need a quarter of the lane's heap, the lane therefore pauses all
     * partitions of their topics. It pauses the other topics too if all records need two fifths.
     *
     * @param timeout how long to wait while all partitions are full
     */
    synchronized Set<PartitionQueue> fullPartitions(Duration timeout) throws InterruptedException {
        long end = System.nanoTime() + timeout.toNanos();
        Set<PartitionQueue> full = fullPartitions();
        while (end - System.nanoTime() > 0 && !full.isEmpty() && full.size() == partitions.size()) {
            TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
            full = fullPartitions();
        }
        return full;
    }

    private Set<PartitionQueue> fullPartitions() {
        int share = Math.max(1, partitions.size());
        long now = System.nanoTime();
        long records = 0;
        long bytes = 0;
        long slowBytes = 0;
        long maxBytes = maxBytes();
        Set<PartitionQueue> full = new HashSet<>();
        Set<String> slowTopics = new HashSet<>();
        for (PartitionQueue queue : partitions) {
            if (!queue.isSlow(now)) {
                records += queue.size();
                bytes += queue.bytes();
                continue;
            }
            slowBytes += queue.bytes();
            slowTopics.add(queue.partition.topic());
            if (queue.size() > maxRecords / share || queue.bytes() > maxBytes / share) {
                full.add(queue);
            }
        }
        long heapOfLane = heap / lanes.getAsInt();
        if (slowBytes > heapOfLane / 4) {
            partitions.stream()
                    .filter(queue -> slowTopics.contains(queue.partition.topic()))
                    .forEach(full::add);
        }
        boolean enough = records > maxRecords || bytes > maxBytes || bytes + slowBytes > heapOfLane * 2 / 5;
        return enough ? Set.copyOf(partitions) : full;
    }

    /** {@return the number of records that are not committed} */
    synchronized long size() {
        return partitions.stream().mapToLong(PartitionQueue::size).sum();
    }

    /**
     * {@return how many offsets before the ends of the partitions are not committed}
     *
     * @param ends the ends, as far as they are known
     */
    long lag(Map<TopicPartition, Long> ends) {
        return positions().entrySet().stream()
                .mapToLong(position -> Math.max(0, ends.getOrDefault(position.getKey(), 0L) - position.getValue()))
                .sum();
    }

    /** {@return the offset of the first record that is not committed, for each partition whose position is known} */
    synchronized Map<TopicPartition, Long> positions() {
        Map<TopicPartition, Long> positions = new HashMap<>();
        partitions.forEach(queue -> positions.put(queue.partition, queue.offset()));
        positions.values().removeIf(offset -> offset < 0);
        return positions;
    }

    synchronized List<PartitionQueue> partitions() {
        return List.copyOf(partitions);
    }

    /**
     * Returns whether a partition must not add outputs before others are committed. A partition may always have its
     * share of the memory, and more while half of the memory is free.
     */
    boolean hasTooManyOutputs(PartitionQueue queue) {
        long bytes = queue.outputBytes.get();
        if (bytes < MIN_OUTPUT_BYTES) {
            return false;
        }
        synchronized (this) {
            return bytes > maxBytes() / Math.max(1, partitions.size()) && hasManyOutputs();
        }
    }

    /** {@return whether half of the memory for outputs is in use} */
    synchronized boolean hasManyOutputs() {
        return partitions.stream().mapToLong(queue -> queue.outputBytes.get()).sum() > maxBytes() / 2;
    }

    /**
     * Removes partitions that this lane no longer owns, with their uncommitted records. {@link ShareInput} also removes
     * committed records with it.
     */
    synchronized void remove(Collection<PartitionQueue> queues) {
        queues.forEach(queue -> queue.lost = true);
        Set<PartitionQueue> all = new HashSet<>(queues);
        partitions.removeIf(all::contains);
        urgent = false;
        notifyAll();
    }

    /**
     * {@return whether one of these partitions has something to commit} If so, the next commit does not wait for the
     * commit interval.
     */
    synchronized boolean requestCommit(Collection<PartitionQueue> queues) {
        boolean some = !closed && queues.stream().anyMatch(PartitionQueue::mustCommit);
        urgent = some;
        if (some) {
            notifyAll();
        }
        return some;
    }

    /** {@return whether a partition has something to commit} Records that wait for their transform do not count. */
    synchronized boolean mustCommit() {
        return partitions.stream().anyMatch(PartitionQueue::mustCommit);
    }

    /** Waits until records are committed or removed, at most for this time. May return early. */
    synchronized void awaitChange(Duration timeout) throws InterruptedException {
        TimeUnit.NANOSECONDS.timedWait(this, timeout.toNanos());
    }

    /** A worker calls this when a record is transformed. */
    void transformed(BufferedRecord record) {
        record.transformed = true;
        if (waitingForWork) {
            synchronized (this) {
                waitingForWork = false;
                notifyAll();
            }
        }
    }

    /**
     * Waits until it is the turn of this producer and there is something to commit.
     *
     * @param producer its number
     * @return false if the lane has ended
     */
    synchronized boolean awaitTurn(int producer) throws InterruptedException {
        while (!closed) {
            if (turn == producer && !filling && System.nanoTime() - notBefore >= 0) {
                waitingForWork = true;
                if (hasWork()) {
                    waitingForWork = false;
                    filling = true;
                    return true;
                }
            }
            TimeUnit.NANOSECONDS.timedWait(this, MARKER_COMMIT_DELAY_NANOS);
        }
        return false;
    }

    private boolean hasWork() {
        Map<PartitionQueue, OffsetAndMetadata> positions = new HashMap<>();
        long before = System.nanoTime() - MARKER_COMMIT_DELAY_NANOS;
        for (PartitionQueue queue : partitions) {
            if (queue.isReady()) {
                return true;
            }
            queue.addOffsetWithoutRecord(positions, before);
        }
        return !positions.isEmpty();
    }

    /**
     * Takes the next records for a transaction. Waits until there are some, or the transaction has to end.
     *
     * @param batch the input of the transaction; the new records are added
     * @return the new records; none if the transaction has to end
     */
    synchronized List<BufferedRecord> take(TransactionContents batch) throws InterruptedException {
        List<BufferedRecord> taken = new ArrayList<>();
        while (!batch.complete && !closed && !mustAbort) {
            boolean ends = urgent
                    || databaseWaitsForStartOffset()
                    || batch.isOld
                    || batch.records.size() >= maxTransaction
                    || hasManyOutputs();
            long left = previousPending
                    ? CHECK_INTERVAL_NANOS
                    : ends ? 0 : intervalNanos(batch) - (System.nanoTime() - lastHandOver);
            takeReady(batch, taken);
            // A small transaction gets its records one by one, so more records may be ready.
            boolean takesMore = usesSmallTransactions() && !taken.isEmpty() && !ends;
            batch.complete = left <= 0 && !takesMore;
            if (!taken.isEmpty()) {
                break;
            }
            if (left > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, Math.min(left, CHECK_INTERVAL_NANOS));
            }
        }
        return taken;
    }

    /** The processor applies no record to a database until the group has a committed offset for the partition. */
    private boolean databaseWaitsForStartOffset() {
        for (PartitionQueue queue : partitions) {
            if (queue.hasUncommittedStart() && queue.route.databaseTransform() != null) {
                return true;
            }
        }
        return false;
    }

    private long intervalNanos(TransactionContents batch) {
        boolean backlog = batch.records.size() >= RECORDS_AT_ONCE && size() > batch.records.size();
        return backlog ? Math.max(intervalNanos, BACKLOG_INTERVAL_NANOS) : intervalNanos;
    }

    private void takeReady(TransactionContents batch, List<BufferedRecord> taken) {
        int count = partitions.size();
        int atOnce = batch.isOld ? 0 : usesSmallTransactions() ? 1 : RECORDS_AT_ONCE;
        int limit = Math.min(atOnce, maxTransaction - batch.records.size());
        for (int i = 0; i < count && taken.size() < limit; i++) {
            PartitionQueue queue = partitions.get((firstPartition + i) % count);
            int before = taken.size();
            queue.takeReady(taken, limit - before);
            if (taken.size() > before) {
                batch.last.put(queue, taken.get(taken.size() - 1));
            }
        }
        firstPartition = count == 0 ? 0 : (firstPartition + 1) % count;
        batch.records.addAll(taken);
    }

    /** Takes all transformed records that are not sent yet. The caller must abort its transaction. */
    synchronized List<BufferedRecord> takeUnsent() {
        List<BufferedRecord> taken = new ArrayList<>();
        partitions.forEach(queue -> queue.takeReady(taken, Integer.MAX_VALUE));
        return taken;
    }

    /**
     * Lets the other producer send the next transaction. The brokers have acknowledged all records of this one.
     *
     * @param batch the input of the transaction; receives the offsets to commit
     * @return false if the transaction has to be aborted
     */
    synchronized boolean handOver(TransactionContents batch) {
        if (closed || mustAbort) {
            return false;
        }
        batch.last.forEach((queue, record) -> batch.offsets.put(queue, queue.offsetAfter(record)));
        partitions.forEach(queue -> queue.addOffsetWithoutRecord(batch.offsets, System.nanoTime()));
        if (!batch.records.isEmpty()) {
            // A commit of positions alone must not delay the next record.
            lastHandOver = System.nanoTime();
        }
        previousPending = true;
        passTurn();
        return true;
    }

    /** Removes the records of a committed transaction. */
    synchronized void committed(TransactionContents batch) {
        batch.offsets.forEach((queue, offset) -> queue.committed(batch.last.get(queue), offset));
        batch.records.forEach(record -> record.countOutputs(0));
        if (!batch.flushedSlowly) {
            // A larger step could exceed what the brokers accept in time, for example with a quota.
            maxTransaction = Math.min(maxRecords / 2, Math.max(maxTransaction, 2 * batch.records.size()));
            smallCommitsLeft = Math.max(0, smallCommitsLeft - 1);
        }
        previousPending = false;
        notifyAll();
    }

    /**
     * Makes the next transactions small. The producers then send the outputs of these transactions one by one. Used
     * after a failure without a clear cause. A small transaction shows which record is invalid, and slow brokers need
     * less time for it. The producer checks the age of such a transaction after each record, because sending the
     * outputs of a few records can take longer than the transaction timeout.
     */
    synchronized void useSmallTransactions() {
        maxTransaction = SMALL_TRANSACTION;
        smallCommitsLeft = SMALL_COMMITS;
    }

    synchronized boolean usesSmallTransactions() {
        return smallCommitsLeft > 0;
    }

    /**
     * Puts the records of an aborted transaction back, so that they are sent again.
     *
     * @param handedOver whether {@link #handOver} has returned true. The other producer may then have an open
     *     transaction, which is aborted too
     * @param pause how long to wait before the next attempt
     */
    synchronized void notCommitted(boolean handedOver, Duration pause) throws InterruptedException {
        long end = System.nanoTime() + pause.toNanos();
        // The other producer may have set a later time, because its transaction failed first.
        notBefore = end - notBefore > 0 ? end : notBefore;
        if (handedOver) {
            previousPending = false;
            mustAbort = filling;
        } else {
            awaitPrevious();
            mustAbort = false;
            passTurn();
        }
        if (!mustAbort) {
            partitions.forEach(PartitionQueue::sendAgain);
        }
        notifyAll();
    }

    private synchronized void awaitPrevious() throws InterruptedException {
        while (previousPending && !closed) {
            wait();
        }
    }

    private void passTurn() {
        turn = 1 - turn;
        filling = false;
        notifyAll();
    }

    /**
     * Like {@link #close}, but first lets the other producer finish the previous transaction.
     *
     * @param handedOver whether {@link #handOver} has returned true for the failed transaction
     * @return false if the queue was already closed
     */
    synchronized boolean closeAfterFailure(boolean handedOver) throws InterruptedException {
        boolean wasOpen = !closed;
        if (!handedOver) {
            awaitPrevious();
        }
        close();
        return wasOpen;
    }

    synchronized boolean isClosed() {
        return closed;
    }

    /** Ends the loops of both producers. Records that are not committed yet stay uncommitted. */
    synchronized void close() {
        closed = true;
        notifyAll();
    }
}
