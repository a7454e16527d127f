package io.github.kafkatxn.processor;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Contains the records of a lane that are not transformed yet, and decides which of them a worker transforms next.
 *
 * <p>Partitions take turns. A record waits while an earlier record with the same key is being transformed or waits for
 * its next attempt. During an outage of another system, all records of the affected partition wait. Other records
 * continue.
 *
 * <p>Thread-safe.
 */
final class TransformQueue {
    private static final int RECORDS_AT_ONCE = 250;

    /** In one turn, a worker adds this many bytes of outputs before it checks the memory. The check needs a lock. */
    private static final int UNCHECKED_BYTES = 64 << 10;

    /** After this time a worker continues with another partition. */
    private static final long TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private static final Comparator<BufferedRecord> BY_OFFSET = Comparator.comparingLong(each -> each.input.offset());

    /** The records of one partition that are not transformed. */
    private static final class Partition {
        final ArrayDeque<BufferedRecord> records = new ArrayDeque<>();

        /** Records that a worker has taken before, or that waited for another one. They are older than the others. */
        final PriorityQueue<BufferedRecord> older = new PriorityQueue<>(BY_OFFSET);

        /** All others wait until these records are transformed. */
        final Set<BufferedRecord> blockedBy = new HashSet<>();

        /**
         * Whether a batch transform waits for the end of an outage. The outage has probably caused the failure of the
         * batch, so its records form batches again afterwards.
         */
        boolean batchOutage;

        @Nullable
        BufferedRecord peek() {
            return older.isEmpty() ? records.peek() : older.peek();
        }

        void removeFirst() {
            if (older.poll() == null) {
                records.remove();
            }
        }
    }

    /** Records with equal keys must not be transformed at the same time. */
    private record OrderKey(PartitionQueue queue, int hash) {}

    private final CommitQueue commits;
    private final TransformOrder order;
    private final boolean parallel;
    private final boolean shareGroup;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition work = lock.newCondition();

    /** One worker waits here until the next retry is due, or until no other worker is free. */
    private final Condition timer = lock.newCondition();

    /** The partition that has waited longest for its turn is the first one. */
    private final Map<PartitionQueue, Partition> partitions = new LinkedHashMap<>();

    /** The first record of each key is being transformed or is the next one; the others wait for it. */
    private final Map<Object, ArrayDeque<BufferedRecord>> keys = new HashMap<>();

    private final RetryQueue retries;

    private boolean timed;

    private volatile boolean paused;

    /** The end of the last pause, or null; in {@link System#nanoTime()}. */
    private volatile @Nullable Long resumedAt;

    private boolean closed;

    TransformQueue(Settings settings, CommitQueue commits) {
        this.commits = commits;
        this.order = settings.order;
        this.retries = new RetryQueue(settings.parallelism);
        this.parallel = settings.parallelism > 1;
        this.shareGroup = settings.shareGroup;
    }

    void add(Collection<BufferedRecord> records) {
        lock.lock();
        try {
            for (BufferedRecord record : records) {
                partition(record).records.add(record);
            }
            signal(records.size());
        } finally {
            lock.unlock();
        }
    }

    private Partition partition(BufferedRecord record) {
        return partitions.computeIfAbsent(record.queue, queue -> new Partition());
    }

    private void signal(int records) {
        int signals = 0;
        while (signals < records && lock.hasWaiters(work)) {
            work.signal();
            signals++;
        }
        if (signals < records) {
            timer.signal();
        }
    }

    /**
     * Waits for records to transform.
     *
     * @return records of one partition, in the order in which to transform them; if they have a batch transform, these
     *     are one batch. Empty if the lane has ended
     */
    List<BufferedRecord> take() throws InterruptedException {
        lock.lock();
        try {
            List<BufferedRecord> taken = new ArrayList<>();
            while (!closed && !takeRetry(taken, true) && !takeReady(taken) && !takeRetry(taken, false)) {
                if (paused || retries.size() == 0 || timed) {
                    work.await();
                } else {
                    timed = true;
                    try {
                        timer.await(retries.next() - System.nanoTime(), TimeUnit.NANOSECONDS);
                    } finally {
                        timed = false;
                    }
                }
            }
            if (retries.size() > 0 && !timed) {
                work.signal();
            }
            return taken;
        } finally {
            lock.unlock();
        }
    }

