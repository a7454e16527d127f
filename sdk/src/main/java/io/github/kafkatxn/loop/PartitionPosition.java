package io.github.kafkatxn.loop;

import io.github.kafkatxn.internal.group.OffsetRenewal;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * One assignment of one partition: how far it is committed, what the transaction has taken, and the rest of its last
 * poll. Only {@link Positions} changes it.
 */
final class PartitionPosition<K, V> {
    /** A position after transaction markers waits this long for a record, with which it is committed for free. */
    private static final long POSITION_DELAY = Duration.ofMillis(100).toNanos();

    /** What the partition waits for. The consumer reads it only in the stage {@link #READING}. */
    enum Stage {
        /** The consumer fetches the stable offset of the group. */
        FETCHING,
        /** The topic was recreated. The group may still have an offset of the old one, so the loop asks by topic id. */
        FETCHING_BY_ID,
        /** It has no valid offset, and the brokers must name its start. */
        SEARCHING,
        /** The start must be committed. Otherwise a restart would choose another one, and could skip records. */
        STARTING,
        /** Only a probed broker can tell whether its last transaction was committed. */
        IN_DOUBT,
        READING,
        LOST
    }

    final TopicPartition partition;
    final OffsetRenewal renewal;
    Stage stage;

    /** Whether the consumer has paused it. */
    boolean paused = true;

    /** The seek that the consumer must make before its next poll. */
    @Nullable
    OffsetAndMetadata seek;

    /** Each record before this position is committed, and no later one. Null until it is known. */
    private @Nullable OffsetAndMetadata base;

    /** When to commit the base without a record; empty if the group needs no such commit. */
    private OptionalLong storeAt = OptionalLong.empty();

    private long lastCommit = -1;
    private @Nullable Suspicion suspicion;

    /** The records of the last poll. Those from the index {@link #next} on wait for a transaction. */
    private List<ConsumerRecord<K, V>> polled = List.of();

    private int next;

    /** The position after that poll, which also skips transaction markers. An interceptor may have removed it. */
    private @Nullable OffsetAndMetadata afterPoll;

    /** The number of its records in the transaction. Earlier polls can have returned some of them. */
    private int taken;

    private long firstTaken;
    private @Nullable OffsetAndMetadata afterTaken;

    PartitionPosition(TopicPartition partition, Stage stage, OffsetRenewal renewal) {
        this.partition = partition;
        this.renewal = renewal;
        this.stage = stage;
        if (stage != Stage.FETCHING) {
            withoutPosition(stage);
        }
    }

    // Where to read

    void withoutPosition(Stage waiting) {
        stage = waiting;
        storeAt = OptionalLong.empty();
        suspicion = null;
        // Without any position, each poll would fail.
        moveConsumer(new OffsetAndMetadata(0));
    }

    /** The consumer is at this position already. */
    void fetched(long offset) {
        stage = Stage.READING;
        base = new OffsetAndMetadata(offset);
    }

    void continueAt(OffsetAndMetadata offset) {
        stage = Stage.READING;
        base = new OffsetAndMetadata(offset.offset(), offset.leaderEpoch(), "");
        moveConsumer(base);
    }

    void commitBeforeReading(long now) {
        stage = Stage.STARTING;
        storeAt = OptionalLong.of(now);
    }

    /** Drops the waiting records. The consumer returns them again. */
    void readAgain() {
        moveConsumer(base());
    }

    private void moveConsumer(OffsetAndMetadata offset) {
        seek = offset;
        polled = List.of();
        next = 0;
    }

    OffsetAndMetadata base() {
        return Objects.requireNonNull(base);
    }

    /** {@return the offset of the first record that is not committed, or -1} */
    long offset() {
        return base == null ? -1 : base.offset();
    }

    /** {@return the last offset that the member has committed, or -1} */
    long lastCommit() {
        return lastCommit;
    }

    // Records

    void polled(List<ConsumerRecord<K, V>> records, @Nullable OffsetAndMetadata position, long now) {
        if (stage != Stage.READING || waiting() > 0) {
            // The partition is paused. If the consumer still returns records, it must return them again.
            if (seek == null && !records.isEmpty()) {
                seek = positionOf(records.get(0), 0);
            }
        } else if (!records.isEmpty()) {
            polled = records;
            next = 0;
            afterPoll = position;
        } else if (position != null && taken > 0) {
            afterPoll = position;
            afterTaken = position;
        } else if (position != null && position.offset() > offset()) {
            advance(position);
            storeAt = OptionalLong.of(storeAt.orElse(now + POSITION_DELAY));
        }
    }

