package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.jdbc.internal.JdbcTransaction;
import io.github.kafkatxn.jdbc.internal.ManagedDataSources;
import io.github.kafkatxn.jdbc.internal.NetworkTimeout;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;

/** A transaction on a connection of a {@link DataSource}. */
final class ConnectionTransaction implements JdbcTransaction {
    private final DataSource dataSource;
    private final Connection connection;
    private final NetworkTimeout networkTimeout;
    private final boolean autoCommit;
    private boolean committed;

    ConnectionTransaction(DataSource dataSource) throws SQLException {
        this.dataSource = dataSource;
        connection = dataSource.getConnection();
        try {
            networkTimeout = new NetworkTimeout(connection);
            try {
                autoCommit = connection.getAutoCommit();
                connection.setAutoCommit(false);
            } catch (SQLException | RuntimeException e) {
                networkTimeout.restore();
                throw e;
            }
        } catch (SQLException | RuntimeException e) {
            try (connection) {
                throw e;
            }
        }
    }

    @Override
    public Connection connection() {
        return connection;
    }

    @Override
    public NetworkTimeout networkTimeout() {
        return networkTimeout;
    }

    @Override
    public void checkParticipants(Connection transformConnection) {
        ManagedDataSources.rejectUnmanaged(dataSource);
    }

    @Override
    public void commit() throws SQLException {
        connection.commit();
        committed = true;
    }

    @Override
    public void close() throws SQLException {
        try (connection) {
            networkTimeout.apply();
            try {
                if (!committed) {
                    connection.rollback();
                }
                connection.setAutoCommit(autoCommit);
            } finally {
                networkTimeout.restore();
            }
        }
    }
}
