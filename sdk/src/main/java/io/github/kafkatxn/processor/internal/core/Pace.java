package io.github.kafkatxn.processor.internal.core;

import java.time.Duration;

/**
 * Decides how much a transaction attempts, and how much time it gets. Each {@link Symptom} lowers the pace, and quick
 * commits raise it again. In a share group, quick outputs raise it even if the input is refused. Both producers of a
 * lane have the same pace.
 */
public final class Pace {
    static final int RECORDS_AT_ONCE = 1_000;

    private static final int SMALL_TRANSACTION = 10;
    private static final int COMMITS_ONE_BY_ONE = 4;
    private static final int COMMITS_WITH_MORE_TIME = 100;
    private static final long LONGEST_TIMEOUT = Duration.ofMinutes(1).toNanos();
    private static final long TIME_IN_PARTS = Duration.ofMinutes(5).toNanos();

    /** With a shorter round trip, early offsets collide with the outputs at the coordinator, and that costs more. */
    private static final long DISTANT = Duration.ofMillis(8).toNanos();

    private static final int COMMITS_TO_BE_DISTANT = 8;

    /**
     * Why a transaction has failed, if no single record is known to be the cause. Each one includes the earlier ones.
     */
    public enum Symptom {
        /** Small transactions follow, which flush after each record. That shows which record is invalid or slow. */
        UNCLEAR,
        /** The brokers have not answered in time. The timeouts double. */
        SLOW,
        /**
         * The producer had also split record batches, so an output may be too large. Before the timeouts double, the
         * producers flush large and tiny outputs separately.
         */
        SLOW_AFTER_SPLIT
    }

    private final CoreSettings settings;
    private final int largest;
    private int maxRecords;
    private int timeFactor = 1;
    private long largestTimeFactor;

    /** Since the last symptom or, once the transactions are large again, since the last slow commit. */
    private long quickCommits = COMMITS_ONE_BY_ONE;

    private long inPartsUntil = Times.AT_ONCE;

    /** How many commits in a row have taken longer than {@link #DISTANT}. */
    private long distantCommits;

    Pace(CoreSettings settings, int largest) {
        this.settings = settings;
        this.largest = largest;
        this.maxRecords = largest;
        this.largestTimeFactor = largestUsefulFactor();
    }

    private long largestUsefulFactor() {
        return LONGEST_TIMEOUT / settings.transactionTimeout().toNanos();
    }

    /** {@return whether the next attempt has more time than this one had} */
    boolean failed(TransactionContents transaction, Symptom symptom, long now) {
        maxRecords = SMALL_TRANSACTION;
        quickCommits = 0;
        boolean needsTime = symptom == Symptom.SLOW;
        if (symptom == Symptom.SLOW_AFTER_SPLIT) {
            needsTime = transaction.sendsInParts;
            inPartsUntil = now + TIME_IN_PARTS;
            transaction.last.forEach(
                    (queue, last) -> queue.suspectsBefore = Math.max(queue.suspectsBefore, last.number + 1));
        }
        if (needsTime && 2L * transaction.timeFactor <= largestTimeFactor) {
            timeFactor = Math.max(timeFactor, 2 * transaction.timeFactor);
        }
        return timeFactor > transaction.timeFactor;
    }

    void roundTrip(long nanos) {
        distantCommits = nanos > DISTANT ? distantCommits + 1 : 0;
    }

    void committed(TransactionContents transaction, long now) {
        if (hasFlushedQuickly(transaction)) {
            growBeyond(transaction);
            quickCommits++;
        }
        if (now - transaction.begunAt >= settings.transactionTimeout().toNanos() / 2) {
            quickCommits = Math.min(quickCommits, COMMITS_ONE_BY_ONE);
        }
        if (quickCommits >= COMMITS_WITH_MORE_TIME) {
            timeFactor = 1;
            largestTimeFactor = largestUsefulFactor();
        }
    }

    /** Delivered outputs show how large a transaction may be. Only commits show that it needs less time. */
    void inputRefused(TransactionContents transaction) {
        if (hasFlushedQuickly(transaction)) {
            growBeyond(transaction);
            if (sendsOneByOne()) {
                quickCommits++;
            }
        }
    }

    /** After a slow flush, a larger transaction could time out again. */
    private boolean hasFlushedQuickly(TransactionContents transaction) {
        return transaction.flushNanos <= settings.callTimeout().toNanos() / 5 * transaction.timeFactor;
    }

    /** With a larger step, the next transaction could time out again. */
    private void growBeyond(TransactionContents transaction) {
        maxRecords = Math.min(largest, Math.max(maxRecords, 2 * transaction.records.size()));
    }

    /** The timeouts do not grow this far again until the brokers have been quick for a while. */
    void timeRejected(int factor) {
        largestTimeFactor = Math.min(largestTimeFactor, factor / 2);
        timeFactor = Math.min(timeFactor, factor / 2);
    }

    TransactionContents begin(int producer, int factor, Packing packing, long now) {
        TransactionContents transaction = new TransactionContents(
                producer, now, settings.transactionTimeout().toNanos() * factor, factor, now < inPartsUntil, packing);
        transaction.sendsOffsetsEarly = distantCommits >= COMMITS_TO_BE_DISTANT && !sendsOneByOne();
        return transaction;
    }

    /** {@return how many more records a transaction may take} The first record is always allowed. */
    int room(TransactionContents transaction, long now) {
        int limit = transaction.packing == Packing.ORDINARY ? maxRecords : 1;
        return transaction.isOld(now) && !transaction.records.isEmpty() ? 0 : limit - transaction.records.size();
    }

    boolean sendsOneByOne() {
        return quickCommits < COMMITS_ONE_BY_ONE;
    }

    int timeFactor() {
        return timeFactor;
    }
}
