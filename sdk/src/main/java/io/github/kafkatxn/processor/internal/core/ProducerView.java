package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.internal.core.failure.Fate;
import java.time.Duration;
import java.util.List;

/**
 * The core as the two producers see it, 0 and 1. A {@link CommitProtocol} ends each transaction, and only it calls the
 * methods that are not public.
 */
public final class ProducerView extends CoreView {
    /** More than a share group acquires, and more than arrive during one commit at moderate rates. */
    private static final int BACKLOG_RECORDS = 3_000;

    ProducerView(LaneCore core) {
        super(core);
    }

    /** {@return whether an idle producer now has the turn, and must {@link #begin} a transaction} */
    public boolean takeTurn(int producer, long now) {
        boolean due = turnAt(producer) <= now;
        if (due) {
            core.turns.take(producer);
        }
        return due;
    }

    /** {@return when an idle producer must call {@link #takeTurn}, unless there are {@code changes} before} */
    public long turnAt(int producer) {
        return core.commits() ? core.turns.turnAt(producer) : Times.NEVER;
    }

    /** {@return how a producer must send the transaction for which it has taken the turn} */
    public Packing packing(int producer) {
        return core.turns.packing(producer);
    }

    /** Begins the transaction of a producer that was created with this {@link #timeFactor} and its {@link #packing}. */
    public TransactionContents begin(int producer, int timeFactor, long now) {
        TransactionContents transaction = core.pace.begin(producer, timeFactor, core.turns.packing(producer), now);
        transaction.maxBytes = core.quota.step();
        transaction.lingers = core.memory.records() >= BACKLOG_RECORDS || core.acquisitions.isInUse();
        return transaction;
    }

    public SendStep nextStep(TransactionContents transaction, long now) {
        return core.commits()
                ? core.turns.next(transaction, core.phase == Phase.STOPPING, core.isExhausted(), now)
                : new SendStep.End();
    }

    /**
     * The brokers have acknowledged all outputs that a transaction has so far.
     *
     * @param throttle the longest recent delay of its producer because of a quota
     */
    public void acknowledged(TransactionContents transaction, Duration throttle, long now) {
        core.turns.acknowledged(transaction, throttle, now);
    }

    /** A request with the offsets has had no response. It must not overwrite those of the next transaction. */
    public void offsetsUnanswered(TransactionContents transaction) {
        transaction.offsetsMayArriveLate = true;
    }

    /** Discards the outputs of a record of this transaction, or of {@link #readyToSend}. The transaction must abort. */
    void rejected(TransactionContents transaction, BufferedRecord record, Throwable reason) {
        core.turns.mustAbort(transaction.producer);
        core.transforms.rejected(transaction, record, reason);
        core.scheduler.memoryFreed();
    }

    /**
     * The dead letter or the move of a record is too large, so its transaction must abort. The record gets the next
     * {@link Packing}. A move that has had them all gets the next place.
     */
    void tooLarge(TransactionContents transaction, BufferedRecord record) {
        core.turns.mustAbort(transaction.producer);
        Packing next = record.packing.next(record.result.fate());
        if (next != null) {
            record.packing = next;
        } else {
            core.transforms.tooLarge(record, (Fate.Retry) record.result.fate());
            core.scheduler.memoryFreed();
        }
    }

    /** {@return the records that the producer with the turn would send next} */
    List<BufferedRecord> readyToSend() {
        return core.partitions.stream().flatMap(PartitionQueue::readyToSend).toList();
    }

    /** Lowers the {@link Pace}. Returns whether the next attempt has more time than this transaction had. */
    boolean slowDown(TransactionContents transaction, Pace.Symptom symptom, long now) {
        return core.pace.failed(transaction, symptom, now);
    }

    /** The brokers have acknowledged all outputs, but the input cannot commit. May raise the {@link Pace}. */
    void inputRefused(TransactionContents transaction) {
        core.pace.inputRefused(transaction);
    }

    /** {@return by how much a producer must multiply its transaction timeout and its call timeout} */
    public int timeFactor() {
        return core.pace.timeFactor();
    }

    /** With this factor above 1, the transaction timeout exceeds the maximum of the brokers. */
    public void timeRejected(int factor) {
        core.pace.timeRejected(factor);
    }

    /** {@return whether a producer whose transaction has failed must wait before it calls {@code notCommitted}} */
    public boolean waitsForPrevious(int producer) {
        return core.commits() && core.turns.waitsForPrevious(producer);
    }

    /** {@return whether a producer that has sent its offsets early must wait before it calls {@code handOver}} */
    boolean waitsToHandOver(int producer) {
        return core.commits() && core.turns.waitsToHandOver(producer);
    }

    /** The outputs of the transaction that has the turn have reached this many partitions. */
    void touched(int partitions) {
        core.interval.touched(partitions);
    }

    /** A transaction has its outputs and its offsets. */
    void commitBegins() {
        core.trickle.commitBegins();
        core.changes++;
    }

    /** A commit has taken this long, on a connection that could send offsets beside outputs. */
    void roundTrip(long nanos) {
        core.pace.roundTrip(nanos);
    }

    /** A commit has failed. The next transaction must not block the question about it. */
    void inDoubt(TransactionContents transaction) {
        core.turns.inDoubt(transaction.producer);
        core.changes++;
    }

    /**
     * The brokers have acknowledged all outputs. Fixes the offsets unless they were sent early, and gives the turn to
     * the other producer.
     *
     * @return false if the transaction must be aborted
     */
    boolean handOver(TransactionContents transaction, long flushBegan, long now) {
        transaction.flushNanos = now - flushBegan;

        core.changes++;
        return core.commits() && core.turns.handOver(transaction, now);
    }

    void committed(TransactionContents transaction, long now) {
        core.turns.committed(transaction, now);
        core.transforms.committed(transaction, now);
        core.room.committed(transaction, now);
        core.scheduler.memoryFreed();
        core.changes++;
    }

    /** The transaction of this producer is aborted. Its outputs are sent again, but not before this time. */
    void notCommitted(int producer, long retryAt) {
        if (core.commits()) {
            core.turns.notCommitted(producer, retryAt);
            core.changes++;
        }
    }

    /** {@return whether a transaction may still reach its commit} */
    public boolean commits() {
        return core.commits();
    }

    /** The lane stops, and a producer cannot continue. No further transaction reaches its commit. */
    public void endCommits() {
        core.advanceTo(Phase.NO_COMMITS);
    }
}
