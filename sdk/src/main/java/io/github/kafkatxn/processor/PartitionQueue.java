package io.github.kafkatxn.processor;

import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The records of one assigned partition that are not committed yet, in the order of their offsets. If the partition is
 * revoked and assigned again, it gets a new queue. In a share group, whose records have no order, each record has a
 * queue of its own.
 *
 * <p>{@link CommitQueue} guards everything that is not final or volatile.
 */
final class PartitionQueue {
    private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

    final TopicPartition partition;
    final TopicTransform<?, ?> route;

    /** The id of the topic when the position was looked up; null until a broker has described the topic. */
    volatile @Nullable Uuid topicId;

    /** The lane has set the position of the consumer. Only the thread of the lane uses this. */
    boolean positioned;

    /** Workers start no further record of this partition, because the lane is about to release it. */
    volatile boolean leaving;

    /** This member no longer owns the partition. A transaction that includes its records must not commit. */
    volatile boolean lost;

    /** Size of the outputs that are not committed. */
    final AtomicLong outputBytes = new AtomicLong();

    /** The oldest record that is not committed. */
    private @Nullable BufferedRecord first;

    private @Nullable BufferedRecord last;

    /** The oldest record that is not part of a transaction. */
    private @Nullable BufferedRecord unsent;

    /** Where the consumer continues; later than the last record if only markers or aborted records follow it. */
    private @Nullable OffsetAndMetadata position;

    private long positionSince;

    /** Where the lane began to read, because the group had no valid offset. */
    private volatile @Nullable OffsetAndMetadata start;

    /** The last offset that this lane has committed, or -1. */
    volatile long committed = -1;

    /** The position of the consumer while no poll has returned anything for this partition, or -1. */
    volatile long idlePosition = -1;

    /** The number of polls that have returned records of this partition, or a new position. */
    final AtomicInteger polls = new AtomicInteger();

    private long bytes;

    /** The number of all records that were added. */
    private long appended;

    PartitionQueue(TopicPartition partition, TopicTransform<?, ?> route) {
        this.partition = partition;
        this.route = route;
    }

    void start(OffsetAndMetadata offset) {
        start = offset;
        append(List.of(), offset);
    }

    /** {@return whether the offset at which the lane began to read is not committed yet} Any thread may call this. */
    boolean hasUncommittedStart() {
        return start != null;
    }

    void append(List<BufferedRecord> records, @Nullable OffsetAndMetadata next) {
        int poll = polls.incrementAndGet();
        for (BufferedRecord record : records) {
            record.poll = poll;
            record.number = appended++;
            record.bytesBefore = bytes;
            bytes += record.size();
            if (last == null) {
                first = record;
            } else {
                last.next = record;
            }
            last = record;
            if (unsent == null) {
                unsent = record;
            }
        }
        position = next;
        positionSince = System.nanoTime();
    }

    /** {@return whether the last fetch was more than a second ago, and some records are still not committed} */
    boolean isSlow(long now) {
        return first != null && now - positionSince > SLOW_NANOS;
    }

    /** {@return the number of records in this queue} */
    long size() {
        return first == null || last == null ? 0 : last.number - first.number + 1;
    }

    /** {@return the size of the records in bytes} */
    long bytes() {
        return first == null ? 0 : bytes - first.bytesBefore;
    }

    /** {@return whether the next record to send has its outputs} */
    boolean isReady() {
        return unsent != null && unsent.transformed;
    }

    /** {@return whether records are transformed and not committed, or the first offset is not committed} */
    boolean mustCommit() {
        return start != null || (first != null && (first != unsent || first.transformed));
    }

    /** {@return whether this is the next record to send} Any thread may call this, but may see an old result. */
    boolean isNext(BufferedRecord record) {
        return unsent == record;
    }

    /**
     * Moves transformed records to a transaction, in order, up to the first one that is not transformed.
     *
     * @param limit how many, at most; more if a batch of the application must not be divided
     */
    void takeReady(List<BufferedRecord> target, int limit) {
        int taken = 0;
        boolean insideBatch = false;
        while (unsent != null && unsent.transformed && (taken < limit || insideBatch)) {
            target.add(unsent);
            taken++;
            insideBatch = unsent.continued;
            unsent = unsent.next;
        }
    }

    /** Starts again at the oldest uncommitted record, because a transaction was not committed. */
    void sendAgain() {
        unsent = first;
    }

    /** {@return the offset to commit with a transaction that has all records up to this one} */
    OffsetAndMetadata offsetAfter(BufferedRecord record) {
        ConsumerRecord<byte[], byte[]> input = record.input;
        OffsetAndMetadata next = position;
        return record.next == null && next != null
                ? next
                : new OffsetAndMetadata(input.offset() + 1, input.leaderEpoch(), "");
    }

    /**
     * Adds an offset to commit without a record, in two cases:
     *
     * <ul>
     *   <li>Only transaction markers or aborted records follow the last committed offset. Without a commit of the
     *       position after them, the lag of the group would never reach zero.
     *   <li>The lane has begun to read the partition, and no record is processed yet. If the lane stopped now without a
     *       committed offset, {@code auto.offset.reset=latest} would skip the first record.
     * </ul>
     *
     * @param before the position must be older than this, in {@link System#nanoTime()}: records often follow soon
     */
    void addOffsetWithoutRecord(Map<PartitionQueue, OffsetAndMetadata> offsets, long before) {
        OffsetAndMetadata next = first == null && position != null ? position : first == unsent ? start : null;
        if (next != null && (start != null || (before - positionSince > 0 && next.offset() != committed))) {
            // After a reset, records before the new start may still wait for their transform.
            long limit = first == null ? Long.MAX_VALUE : first.input.offset();
            offsets.putIfAbsent(this, next.offset() > limit ? new OffsetAndMetadata(limit) : next);
        }
    }

    /** Removes all records up to this one, because they are committed. */
    void committed(@Nullable BufferedRecord upTo, OffsetAndMetadata offset) {
        committed = offset.offset();
        start = null;
        if (upTo != null) {
            first = upTo.next;
            // A committed record may already be in the old generation of the heap. With this reference, it would keep
            // all later records in memory until the old generation is collected.
            upTo.next = null;
            if (first == null) {
                last = null;
                bytes = 0;
            }
        }
    }

    /** {@return the offset of the oldest record that is not committed, or the position if there is none} */
    long offset() {
        return first != null
                ? first.input.offset()
                : position != null ? position.offset() : Math.max(committed, idlePosition);
    }

    @Override
    public String toString() {
        return partition.toString();
    }
}
