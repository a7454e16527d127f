package io.github.kafkatxn.jdbc;

import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when the processor stops adding records to a database transaction. A transaction of many records locks rows
 * in an order that the application cannot choose, so it can deadlock with other transactions. After a conflict or a
 * suspected deadlock, each record gets a transaction of its own for a while. Thread-safe.
 */
final class BatchLimit {
    private static final Logger LOG = LoggerFactory.getLogger(JdbcTransform.class);
    private static final Duration LONGEST_BATCH = Duration.ofMillis(50);
    private static final Duration WITHOUT_BATCHES = Duration.ofSeconds(30);

    /** PostgreSQL ends a deadlock after one second. The transaction that survives notices only the wait. */
    static final Duration DEADLOCK_WAIT = Duration.ofMillis(800);

    private final boolean batchesAllowed;
    private volatile long noBatchesUntil = System.nanoTime();

    BatchLimit(boolean batchesAllowed) {
        this.batchesAllowed = batchesAllowed;
    }

    /** {@return whether a transaction that began at this {@link System#nanoTime()} must end} */
    boolean isReached(long begun) {
        long now = System.nanoTime();
        return !batchesAllowed || now - noBatchesUntil < 0 || now - begun > LONGEST_BATCH.toNanos();
    }

    /** A transaction of several records has conflicted with another transaction. */
    void conflict(String topic) {
        noBatchesUntil = System.nanoTime() + WITHOUT_BATCHES.toNanos();
        LOG.info(
                "Records of {} seem to compete with other transactions for rows, or call a method that runs outside"
                        + " of their transaction. Each record gets a database transaction of its own for {} s",
                topic,
                WITHOUT_BATCHES.toSeconds());
    }
}
