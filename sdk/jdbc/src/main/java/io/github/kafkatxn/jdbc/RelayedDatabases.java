package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.time.Deadline;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a record for a database that has the tables of an outbox but no relay, such as a tenant's behind a routing
 * data source. Another URL alone proves nothing: a second pool can lead to the database of the relay, and a tenant can
 * have an outbox of its own. Both then have the row of a relay. Thread-safe.
 */
final class RelayedDatabases {
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(2);

    /** Empty until a thread of the outbox has connected. */
    private final Set<String> urls = ConcurrentHashMap.newKeySet();

    private @Nullable Deadline firstConnection;

    /** The relay of this or another outbox reads the database of this connection. */
    void add(Sql sql) throws SQLException {
        if (urls.add(url(sql))) {
            synchronized (this) {
                notifyAll();
            }
        }
    }

    /** Runs no statement if the connection has the URL of the relay, or before the first connection. */
    void require(Sql sql) throws SQLException {
        if (urls.isEmpty() || urls.contains(url(sql))) {
            return;
        }
        if (sql.query("SELECT 1 FROM #relay", _ -> true).isEmpty()) {
            throw new IllegalStateException("No relay would send this record: the connection has another URL than the"
                    + " data source of the outbox, and no relay has run in its database. Give each database, such as"
                    + " each target of a routing DataSource, its own Outbox, and start it before the first request");
        }
        add(sql);
    }

    /**
     * Waits until a thread of the outbox has connected. All calls share one short wait, because the caller may hold the
     * connection that the relay needs.
     */
    void awaitFirstConnection() {
        if (urls.isEmpty()) {
            synchronized (this) {
                if (firstConnection == null) {
                    firstConnection = Deadline.in(LONGEST_WAIT);
                }
                firstConnection.await(this, () -> !urls.isEmpty());
            }
        }
    }

    private static String url(Sql sql) throws SQLException {
        return String.valueOf(sql.connection().getMetaData().getURL());
    }
}