    int waiting() {
        return polled.size() - next;
    }

    /** {@return the waiting records that can share a transaction with other partitions} */
    List<ConsumerRecord<K, V>> unsuspected(int limit) {
        return waitingBefore(suspicion == null ? Long.MAX_VALUE : suspicion.from(), limit);
    }

    /** {@return the waiting records that get a transaction of their own now} */
    List<ConsumerRecord<K, V>> suspected(int limit, long now) {
        return suspicion != null && suspicion.isDue(now) && unsuspected(1).isEmpty()
                ? waitingBefore(suspicion.to() + 1, Math.min(limit, suspicion.limit()))
                : List.of();
    }

    private List<ConsumerRecord<K, V>> waitingBefore(long offset, int limit) {
        int end = stage == Stage.READING ? next + Math.min(limit, waiting()) : next;
        while (end > next && polled.get(end - 1).offset() >= offset) {
            end--;
        }
        return end == next ? List.of() : polled.subList(next, end);
    }

    /** Ends a suspicion whose records are gone, for example by compaction. */
    void forgetPassedSuspects() {
        if (suspicion != null
                && taken == 0
                && (waiting() > 0 ? polled.get(next).offset() : offset()) > suspicion.to()) {
            suspicion = null;
        }
    }

    // The transaction

    boolean isInTransaction() {
        return taken > 0;
    }

    void take(int count) {
        firstTaken = taken == 0 ? polled.get(next).offset() : firstTaken;
        taken += count;
        next += count;
        afterTaken = waiting() == 0 && afterPoll != null ? afterPoll : positionOf(polled.get(next - 1), 1);
    }

    /** {@return the offset for the transaction} */
    OffsetAndMetadata afterTaken() {
        return Objects.requireNonNull(afterTaken);
    }

    /** The transaction is committed. The offset has the metadata with which it was sent. */
    void committed(OffsetAndMetadata sent, long now) {
        taken = 0;
        advance(afterTaken());
        stored(sent, now);
        if (waiting() == 0) {
            polled = List.of();
            next = 0;
        }
    }

    /** The transaction is not committed. Records that the application cannot have changed may come from memory. */
    void rewind(boolean unchanged) {
        if (unchanged && taken <= next) {
            next -= taken;
        } else {
            readAgain();
        }
        taken = 0;
        stage = Stage.READING;
    }

    private void advance(OffsetAndMetadata position) {
        base = position;
        forgetPassedSuspects();
    }

    // Failed records

    /** Suspects its records in the transaction. */
    void suspectTaken(boolean alone, Suspicion.Cause cause, long now) {
        suspect(firstTaken, afterTaken().offset() - 1, taken, alone, cause, now);
    }

    /** If no other partition can be the cause, the next transaction takes half of these records. */
    void suspect(long from, long to, int count, boolean alone, Suspicion.Cause cause, long now) {
        suspicion = alone && count == 1
                ? Suspicion.ofOne(from, suspicion, cause, now)
                : Suspicion.ofSeveral(from, to, alone ? count / 2 : count, cause, now);
    }

    @Nullable
    Suspicion suspicion() {
        return suspicion;
    }

    boolean backsOff(long now) {
        return suspicion != null && offset() >= suspicion.from() && !suspicion.isDue(now);
    }

    // Offsets without records

    boolean mustStore(long now) {
        return (stage == Stage.READING || stage == Stage.STARTING)
                && storeAt.isPresent()
                && now - storeAt.getAsLong() >= 0;
    }

    /** An attempt to store the base may have been committed, and the older offset must not replace it. */
    boolean mustRenew(long now) {
        return stage == Stage.READING && storeAt.isEmpty() && renewal.isDue(now);
    }

    void stored(OffsetAndMetadata sent, long now) {
        stage = Stage.READING;
        storeAt = OptionalLong.empty();
        lastCommit = sent.offset();
        renewal.committed(sent, now);
    }

    private static OffsetAndMetadata positionOf(ConsumerRecord<?, ?> record, int plus) {
        return new OffsetAndMetadata(record.offset() + plus, record.leaderEpoch(), "");
    }
}
