package io.github.kafkatxn.processor.internal.core;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Whether the lane may read one partition of a consumer group. It fetches only in the stage {@code READING}, and only
 * without a {@link Hold}.
 *
 * <pre>
 * AWAITING_ID   ends only with the queue, because the offsets of a queue belong to one topic id
 * READING   -&gt;  SEARCHING, REWINDING
 * SEARCHING -&gt;  READING
 * REWINDING -&gt;  READING
 * </pre>
 *
 * <p>A hold can begin in each stage, and does not end a search or a rewind.
 */
final class ReadState {
    enum Stage {
        /** No broker has described the topic. */
        AWAITING_ID,
        /** The group has no valid offset, and the lane asks where to begin. */
        SEARCHING,
        /** The position of the consumer is valid, so the records of a poll count. */
        READING,
        /** The consumer must return to a record that the lane has discarded. */
        REWINDING
    }

    private Stage stage;
    private @Nullable OffsetAndMetadata rewindTo;

    /** Whether the lane has set the position of the consumer. */
    boolean positioned;

    /** Whether no broker has confirmed the topic id at the last check. */
    boolean idInDoubt;

    /** The brokers refuse the topic. They also refuse its offsets, so nothing of it starts or commits. */
    @Nullable
    Hold denial;

    /** No transform of the topic starts, but finished ones commit. */
    @Nullable
    Hold pause;

    /** The record at the position must not reach the core. The records before it continue. */
    @Nullable
    Hold atRecord;

    /** The offset of a record that has held the partition, and that an operator wants as a dead letter; or -1. */
    long releasedOffset = -1;

    /** That record, once the lane has read it again. */
    @Nullable
    BufferedRecord released;

    /** When a denial or a pause has last ended. */
    long resumedAt = Times.AT_ONCE;

    ReadState(boolean hasTopicId) {
        this.stage = hasTopicId ? Stage.READING : Stage.AWAITING_ID;
    }

    boolean is(Stage expected) {
        return stage == expected;
    }

    /** The record of a hold may no longer exist. */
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

    /** {@return null unless the stage is {@code REWINDING}} */
    @Nullable
    OffsetAndMetadata rewindTo() {
        return rewindTo;
    }

    void rewound() {
        move(Stage.REWINDING, Stage.READING);
        rewindTo = null;
    }

    /** {@return the hold that an operator must end first, or null} */
    @Nullable
    Hold hold() {
        return denial != null ? denial : pause != null ? pause : atRecord;
    }

    /** {@return whether the offset of the group belongs to the current log, and the brokers would accept it} */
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
