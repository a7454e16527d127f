package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.WaitReason;
import io.github.kafkatxn.processor.internal.core.ReadState.Stage;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/**
 * Decides which partitions of a consumer group the lane may read. It receives all events that change a
 * {@link ReadState}.
 */
public final class Reading {
    private final LaneCore core;

    /**
     * The paused topics. The lane keeps their names, because a pause also applies to partitions that it receives later.
     */
    private final Map<String, Hold> pausedTopics = new HashMap<>();

    Reading(LaneCore core) {
        this.core = core;
    }

    void assigned(PartitionQueue queue) {
        queue.state.pause = pausedTopics.get(queue.partition.topic());
    }

    /** {@return the partitions that the consumer must pause, however much memory is free} */
    public Set<PartitionQueue> withoutFetches() {
        return where(state -> !state.mayFetch()).collect(Collectors.toSet());
    }

    /**
     * {@return the partitions whose polled records the lane must drop, because the consumer has no valid position} A
     * seek follows for each of them, so no record is lost. A pause or an authorization failure does not put a partition
     * in this set. Either can begin during a poll, and no seek follows, so dropped records would be lost.
     */
    public Set<PartitionQueue> withoutPosition() {
        return where(state -> !state.is(Stage.READING)).collect(Collectors.toSet());
    }

    public boolean hasPosition(PartitionQueue queue) {
        return queue.state.is(Stage.READING);
    }

    /** {@return the topics whose ids the lane does not know, or has not been able to confirm} */
    public Set<String> topicsToDescribe() {
        return topicsWhere(state -> state.is(Stage.AWAITING_ID) || state.idInDoubt);
    }

    /**
     * Notes for which topics the brokers have answered a request for the topic ids. The id of each other topic in
     * {@code asked} stays unconfirmed, so the lane asks for it again later.
     */
    public void described(Set<String> asked, Set<String> answered) {
        ofTopics(asked).forEach(queue -> queue.state.idInDoubt = !answered.contains(queue.partition.topic()));
        core.changes++;
    }

    /** The lane has set the position of the consumer. */
    public void positioned(PartitionQueue queue) {
        queue.state.positioned = true;
    }

    public boolean wasPositioned(PartitionQueue queue) {
        return queue.state.positioned;
    }

    /** The partition has no valid position until {@link InputView#startAt}. */
    public void search(PartitionQueue queue) {
        queue.state.search();
    }

    /** Begins to decide which records the lane keeps from a poll that has just returned. */
    public Admission admission(long now) {
        Map<PartitionQueue, Long> released = where(state -> state.releasedOffset >= 0)
                .collect(Collectors.toMap(queue -> queue, queue -> queue.state.releasedOffset));
        return new Admission(withoutPosition(), released, now);
    }

    /** {@return the seeks that the consumer must make} A partition stays unreadable until it is {@link #rewound}. */
    public Map<PartitionQueue, OffsetAndMetadata> rewinds() {
        Map<PartitionQueue, OffsetAndMetadata> rewinds = new LinkedHashMap<>();
        for (PartitionQueue queue : core.partitions) {
            OffsetAndMetadata position = queue.state.rewindTo();
            if (position != null) {
                rewinds.put(queue, position);
            }
        }
        return rewinds;
    }

    public void rewound(PartitionQueue queue) {
        queue.state.rewound();
    }

    /** Ends the wait of a partition that has stopped at a record. The consumer fetches that record again. */
    public void release(PartitionQueue queue) {
        queue.state.atRecord = null;
    }

    /**
     * An operator asks to make a dead letter of the record at this offset. Returns whether the partition has stopped
     * there, at a record that does not belong in its topic. An example is a record that this group has written for a
     * retry topic, but that is in an input topic. If the result is true, the lane reads the record again, and writes
     * its dead letter.
     */
    boolean releaseAsDeadLetter(PartitionQueue queue, long offset) {
        ReadState state = queue.state;
        Hold hold = state.atRecord;
        if (hold == null
                || hold.reason() != WaitReason.MISPLACED_RECORD
                || queue.oldest() != null
                || queue.progress().offset() != offset) {
            return false;
        }
        queue.failureOfOldest = hold.detail();
        state.atRecord = null;
        state.releasedOffset = offset;
        state.released = null;
        return true;
    }

    /**
     * Checks whether an operator has asked to turn this record into a dead letter, because the partition could not
     * continue past it (see {@link #releaseAsDeadLetter}). If so, the worker will write the dead letter instead of
     * calling the transform. Only the first record of a poll needs the check, because the consumer has been set back to
     * the offset of the record in question.
     */
    void polled(BufferedRecord first) {
        ReadState state = first.queue.state;
        if (first.origin != null && first.input.offset() == state.releasedOffset) {
            state.releasedOffset = -1;
            state.released = first;
            core.transforms.markUnwanted(first);
        }
    }

    /** The brokers refuse to return the records of these topics, or to store their offsets. */
    public void deny(Collection<String> topics, long now) {
        ofTopics(topics).filter(queue -> queue.state.denial == null).forEach(queue -> {
            queue.state.denial = new Hold(
                    WaitReason.NOT_AUTHORIZED,
                    now,
                    "The principal may not read the topic " + queue.partition.topic()
                            + ". Allow Read for it, or exclude it from the pattern");
            queue.withheld = true;
        });
        core.scheduler.retainActive();
        core.changes++;
    }

    public Set<String> deniedTopics() {
        return topicsWhere(state -> state.denial != null);
    }

    /** The brokers allow these topics again, so the lane continues. Their records and outputs are still in memory. */
    public void allow(Collection<String> topics, long now) {
        ofTopics(topics).filter(queue -> queue.state.denial != null).forEach(queue -> {
            queue.state.denial = null;
            queue.withheld = false;
            resumed(queue, now);
        });
        core.changes++;
    }

    void pause(String topic, long now) {
        Hold hold = pausedTopics.computeIfAbsent(topic, _ -> new Hold(WaitReason.PAUSED, now, ""));
        ofTopics(List.of(topic)).forEach(queue -> queue.state.pause = hold);
        core.scheduler.retainActive();
    }

    void resume(String topic, long now) {
        if (pausedTopics.remove(topic) != null) {
            ofTopics(List.of(topic)).forEach(queue -> {
                queue.state.pause = null;
                resumed(queue, now);
            });
        }
    }

    private void resumed(PartitionQueue queue, long now) {
        queue.state.resumedAt = now;
        core.scheduler.schedule(queue);
    }

    /**
     * {@return how many partitions the lane does not fetch for each reason, such as a pause} A reason without
     * partitions is left out.
     */
    public Map<WaitReason, Integer> heldPartitions() {
        Map<WaitReason, Integer> counts = new EnumMap<>(WaitReason.class);
        for (PartitionQueue queue : core.partitions) {
            Hold hold = queue.state.hold();
            if (hold != null) {
                counts.merge(hold.reason(), 1, Integer::sum);
            }
        }
        return counts;
    }

    private Stream<PartitionQueue> where(Predicate<ReadState> condition) {
        return core.partitions.stream().filter(queue -> condition.test(queue.state));
    }

    private Set<String> topicsWhere(Predicate<ReadState> condition) {
        return where(condition).map(queue -> queue.partition.topic()).collect(Collectors.toSet());
    }

    private Stream<PartitionQueue> ofTopics(Collection<String> topics) {
        return core.partitions.stream().filter(queue -> topics.contains(queue.partition.topic()));
    }
}
