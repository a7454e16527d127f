package io.github.kafkatxn.cluster.internal.share;

import org.jspecify.annotations.Nullable;

/** The delivery state of one offset in the {@link InFlightWindow} of a share partition. */
final class InFlightRecord {
    /** The in-flight batch: records that were first acquired together have the same id. */
    private final long batchId;

    private RecordState state;
    private int deliveryCount;
    private String memberId = "";
    private long lockedUntil;
    private @Nullable StagedAcknowledgement staged;
    /** The state that is being written to the share coordinator. Until it is stored, no other change is allowed. */
    private @Nullable RecordState next;

    InFlightRecord(long batchId, RecordState state, int deliveryCount, @Nullable StagedAcknowledgement staged) {
        this.batchId = batchId;
        this.state = state;
        this.deliveryCount = deliveryCount;
        this.staged = staged;
        this.memberId = staged == null ? "" : staged.memberId();
    }

    long batchId() {
        return batchId;
    }

    RecordState state() {
        return state;
    }

    int deliveryCount() {
        return deliveryCount;
    }

    String memberId() {
        return memberId;
    }

    long lockedUntil() {
        return lockedUntil;
    }

    @Nullable
    StagedAcknowledgement staged() {
        return staged;
    }

    boolean isChanging() {
        return next != null;
    }

    void beginChange(RecordState to) {
        next = to;
    }

    void endChange() {
        next = null;
    }

    /** As in Apache Kafka, a change counts before it is stored. */
    boolean isComplete() {
        return (next == null ? state : next).isFinal();
    }

    boolean isAvailable() {
        return state == RecordState.AVAILABLE && !isChanging();
    }

    boolean isLocked() {
        return state == RecordState.ACQUIRED && !isChanging();
    }

    boolean isAcquiredBy(String member) {
        return isLocked() && memberId.equals(member);
    }

    void acquire(String member, long until) {
        state = RecordState.ACQUIRED;
        deliveryCount++;
        memberId = member;
        lockedUntil = until;
    }

    void renew(long until) {
        lockedUntil = until;
    }

    void stage(StagedAcknowledgement by) {
        state = RecordState.TX_PENDING;
        staged = by;
    }

    /** Returns the record to its member, after the transaction with its acknowledgement was aborted. */
    void unstage(long until) {
        state = RecordState.ACQUIRED;
        staged = null;
        lockedUntil = until;
    }

    /** Changes the state to one in which no member has the record. */
    void moveTo(RecordState to) {
        state = to;
        staged = null;
        memberId = "";
    }
}