    private boolean takeRetry(List<BufferedRecord> taken, boolean onlyUrgent) {
        if (paused) {
            // A worker drops the record of a revoked partition, and reports that it no longer waits.
            return retries.removeLeaving().map(taken::add).orElse(false);
        }
        long now = System.nanoTime();
        boolean take = onlyUrgent ? retries.hasUrgent(now) : retries.hasDue(now);
        return take && taken.add(retries.remove(now));
    }

    /**
     * Returns whether a worker must put its other records back before it has transformed all of them.
     *
     * @param queue their partition
     * @param outputBytes the size of the partition's outputs when the worker took the records
     * @param start when the worker took the records, in {@link System#nanoTime()}
     * @param now the present time
     */
    boolean mustPutBack(PartitionQueue queue, long outputBytes, long start, long now) {
        return paused
                || retries.hasUrgent(now)
                || now - start > TURN_NANOS
                || (queue.outputBytes.get() - outputBytes > UNCHECKED_BYTES && commits.hasTooManyOutputs(queue));
    }

    private boolean takeReady(List<BufferedRecord> taken) {
        for (Iterator<Map.Entry<PartitionQueue, Partition>> all =
                        partitions.entrySet().iterator();
                all.hasNext(); ) {
            Map.Entry<PartitionQueue, Partition> each = all.next();
            PartitionQueue queue = each.getKey();
            Partition partition = each.getValue();
            if (!paused && !queue.leaving && partition.blockedBy.isEmpty() && partition.peek() != null) {
                takeReady(queue, partition, taken);
            }
            if (queue.leaving) {
                all.remove();
                keys.keySet().removeIf(key -> ((OrderKey) key).queue() == queue);
            } else if (partition.peek() == null && partition.blockedBy.isEmpty()) {
                all.remove();
            } else if (!taken.isEmpty()) {
                all.remove();
                partitions.put(queue, partition);
            }
            if (!taken.isEmpty()) {
                if (parallel) {
                    block(taken.get(0), false);
                }
                return true;
            }
        }
        return false;
    }

    private void takeReady(PartitionQueue queue, Partition partition, List<BufferedRecord> taken) {
        boolean tooManyOutputs = shareGroup ? commits.hasManyOutputs() : commits.hasTooManyOutputs(queue);
        int limit = 1;
        for (BufferedRecord next = partition.peek(); next != null && taken.size() < limit; next = partition.peek()) {
            // If too many outputs wait for the commit, only the next record of the partition may add outputs: the
            // others cannot be committed before it.
            boolean mustWait = tooManyOutputs && (shareGroup || !queue.isNext(next));
            if (mustWait || (!taken.isEmpty() && !canFollow(taken.get(taken.size() - 1), next))) {
                return;
            }
            partition.removeFirst();
            ArrayDeque<BufferedRecord> sameKey = keys.isEmpty() ? null : keys.get(orderKey(next));
            if (sameKey != null && sameKey.peek() != next) {
                sameKey.add(next);
            } else {
                taken.add(next);
                limit = parallel && !isForBatch(next) ? 1 : RECORDS_AT_ONCE;
            }
        }
    }

    /**
     * A worker returns records that it has not transformed, for example after a failure or at the end of its turn.
     * Other workers may take them at once, so the caller must not call {@link #finished} for them.
     */
    void putBack(List<BufferedRecord> records) {
        lock.lock();
        try {
            if (!records.isEmpty()) {
                unblock(records.get(0));
                putBackOlder(records);
            }
        } finally {
            lock.unlock();
        }
    }

    private void putBackOlder(Collection<BufferedRecord> records) {
        if (!records.isEmpty()) {
            partition(records.iterator().next()).older.addAll(records);
            signal(records.size());
        }
    }

    /** A worker calls this when a record has been transformed or dropped. Records that waited for it may start. */
    void finished(BufferedRecord record) {
        if (parallel || record.holdsOthers) {
            lock.lock();
            try {
                unblock(record);
            } finally {
                lock.unlock();
            }
        }
    }

    /**
     * Transforms a record again later.
     *
     * @param record the record
     * @param delay time until the next attempt
     * @param outage whether the other records of the partition wait too
     */
    void retryLater(BufferedRecord record, Duration delay, boolean outage) {
        lock.lock();
        try {
            long now = System.nanoTime();
            record.retryAt = now + delay.toNanos();
            block(record, outage);
            if (outage && record.queue.route.batchTransform() != null) {
                partition(record).batchOutage = true;
            }
            retries.add(record, now, outage);
            signal(1);
            timer.signal();
        } finally {
            lock.unlock();
        }
    }

