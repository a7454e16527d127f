package io.github.kafkatxn.producer;

import io.github.kafkatxn.internal.client.ConsumerState;
import io.github.kafkatxn.internal.client.ConsumerState.Position;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * What transactions have polled from one consumer, and have not committed. It outlives its transaction and its
 * producer, so that the next poll can seek back. It must not refer to the consumer, which the application may drop.
 * Only the thread that polls uses it.
 */
final class PolledInput {
    private final OffsetHistory history;
    private final @Nullable ConsumerState state;
    private final ConsumerPositions positions;

    /** The ids of the topics when the consumer got its positions in them. */
    private final Map<String, Uuid> topicIds = new HashMap<>();

    private final Map<TopicPartition, Long> firstOffsets = new HashMap<>();
    private final Map<TopicPartition, OffsetAndMetadata> nextOffsets = new HashMap<>();
    private final Set<String> recreated = new HashSet<>();
    private Set<TopicPartition> assigned = Set.of();

    /**
     * That of the first poll. With later metadata, the coordinator would accept the offsets of a partition that another
     * member has processed in between.
     */
    private @Nullable ConsumerGroupMetadata member;

    private boolean inDoubt;
    private volatile @Nullable Unreadable unreadable;

    /** A record for which the last poll has thrown. The application skips it with a seek. */
    private static final class Unreadable {
        final TopicPartition partition;
        final long offset;
        final ConsumerGroupMetadata member;

        /** An output, such as a dead letter, has followed, and is not committed. */
        volatile boolean hasOpenOutput;

        Unreadable(TopicPartition partition, long offset, ConsumerGroupMetadata member) {
            this.partition = partition;
            this.offset = offset;
            this.member = member;
        }
    }

    /** The position of a consumer is behind records that are neither committed nor part of a transaction. */
    static final class PassedRecordsException extends IllegalStateException {
        static final String REMEDY = "Poll this consumer only with Transaction.poll, and replace its producer only with"
                + " recreate(). To skip records on purpose, commit the new position with commitSync.";
        private static final long serialVersionUID = 1;

        final String reason;

        PassedRecordsException(String reason) {
            super(reason + " " + REMEDY);
            this.reason = reason;
        }
    }

    /** @param state null if the consumer hides it */
    PolledInput(OffsetHistory history, @Nullable ConsumerState state) {
        this.history = history;
        this.state = state;
        this.positions = new ConsumerPositions(state);
    }

    /**
     * Prepares the first poll of a transaction: seeks back to the records that are not committed. If this throws, the
     * next call tries again.
     */
    void resume(Consumer<?, ?> consumer) {
        if (unreadable != null && unreadable.hasOpenOutput) {
            firstOffsets.putIfAbsent(unreadable.partition, unreadable.offset);
            unreadable = null;
        }
        if (!firstOffsets.isEmpty() || !recreated.isEmpty()) {
            Set<TopicPartition> partitions = new HashSet<>(consumer.assignment());
            partitions.removeIf(each -> !firstOffsets.containsKey(each) && !recreated.contains(each.topic()));
            Map<TopicPartition, OffsetAndMetadata> committed = committed(consumer, partitions, inDoubt);
            ConsumerGroupMetadata now = consumer.groupMetadata();
            committed.entrySet().removeIf(each -> isFromBeforeThePoll(each.getKey(), each.getValue(), now));
            new SeekBack(consumer, history).seek(partitions, committed, firstOffsets, recreated);
            positions.accept(consumer, partitions);
        }
        topicIds.keySet().removeAll(recreated);
        forgetPolls();
    }

    /**
     * {@return whether no commit or reset has followed the first poll} The records then come again from the first one,
     * so a failure does not undo a seek that the application has made before that poll.
     */
    private boolean isFromBeforeThePoll(
            TopicPartition partition, OffsetAndMetadata committed, ConsumerGroupMetadata now) {
        Long first = firstOffsets.get(partition);
        if (first == null || recreated.contains(partition.topic())) {
            return false;
        }
        return (SeekBack.isMember(now) && now.equals(member) && committed.offset() <= first)
                || history.lastCommit(now, partition)
                        .filter(own -> own.offset() == committed.offset())
                        .isPresent();
    }

