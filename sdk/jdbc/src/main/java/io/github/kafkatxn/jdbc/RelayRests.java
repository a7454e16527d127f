package io.github.kafkatxn.jdbc;

import java.time.Duration;

/**
 * Decides how long the relay rests after it has found the table empty. Soon after a batch, more rows are likely, so it
 * looks more often than each poll interval. This class has no thread and no clock; each time is a value of
 * {@code System.nanoTime()}.
 */
final class RelayRests {
    private static final long EAGER = Duration.ofMillis(500).toNanos();

    /** The looks then take at most a tenth of a connection's time, unless the poll interval already takes more. */
    private static final int RESTS_FOR_A_LOOK = 9;

    /** An application that has chosen a long interval to spare its database keeps that proportion. */
    private static final int SHORTEST_PART = 10;

    private final long interval;
    private boolean hasSent;
    private long sentAt;

    RelayRests(Duration pollInterval) {
        this.interval = pollInterval.toNanos();
    }

    void batchSent(long now) {
        hasSent = true;
        sentAt = now;
    }

    /** {@return the rest after a look that has found no row} */
    Duration afterLook(long begunAt, long now) {
        boolean isEager = hasSent && now - sentAt < EAGER;
        long paced = Math.max(interval / SHORTEST_PART, RESTS_FOR_A_LOOK * (now - begunAt));
        return Duration.ofNanos(isEager ? Math.min(interval, paced) : interval);
    }
}
