package io.github.kafkatxn.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigException;

/**
 * Runs the statements of this library on a connection. They name tables as {@code #outbox}; {@code #} is the prefix.
 */
record Sql(Connection connection, String tablePrefix) {
    /** A paused instance can hold a lock for a long time. Other partitions must continue meanwhile. */
    static final int TIMEOUT_SECONDS = 10;

    interface SqlFunction<A, T> {
        T apply(A argument) throws SQLException;
    }

    private interface Cleanup extends AutoCloseable {
        @Override
        void close() throws SQLException;
    }

    /** {@return the ids, separated by commas} */
    static String list(Collection<Long> ids) {
        return ids.stream().map(String::valueOf).collect(Collectors.joining(","));
    }

    /**
     * {@return the text as it stands in a statement for an operator} In MySQL and MariaDB, the {@code sql_mode} of the
     * operator's session decides whether two backslashes in a literal are one or two. Their first character is a
     * backslash in each mode, and in each other database.
     */
    static String literal(String text) {
        String quoted = "'" + text.replace("'", "''") + "'";
        return text.contains("\\") ? "CONCAT(" + quoted.replace("\\", "', LEFT('\\\\', 1), '") + ")" : quoted;
    }

    String product() throws SQLException {
        return connection.getMetaData().getDatabaseProductName();
    }

    boolean isPostgres() throws SQLException {
        return product().equals("PostgreSQL");
    }

    boolean isMySql() throws SQLException {
        return Set.of("MySQL", "MariaDB").contains(product());
    }

    boolean delaysWritesToH2File() throws SQLException {
        String delayed = "SELECT 1 FROM INFORMATION_SCHEMA.SETTINGS WHERE SETTING_NAME = 'WRITE_DELAY'"
                + " AND SETTING_VALUE <> '0' AND DATABASE_PATH() IS NOT NULL";
        return product().equals("H2") && !query(delayed, _ -> true).isEmpty();
    }

    /**
     * Makes the commit wait until this transaction and all earlier ones are on disk. Kafka must not contain the result
     * of a transaction that a crash of the database can undo. Only PostgreSQL has such a setting for one transaction.
     */
    void requireDurableCommit() throws SQLException {
        if (isPostgres()) {
            query(
                    "SELECT set_config('synchronous_commit', 'on', true)"
                            + " WHERE current_setting('synchronous_commit') = 'off'",
                    _ -> true);
        }
    }

    /**
     * Lowers the level SERIALIZABLE for this transaction, and must be its first call. At that level, a query of MySQL
     * waits for uncommitted rows, and PostgreSQL aborts transactions because of the rows that they have read.
     *
     * <p>Also ends a transaction that a statement of the pool has begun, if its snapshot could hide committed rows.
     */
    void avoidSerializable() throws SQLException {
        int level = isPostgres() || isMySql() ? connection.getTransactionIsolation() : Connection.TRANSACTION_NONE;
        if (level >= Connection.TRANSACTION_REPEATABLE_READ) {
            connection.commit();
        }
        if (level == Connection.TRANSACTION_SERIALIZABLE) {
            if (isPostgres()) {
                update("SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
            } else {
                // With binlog_format=STATEMENT, MySQL rejects changes at READ COMMITTED.
                update("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
                // Otherwise, if the next statement fails, the level would apply to the next user of the connection.
                update("START TRANSACTION");
            }
        }
    }

    /**
     * Makes the later queries of this transaction read from the primary. A proxy such as Pgpool-II sends them to a
     * standby until the transaction has written. This write changes no row, so its commit does not wait for the disk.
     */
    void usePrimary(String table, String column) throws SQLException {
        update("UPDATE " + table + " SET " + column + " = " + column + " WHERE 1 = 0");
    }

    /** PostgreSQL never returns uncommitted rows, whatever the isolation level. */
    void requireCommittedReads() throws SQLException {
        if (!isPostgres() && connection.getTransactionIsolation() == Connection.TRANSACTION_READ_UNCOMMITTED) {
            throw new ConfigException(
                    "The data source has the isolation level READ UNCOMMITTED, so the outbox would send"
                            + " records of transactions that roll back. Set READ COMMITTED or a higher level");
        }
    }

    /** {@return the number of changed rows} */
    int update(String sql, Object... parameters) throws SQLException {
        return run(sql, parameters, PreparedStatement::executeUpdate);
    }

    <T> List<T> query(String sql, SqlFunction<ResultSet, T> reader, Object... parameters) throws SQLException {
        return run(sql, parameters, statement -> {
            try (ResultSet rows = statement.executeQuery()) {
                List<T> all = new ArrayList<>();
                while (rows.next()) {
                    all.add(reader.apply(rows));
                }
                return all;
            }
        });
    }

    @SuppressWarnings("try") // Unlike a finally block, the resource cannot hide the exception of the statement.
    private <T> T run(String sql, Object[] parameters, SqlFunction<PreparedStatement, T> execution)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql.replace("#", tablePrefix))) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setObject(i + 1, parameters[i]);
            }
            int timeout = statement.getQueryTimeout();
            statement.setQueryTimeout(TIMEOUT_SECONDS);
            // H2 applies the timeout to all later statements of the connection.
            try (Cleanup restore = () -> statement.setQueryTimeout(timeout)) {
                return execution.apply(statement);
            }
        }
    }
}
