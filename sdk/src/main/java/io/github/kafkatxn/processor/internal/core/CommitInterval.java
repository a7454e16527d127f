package io.github.kafkatxn.processor.internal.core;

import java.time.Duration;

/** Decides how long a transaction collects records. */
final class CommitInterval {
    /** During a backlog, a transaction sends at least this long. With fewer commits, the lane catches up sooner. */
    private static final long BACKLOG = Duration.ofMillis(50).toNanos();

    /** While this many records wait, here or at the brokers, a longer transaction delays none of them much more. */
    private static final long DEEP_RECORDS = 5_000;

    private static final long DEEP_BACKLOG = Duration.ofMillis(250).toNanos();

    /**
     * A commit writes a replicated marker to each of its partitions, so a lane writes about one marker in this time.
     */
    private static final long PER_PARTITION = Duration.ofMillis(1).toNanos();

    private static final long WIDEST = Duration.ofMillis(100).toNanos();

    private final MemoryBudget memory;
    private final long shortest;
    private final long longest;
    private long current;
    private long start = Times.AT_ONCE;

    CommitInterval(CoreSettings settings, MemoryBudget memory) {
        this.memory = memory;
        this.shortest = settings.commitInterval().toNanos();
        this.longest = settings.adaptsInterval()
                ? Math.min(WIDEST, settings.transactionTimeout().toNanos() / 4)
                : shortest;
        this.current = shortest;
    }

    /** A transaction with records accepts no more of them. */
    void ended(long now) {
        start = now;
    }

    /** The last transaction has written to this many partitions. */
    void touched(int partitions) {
        current = Math.max(shortest, Math.min(longest, partitions * PER_PARTITION));
    }

    /**
     * The interval begins again, and is as long as during a backlog. Quick transforms of one acquisition then need only
     * one transaction, which ends as soon as the input is exhausted.
     */
    void restart(long now) {
        start = now + Math.max(0, BACKLOG - current);
    }

    long endOf(TransactionContents transaction, long now) {
        int size = transaction.records.size();
        boolean hasFullStep = transaction.bytes >= transaction.maxBytes || transaction.acknowledgedBytes > 0;
        long usual = start + current;
        if (size < Pace.RECORDS_AT_ONCE && !hasFullStep) {
            return usual;
        }
        if (memory.leavesRoomToFetch(transaction) && memory.comingRecords(now) >= DEEP_RECORDS) {
            return Math.max(usual, transaction.begunAt + DEEP_BACKLOG);
        }
        return memory.records() > size ? Math.max(usual, transaction.begunAt + BACKLOG) : usual;
    }

    /**
     * {@return whether the producer must not send yet} With many partitions, early requests would each add a few
     * partitions to the transaction, and write a small record batch to each. That costs the brokers more than the
     * markers.
     */
    boolean holdsOutputs(long now) {
        return current > shortest && now < start + current && memory.records() < Pace.RECORDS_AT_ONCE;
    }
}
