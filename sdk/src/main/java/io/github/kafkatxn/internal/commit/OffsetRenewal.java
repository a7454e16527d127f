package io.github.kafkatxn.internal.commit;

import java.time.Duration;
import java.util.OptionalLong;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a member commits the offset of a quiet partition again, and which offset that is. Kafka can expire an
 * offset by the time of its last commit, and the group would then read the whole partition again. An abort can also
 * undo the last commit; see {@link #aborted}.
 *
 * <p>An instance belongs to one assignment of one partition with one topic id. The caller leaves out a partition that
 * is in a transaction, in doubt, being reset or denied. A repeated offset never proves a commit, because the group had
 * it before. All times are nanoseconds of one clock. Not thread-safe.
 *
 * <p>A processor renews an offset that it has not committed itself only if its lane continues exactly there. That is
 * not so if it cannot finish the first record that it reads from a partition, and that record directly follows a
 * transaction marker or an aborted record. The committed offset is then lower than the offset of that record. A
 * replaced coordinator would also answer with a lower offset, and committing an outdated one would move the group back.
 * The processor cannot tell the two apart, so it commits nothing.
 */
public final class OffsetRenewal {
    /**
     * The times of the renewals.
     *
     * @param afterAssignment is short, because the member does not know the age of the offset
     * @param afterCommit is far below {@code offsets.retention.minutes}
     */
    public record Schedule(Duration afterAssignment, Duration afterCommit) {
        public static final Schedule DEFAULT = new Schedule(Duration.ofMinutes(1), Duration.ofHours(1));
    }

    private final Schedule schedule;
    private long dueAt;
    private @Nullable OffsetAndMetadata offset;

    /** When the member committed a new offset. Empty once it has tried to repeat that offset. */
    private OptionalLong changedAt = OptionalLong.empty();

    public OffsetRenewal(Schedule schedule, long assignedAt) {
        this.schedule = schedule;
        this.dueAt = assignedAt + schedule.afterAssignment.toNanos();
    }

    /** The member has committed this offset, for the first time or again. */
    public void committed(OffsetAndMetadata committed, long now) {
        changedAt =
                offset != null && offset.offset() == committed.offset() ? OptionalLong.empty() : OptionalLong.of(now);
        offset = committed;
        dueAt = now + schedule.afterCommit.toNanos();
    }

    /**
     * A transaction with offsets is aborted. If the brokers have skipped the marker of an earlier commit (KAFKA-20734),
     * the marker of this abort ends the offsets of that commit too. So a new offset is due at once, but only once: a
     * program that aborts all the time would otherwise have twice as many transactions.
     */
    public void aborted() {
        dueAt = changedAt.orElse(dueAt);
    }

    /** The group has this stable offset. The member's own commit has priority, because the answer may be older. */
    public void readStable(OffsetAndMetadata stable) {
        if (offset == null) {
            offset = stable;
        }
    }

    /** The member could not read or repeat the offset. It tries again as soon as after an assignment. */
    public void postpone(long now) {
        changedAt = OptionalLong.empty();
        dueAt = now + schedule.afterAssignment.toNanos();
    }

    /** The group may have a later offset than the member knows, so the member must read the stable one again. */
    public void forget() {
        offset = null;
    }

    public long dueAt() {
        return dueAt;
    }

    public boolean isDue(long now) {
        return now - dueAt >= 0;
    }

    /** {@return the offset to repeat, with its metadata; null if the member must first read the stable offset} */
    public @Nullable OffsetAndMetadata offset() {
        return offset;
    }
}
