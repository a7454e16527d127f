package io.github.kafkatxn.processor.internal.core;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Whether the lane may read one partition of a consumer group. It fetches only in the stage {@code READING}, and only
 * without a {@link Hold}, such as a pause of the topic.
 *
 * <pre>
 * AWAITING_ID   never ends: when the topic id is known, the partition gets a new queue with a new state
 * READING   -&gt;  SEARCHING, REWINDING
 * SEARCHING -&gt;  READING
 * REWINDING -&gt;  READING
 * </pre>
 *
 * <p>A hold can begin in each stage, and does not end a search or a rewind.
 */
final class ReadState {
    enum Stage {
        /** No broker has described the topic, so the lane does not know its topic id. */
        AWAITING_ID,
        /** The group has no valid offset, and the lane asks where to begin. */
        SEARCHING,
        /** The position of the consumer is valid, so the lane keeps the records that a poll returns. */
        READING,
        /** The consumer must seek back to a record that the lane has polled, but not kept. */
        REWINDING
    }

    private Stage stage;
    private @Nullable OffsetAndMetadata rewindTo;

    /** Whether the lane has set the position of the consumer. */
    boolean positioned;

    /** Whether the last request to confirm the topic id got no answer for this topic. */
    boolean idInDoubt;

    /**
     * Set while the brokers deny access to the topic. They would refuse its offsets too, so none of its transforms
     * starts, and none of its records commits.
     */
    @Nullable
    Hold denial;

    /** Set while the topic is paused. None of its transforms starts, but finished ones commit. */
    @Nullable
    Hold pause;

    /**
     * Set while the partition waits at a record that the lane must not process, such as the group's own dead letter in
     * an input topic. The records before it continue.
     */
    @Nullable
    Hold atRecord;

    /**
     * The offset of a record that an operator has asked to turn into a dead letter, because it does not belong in its
     * topic, and the partition cannot continue past it. It is -1 if there is no such request, or the lane has read the
     * record again since the request.
     */
    long releasedOffset = -1;

    /**
     * The record at {@link #releasedOffset}, which an operator has asked to turn into a dead letter. The operator's
     * call finds the record here, and waits for its commit. Null until the lane has read the record again.
     */
    @Nullable
    BufferedRecord released;

    /** When the topic was last resumed, or access to it was last allowed again. */
    long resumedAt = Times.AT_ONCE;

    ReadState(boolean hasTopicId) {
        this.stage = hasTopicId ? Stage.READING : Stage.AWAITING_ID;
    }

    boolean is(Stage expected) {
        return stage == expected;
    }

    /**
     * Begins the search for a new start offset. If the partition has waited at a record, that wait ends, because the
     * log may no longer have the record.
     */
    void search() {
        move(Stage.READING, Stage.SEARCHING);
        atRecord = null;
        releasedOffset = -1;
    }

    void found() {
        if (stage == Stage.SEARCHING) {
            stage = Stage.READING;
        }
    }

    void rewind(OffsetAndMetadata position) {
        move(Stage.READING, Stage.REWINDING);
        rewindTo = position;
    }

    /** {@return the offset to which the consumer must seek back; null unless the stage is {@code REWINDING}} */
    @Nullable
    OffsetAndMetadata rewindTo() {
        return rewindTo;
    }

    void rewound() {
        move(Stage.REWINDING, Stage.READING);
        rewindTo = null;
    }

    /**
     * {@return why the lane does not fetch, or null} If there are several reasons, this is the one that an operator
     * must resolve first.
     */
    @Nullable
    Hold hold() {
        return denial != null ? denial : pause != null ? pause : atRecord;
    }

    /**
     * {@return whether the group's committed offset is valid for this partition, and the brokers would accept a commit
     * of it} This is false while the lane searches for a new offset to read from, and while the brokers deny access to
     * the topic. It is also false while the topic id is unknown or unconfirmed, because the offset could belong to a
     * deleted topic of the same name.
     */
    boolean hasValidOffset() {
        return (stage == Stage.READING || stage == Stage.REWINDING) && !idInDoubt && denial == null;
    }

    boolean mayFetch() {
        return stage == Stage.READING && hold() == null;
    }

    boolean startsTransforms() {
        return denial == null && pause == null;
    }

    private void move(Stage from, Stage to) {
        if (stage != from) {
            throw new IllegalStateException("a partition cannot move from " + stage + " to " + to);
        }
        stage = to;
    }
}