    /**
     * Checks that the consumer has passed no record since the last poll of a transaction.
     *
     * @param maySeek whether to seek back if the application has polled by itself for a transaction that has failed
     * @throws PassedRecordsException if a commit would skip records
     */
    void checkPositions(Consumer<?, ?> consumer, boolean maySeek) {
        addSkipOfUnreadable(consumer);
        Map<TopicPartition, Long> ahead = positions.ahead(consumer);
        ahead.entrySet().removeIf(each -> {
            OffsetAndMetadata polled = nextOffsets.get(each.getKey());
            return polled != null && each.getValue() <= polled.offset();
        });
        if (ahead.isEmpty()) {
            return;
        }
        Set<TopicPartition> failed = ahead.keySet().stream()
                .filter(each -> maySeek && history.isOffered(each, ahead.getOrDefault(each, -1L)))
                .collect(Collectors.toSet());
        Map<TopicPartition, OffsetAndMetadata> committed = committed(consumer, ahead.keySet(), !failed.isEmpty());
        Map<TopicPartition, Long> starts = new HashMap<>();
        committed.forEach((partition, offset) -> starts.put(partition, offset.offset()));
        Set<TopicPartition> unexplained = new HashSet<>(ahead.keySet());
        unexplained.removeIf(each -> ahead.getOrDefault(each, 0L) <= starts.getOrDefault(each, 0L));
        if (!unexplained.isEmpty()) {
            // Retention can have deleted the records behind the committed offset.
            consumer.beginningOffsets(unexplained, SeekBack.ATTEMPT)
                    .forEach((partition, offset) -> starts.merge(partition, offset, Math::max));
        }
        ahead.forEach((partition, position) -> {
            long start = starts.getOrDefault(partition, 0L);
            if (position > start && !failed.contains(partition)) {
                throw new PassedRecordsException("the consumer has reached the offset " + position + " of " + partition
                        + " outside of a transaction of this producer, and its group would continue at " + start
                        + ". A commit would skip the records in between.");
            }
        });
        new SeekBack(consumer, history).seek(failed, committed, starts, Set.of());
        positions.accept(consumer, ahead.keySet());
    }

    /** The offset behind a skipped record belongs into the transaction of its dead letter. */
    private void addSkipOfUnreadable(Consumer<?, ?> consumer) {
        Unreadable record = unreadable;
        Position position = record == null ? null : positions.position(consumer, record.partition);
        if (record != null && position != null && position.offset() == record.offset + 1) {
            firstOffsets.putIfAbsent(record.partition, record.offset);
            nextOffsets.put(record.partition, new OffsetAndMetadata(position.offset()));
            positions.accept(record.partition, position.offset());
            member = member == null ? record.member : member;
            unreadable = null;
        }
    }

    private Map<TopicPartition, OffsetAndMetadata> committed(
            Consumer<?, ?> consumer, Set<TopicPartition> partitions, boolean afterDoubt) {
        SeekBack seekBack = new SeekBack(consumer, history);
        seekBack.dropOldAnswer(partitions);
        return seekBack.committed(partitions, afterDoubt);
    }

    /** Polls, and notes the records as not committed. */
    <K, V> PolledRecords<K, V> poll(Consumer<K, V> consumer, Duration timeout) {
        ConsumerRecords<K, V> records = consumer.poll(timeout);
        unreadable = null;
        // Even without records, a poll can pass markers and aborted records.
        Map<TopicPartition, OffsetAndMetadata> next = new HashMap<>(records.nextOffsets());
        for (TopicPartition partition : records.partitions()) {
            List<ConsumerRecord<K, V>> polled = records.records(partition);
            if (!polled.isEmpty()) {
                firstOffsets.merge(partition, polled.get(0).offset(), Math::min);
                // An interceptor can return records without their next offsets.
                next.computeIfAbsent(
                        partition,
                        each -> new OffsetAndMetadata(
                                polled.get(polled.size() - 1).offset() + 1));
            }
        }
        nextOffsets.putAll(next);
        if (member == null && !next.isEmpty()) {
            member = consumer.groupMetadata();
        }
        notePositions(consumer);
        return PolledRecords.of(records, next);
    }

    /** The last poll has thrown for this record. */
    void noteUnreadable(Consumer<?, ?> consumer, TopicPartition partition, long offset) {
        unreadable = new Unreadable(partition, offset, consumer.groupMetadata());
        notePositions(consumer);
    }

    /** An idle topic needs its id too, because the position in it is wrong once it is recreated. */
    private void notePositions(Consumer<?, ?> consumer) {
        Set<TopicPartition> now = consumer.assignment();
        positions.polled(consumer, now);
        if (state == null) {
            return;
        }
        if (!now.equals(assigned)) {
            assigned = now;
            Set<String> used = new HashSet<>();
            now.forEach(partition -> used.add(partition.topic()));
            nextOffsets.keySet().forEach(partition -> used.add(partition.topic()));
            topicIds.keySet().retainAll(used);
        }
        now.forEach(partition -> topicIds.computeIfAbsent(partition.topic(), state::topicId));
    }

    /** The transaction that has polled sends a record. Any thread may call this. */
    void outputFollows() {
        Unreadable record = unreadable;
        if (record != null) {
            record.hasOpenOutput = true;
        }
    }

    boolean hasRecords() {
        return !firstOffsets.isEmpty();
    }

    /** {@return the offsets that the commit must add} */
    Map<TopicPartition, OffsetAndMetadata> nextOffsets() {
        return nextOffsets;
    }

    /** {@return the metadata for {@link #nextOffsets}; null if there are none} */
    @Nullable
    ConsumerGroupMetadata member() {
        return member;
    }

    Map<String, Uuid> topicIds() {
        return topicIds;
    }

    void noteRecreated(Set<String> topics) {
        recreated.addAll(topics);
    }

    /** The commit may have succeeded. A later answer ends the doubt only if it is a success. */
    void noteDoubt() {
        inDoubt = true;
    }

    void noteCommitted() {
        if (unreadable != null) {
            unreadable.hasOpenOutput = false;
        }
        forgetPolls();
    }

    private void forgetPolls() {
        firstOffsets.clear();
        nextOffsets.clear();
        recreated.clear();
        member = null;
        inDoubt = false;
    }
}
