package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.time.Deadline;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the waiting rows of an outbox on demand. The query has a thread of its own, so that a database that does not
 * respond cannot block the other meters of the application. Thread-safe.
 */
final class OutboxBacklog {
    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);
    private static final Duration WAIT = Duration.ofMillis(500);
    private static final Duration REUSE = Duration.ofSeconds(1);
    private static final Duration STALE = Duration.ofSeconds(Sql.TIMEOUT_SECONDS);
    private static final Sample UNKNOWN = new Sample(Double.NaN, Double.NaN);

    record Sample(double rows, double oldestSeconds) {}

    private final String name;
    private final OutboxSchema schema;
    private final RowAges ages = new RowAges();
    private volatile Sample latest = UNKNOWN;
    private @Nullable Thread query;
    private long started;

    OutboxBacklog(String name, OutboxSchema schema) {
        this.name = name;
        this.schema = schema;
    }

    /** {@return the current values, the previous ones if the query is slow, or NaN if it fails or hangs} */
    synchronized Sample sample() {
        if (query == null || (!query.isAlive() && new Deadline(started, REUSE).hasPassed())) {
            started = System.nanoTime();
            query = new Thread(this::measure, "kafka-txn-outbox-backlog " + name);
            query.setDaemon(true);
            query.start();
        }
        new Deadline(started, WAIT).join(query);
        return new Deadline(started, STALE).hasPassed() ? UNKNOWN : latest;
    }

    private void measure() {
        try {
            latest = schema.inTransaction(
                            sql -> sql.query("SELECT COUNT(*), MIN(id), MAX(id) FROM #outbox", this::read))
                    .getFirst();
        } catch (SQLException | RuntimeException e) {
            latest = UNKNOWN;
            LOG.debug("{}: could not count the rows of {}", name, schema.table("outbox"), e);
        }
    }

    private Sample read(ResultSet row) throws SQLException {
        long rows = row.getLong(1);
        Duration age =
                rows == 0 ? ages.observeEmpty() : ages.observe(row.getLong(2), row.getLong(3), System.nanoTime());
        return new Sample((double) rows, age.toMillis() / 1e3);
    }
}
