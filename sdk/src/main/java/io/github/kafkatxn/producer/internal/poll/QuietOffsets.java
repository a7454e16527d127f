package io.github.kafkatxn.producer.internal.poll;

import io.github.kafkatxn.internal.client.ConsumerState.Position;
import io.github.kafkatxn.internal.commit.OffsetRenewal.Schedule;
import io.github.kafkatxn.internal.commit.RenewalSchedules;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.producer.internal.offsets.StableOffsets;
import io.github.kafkatxn.producer.internal.poll.OffsetHistory.Writer;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;

/**
 * Lets a commit repeat the offsets of quiet partitions. Kafka can expire an offset by the time of its last commit, and
 * the group would then read the whole partition again. Unlike a loop, this class never repeats an offset from memory,
 * because an operator can reset the group of a running consumer with {@code assign()}. Only the thread that polls uses
 * it.
 */
final class QuietOffsets {
    private static final Duration QUESTION = Duration.ofSeconds(2);

    private final Schedule schedule;
    private final OffsetHistory history;
    private final ConsumerPositions positions;
    private Set<TopicPartition> assigned = Set.of();
    private long dueAt;

    /** The open transaction has all offsets that can be renewed. */
    private boolean complete;

    /** That of the last poll, if a renewal is due. Later, the consumer may have left its group, and be unfenced. */
    private @Nullable ConsumerGroupMetadata member;

    QuietOffsets(String group, OffsetHistory history, ConsumerPositions positions) {
        this.schedule = RenewalSchedules.of(group);
        this.history = history;
        this.positions = positions;
        this.dueAt = System.nanoTime() + schedule.afterCommit().toNanos();
    }

    /** A renewal needs the end of a poll in its own transaction. */
    void awaitPoll() {
        member = null;
        complete = false;
    }

    void polled(Consumer<?, ?> consumer, Set<TopicPartition> now) {
        long time = System.nanoTime();
        long soon = time + schedule.afterAssignment().toNanos();
        if (soon - dueAt < 0 && !assigned.containsAll(now)) {
            dueAt = soon;
        }
        assigned = now;
        if (time - dueAt >= 0) {
            ConsumerGroupMetadata group = consumer.groupMetadata();
            member = SeekBack.isMember(group) || consumer.subscription().isEmpty() ? group : null;
        }
    }

    /** {@return the metadata for {@link #fetch}; null if no renewal is due} */
    @Nullable
    ConsumerGroupMetadata member() {
        return member;
    }

    /**
     * {@return the offsets to repeat} If this call or the commit fails, the next commits go without a renewal for a
     * while.
     *
     * @param busy the partitions of which the transaction has new offsets
     */
    Map<TopicPartition, OffsetAndMetadata> fetch(
            Consumer<?, ?> consumer, ConsumerGroupMetadata group, Set<TopicPartition> busy) {
        member = null;
        Set<TopicPartition> quiet = new HashSet<>(assigned);
        quiet.removeAll(busy);
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        try {
            if (!quiet.isEmpty()) {
                consumer.committed(quiet, QUESTION); // See SeekBack.dropOldAnswer.
                offsets.putAll(consumer.committed(quiet, QUESTION));
            }
            complete = true;
        } catch (WakeupException e) {
            consumer.wakeup(); // It belongs to the next poll.
        } catch (KafkaException e) {
            // The records of this transaction must not fail for a renewal.
        }
        dueAt = System.nanoTime() + schedule.afterAssignment().toNanos();
        offsets.entrySet().removeIf(each -> !isCurrent(consumer, group, each.getKey(), each.getValue()));
        return offsets;
    }

    /**
     * An offset above the position belongs to a reset or to another member, and one below a commit of this producer may
     * come from a former coordinator. The position itself can be higher, behind markers that no commit has added.
     */
    private boolean isCurrent(
            Consumer<?, ?> consumer,
            ConsumerGroupMetadata group,
            TopicPartition partition,
            @Nullable OffsetAndMetadata committed) {
        Position position = positions.position(consumer, partition);
        return committed != null
                && position != null
                && (committed.offset() == position.offset()
                        || (committed.offset() < position.offset()
                                && history.missed(group, partition, committed).isEmpty()));
    }

    /**
     * Without a member, the coordinator accepts a reset between the question and the renewal. So this asks again after
     * the renewal was written. A later reset wins anyway.
     *
     * @throws CommitFailedException if the commit would overwrite a reset
     */
    void checkNoReset(ConsumerGroupMetadata group, Map<TopicPartition, OffsetAndMetadata> renewed) {
        if (renewed.isEmpty() || SeekBack.isMember(group)) {
            return;
        }
        Writer writer = history.lastWriter(group).orElse(null);
        if (writer == null) {
            return;
        }
        try (StableOffsets offsets = new StableOffsets(writer.client())) {
            Map<TopicPartition, OffsetAndMetadata> now = offsets.fetchDespiteTransactions(
                    writer.broker(), group.groupId(), renewed.keySet(), Deadline.in(SeekBack.QUESTION_TO_WRITER));
            renewed.forEach((partition, offset) -> {
                OffsetAndMetadata ofGroup = now.get(partition);
                if (ofGroup == null || ofGroup.offset() != offset.offset()) {
                    throw new CommitFailedException("the offset of " + partition + " was reset during its renewal");
                }
            });
        }
    }

    void committed() {
        if (complete) {
            dueAt = System.nanoTime() + schedule.afterCommit().toNanos();
        }
        awaitPoll();
    }
}
