package io.github.kafkatxn.internal.time;

import java.time.Duration;

/**
 * Decides whether the brokers are so distant that a transaction sends its offsets while its records are in flight. That
 * saves a round trip. With near brokers it costs more than it saves: both requests add partitions to the transaction at
 * the same time, and the coordinator makes one of them retry. This class has no thread and no clock.
 */
public final class BrokerDistance {
    /** EndTxn needs two round trips. That is below 1 ms on one machine, and about 5 ms between zones. */
    private static final long SLOW_COMMIT = Duration.ofMillis(4).toNanos();

    /** A single stall of the JVM or of a broker does not make them distant. */
    private static final int SLOW_COMMITS = 3;

    /** A quick commit proves that the brokers were near, so the next slow ones probably come from load. */
    private static final int SLOW_COMMITS_AFTER_A_QUICK_ONE = 8;

    private int missingSlowCommits = SLOW_COMMITS;

    /** {@return whether near brokers without load answer a commit sooner} */
    public static boolean isSlow(long commitNanos) {
        return commitNanos > SLOW_COMMIT;
    }

    /** The coordinator has needed this long to answer a commit. */
    public void commitTook(long nanos) {
        missingSlowCommits = isSlow(nanos) ? Math.max(0, missingSlowCommits - 1) : SLOW_COMMITS_AFTER_A_QUICK_ONE;
    }

    /**
     * A transaction was not committed. If a record hangs, offsets beside it block the group's next owner of the input.
     * So in an outage, only the first transaction does that.
     */
    public void transactionFailed() {
        missingSlowCommits = Math.max(missingSlowCommits, SLOW_COMMITS);
    }

    public boolean isDistant() {
        return missingSlowCommits == 0;
    }
}
