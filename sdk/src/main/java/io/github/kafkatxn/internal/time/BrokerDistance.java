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

    private int slowInARow;

    /** The coordinator has needed this long to answer a commit. */
    public void commitTook(long nanos) {
        slowInARow = nanos > SLOW_COMMIT ? Math.min(SLOW_COMMITS, slowInARow + 1) : 0;
    }

    /**
     * A transaction was not committed. If a record hangs, offsets beside it block the group's next owner of the input.
     * So in an outage, only the first transaction does that.
     */
    public void transactionFailed() {
        slowInARow = 0;
    }

    public boolean isDistant() {
        return slowInARow == SLOW_COMMITS;
    }
}
