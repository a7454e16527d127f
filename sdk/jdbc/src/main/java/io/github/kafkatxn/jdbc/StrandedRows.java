package io.github.kafkatxn.jdbc;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.config.ConfigException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports rows that wait in another schema, because an earlier relay of this outbox has chosen the tables there. It
 * does not send them: that schema may belong to another deployment, which has the same name and other brokers.
 *
 * <p>If other schemas have the tables, a thread of its own reads them, so that their locks cannot delay the relay.
 * Thread-safe.
 */
final class StrandedRows {
    private static final Logger LOG = LoggerFactory.getLogger(Outbox.class);

    /** Limits the load on a database with thousands of tenants. */
    private static final Duration PAUSE_PER_SCHEMA = Duration.ofMillis(50);

    private final String name;
    private final Database database;
    private final Duration takeoverAfter;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final AtomicBoolean watching = new AtomicBoolean();

    /** By table prefix, the state at the last check if rows were waiting. */
    private final Map<String, Waiting> waiting = new ConcurrentHashMap<>();

    /** The table prefixes whose state has not changed between two checks. */
    private final Set<String> stranded = new ConcurrentSkipListSet<>();

    private record Waiting(long oldestId, long heartbeat, boolean released) {}

    StrandedRows(String name, Database database, Duration takeoverAfter) {
        this.name = name;
        this.database = database;
        this.takeoverAfter = takeoverAfter;
    }

    /** Checks the tables with these prefixes until {@link #close()}. A second call has no effect. */
    void watch(List<String> prefixes) {
        if (!watching.getAndSet(true) && !prefixes.isEmpty()) {
            Thread thread = new Thread(() -> run(new ArrayList<>(prefixes)), "kafka-txn-outbox-schemas " + name);
            thread.setDaemon(true);
            thread.start();
        }
    }

    private void run(List<String> prefixes) {
        long pause = Math.max(takeoverAfter.toMillis(), PAUSE_PER_SCHEMA.toMillis() * prefixes.size());
        try {
            do {
                prefixes.removeIf(prefix -> closed.getCount() == 0 || !check(prefix));
            } while (!prefixes.isEmpty() && !closed.await(pause, TimeUnit.MILLISECONDS));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** {@return false if the tables are gone, or the user may not read them} */
    private boolean check(String prefix) {
        Waiting now = null;
        boolean readable = true;
        try {
            now = database.inPlainTransaction(sql -> {
                        sql.avoidSerializable();
                        return read(new Sql(sql.connection(), prefix));
                    })
                    .orElse(null);
        } catch (SQLException | RuntimeException e) {
            LOG.debug("{}: could not read {}outbox", name, prefix, e);
            if (!SqlErrors.isMissingTable(e)) {
                return true;
            }
            readable = false;
        }
        Waiting before = now == null ? waiting.remove(prefix) : waiting.put(prefix, now);
        if (now == null || !now.equals(before)) {
            stranded.remove(prefix);
        } else if (stranded.add(prefix)) {
            LOG.warn("{}: {}", name, describe(prefix));
        }
        return readable;
    }

    private Optional<Waiting> read(Sql sql) throws SQLException {
        return sql
                .query(
                        "SELECT transactional_id, (SELECT MIN(id) FROM #outbox), heartbeat, owner_id FROM #relay",
                        row -> OutboxTables.outboxOf(row.getString(1)).equals(name) && row.getObject(2) != null
                                ? Optional.of(new Waiting(row.getLong(2), row.getLong(3), row.getString(4) == null))
                                : Optional.<Waiting>empty())
                .stream()
                .flatMap(Optional::stream)
                .findFirst();
    }

    Optional<Throwable> failure() {
        return stranded.stream().findFirst().map(prefix -> new ConfigException(describe(prefix)));
    }

    private String describe(String quotedPrefix) {
        String prefix = quotedPrefix.replaceAll("[\"`]", "");
        return "The table " + prefix + "outbox has rows of the outbox " + name + ", but no relay sends them. This relay"
                + " uses the tables of another schema, which was the current one of its first connection. If the rows"
                + " belong to this application, run the outbox with the table prefix " + prefix + " until that table is"
                + " empty. In any case, put a schema before the table prefix, so that each start uses the same tables";
    }

    /** A short job ends before the second check, so this method also reports the result of the first one. */
    void close() {
        closed.countDown();
        waiting.forEach((prefix, state) -> {
            if (state.released() && !stranded.contains(prefix)) {
                LOG.warn("{}: {}", name, describe(prefix));
            }
        });
    }
}