    /** {@return the number of records that wait for their next attempt} */
    int waitingRecords() {
        lock.lock();
        try {
            return retries.size();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Wakes workers. Call it when memory was freed, the next record to send has changed, or partitions were revoked.
     */
    void wakeWorkers() {
        lock.lock();
        try {
            signal(partitions.values().stream()
                    .filter(partition -> partition.blockedBy.isEmpty())
                    .mapToInt(partition -> partition.older.size() + partition.records.size())
                    .sum());
            if (paused) {
                signal(retries.size());
            }
        } finally {
            lock.unlock();
        }
    }

    /** While the queue is paused, the workers receive no records to transform. */
    void setPaused(boolean paused) {
        lock.lock();
        try {
            if (this.paused && !paused) {
                resumedAt = System.nanoTime();
            }
            this.paused = paused;
            work.signalAll();
            timer.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** {@return the time since a wait has begun, or since the end of the last pause if that is shorter} */
    Duration waitedSince(long start) {
        Long resumed = resumedAt;
        return Duration.ofNanos(System.nanoTime() - (resumed != null && resumed - start > 0 ? resumed : start));
    }

    /** Ends the waits of all workers. */
    void close() {
        lock.lock();
        try {
            closed = true;
            work.signalAll();
            timer.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private void block(BufferedRecord record, boolean wholePartition) {
        Object key = wholePartition ? record.queue : orderKey(record);
        if (key == record.queue) {
            partition(record).blockedBy.add(record);
            record.holdsOthers = true;
        } else if (key != null) {
            ArrayDeque<BufferedRecord> sameKey = keys.computeIfAbsent(key, absent -> new ArrayDeque<>(List.of(record)));
            // If a broker has rejected an output of an earlier record, that record can be first in the key's queue.
            // Replace that record, because the later records must wait for the newly failed one.
            if (BY_OFFSET.compare(sameKey.element(), record) < 0) {
                sameKey.remove();
                sameKey.addFirst(record);
            }
            record.holdsOthers |= sameKey.peek() == record;
        }
    }

    private void unblock(BufferedRecord record) {
        if (!record.holdsOthers) {
            return;
        }
        record.holdsOthers = false;
        Partition partition = partitions.get(record.queue);
        if (partition != null && partition.blockedBy.remove(record) && partition.blockedBy.isEmpty()) {
            if (partition.batchOutage) {
                partition.batchOutage = false;
                partition.older.forEach(TransformQueue::rejoinBatch);
            }
            signal(partition.older.size() + partition.records.size());
        }
        Object key = orderKey(record);
        ArrayDeque<BufferedRecord> sameKey = keys.get(key);
        if (sameKey == null || sameKey.peek() != record) {
            return;
        }
        sameKey.remove();
        BufferedRecord next = sameKey.peek();
        if (parallel && next != null) {
            next.holdsOthers = true;
            putBackOlder(List.of(next));
        } else {
            keys.remove(key);
            putBackOlder(sameKey);
        }
    }

    /**
     * Lets a record join a batch again after an outage, but only once. The batch itself may cause the outage, for
     * example by exceeding a rate limit.
     */
    private static void rejoinBatch(BufferedRecord record) {
        if (record.alone && !record.rejoined) {
            record.alone = false;
            record.rejoined = true;
        }
    }

    /** {@return whether a worker can take both records together} A batch has no gaps, because it commits as a whole. */
    private static boolean canFollow(BufferedRecord last, BufferedRecord next) {
        return isForBatch(last) ? isForBatch(next) && next.number == last.number + 1 : !isForBatch(next);
    }

    private static boolean isForBatch(BufferedRecord record) {
        return record.queue.route.transform() == null && !record.alone;
    }

    /** {@return equal objects for records that must not be transformed at the same time; null if there are none} */
    private @Nullable Object orderKey(BufferedRecord record) {
        if (record.queue.route.databaseTransform() != null) {
            return record.queue;
        }
        return switch (order) {
            case NONE -> null;
            case PARTITION -> record.queue;
            case KEY -> {
                byte[] key = record.input.key();
                if (record.queue.route.batchTransform() != null) {
                    yield record.queue;
                }
                // If two keys have the same hash, one record waits for the other without need.
                yield key == null ? null : new OrderKey(record.queue, Arrays.hashCode(key));
            }
        };
    }
}
