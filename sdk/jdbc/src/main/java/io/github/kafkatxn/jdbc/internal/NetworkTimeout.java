package io.github.kafkatxn.jdbc.internal;

import io.github.kafkatxn.internal.failure.SqlFailures;
import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits how long the library waits for a response on a connection that it has taken from the pool. A query timeout
 * cannot do that, because it needs a server that responds. After this timeout, the driver closes the connection, and a
 * commit is in doubt. Only one thread uses it.
 */
public final class NetworkTimeout {
    /** Well above the query timeout, which ends a wait for a lock and keeps the connection. */
    public static final int SECONDS = 30;

    private static final int MILLIS = SECONDS * 1_000;
    private static final Logger LOG = LoggerFactory.getLogger(NetworkTimeout.class);

    private final Connection connection;

    /** The timeout of the application, while that of the library replaces it. */
    private @Nullable Integer replaced;

    /**
     * Applies the timeout.
     *
     * @throws SQLException if the connection is broken, or if a proxy connects only now and fails
     */
    public NetworkTimeout(Connection connection) throws SQLException {
        this.connection = connection;
        if (tryToApply() instanceof SQLException e && SqlFailures.isUnavailable(e)) {
            throw e;
        }
    }

    /** Applies the timeout again. If the connection is broken, the next statement reports that. */
    public void apply() {
        if (replaced == null) {
            tryToApply();
        }
    }

    /** Keeps a shorter timeout of the application. Returns the failure, because not every wrapper has these methods. */
    private @Nullable Throwable tryToApply() {
        try {
            int current = connection.getNetworkTimeout();
            if (current == 0 || current > MILLIS) {
                connection.setNetworkTimeout(Runnable::run, MILLIS);
                replaced = current;
            }
            return null;
        } catch (SQLException | RuntimeException | AbstractMethodError e) {
            LOG.debug("Could not set the network timeout of a database connection", e);
            return e;
        }
    }

    /** Restores the timeout of the application. Call it before the application or the pool gets the connection. */
    public void restore() {
        Integer original = replaced;
        replaced = null;
        if (original != null) {
            try {
                connection.setNetworkTimeout(Runnable::run, original);
            } catch (SQLException | RuntimeException e) {
                LOG.debug("Could not restore the network timeout of a broken database connection", e);
            }
        }
    }
}
