package io.github.kafkatxn.internal.client;

import java.io.IOException;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientConnectionException;
import java.sql.SQLTransientException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The failures of a database that a record does not cause. The methods ignore the causes of an exception. MySQL stands
 * for MariaDB too; both report many failures with a general SQL state, so only their error codes identify them.
 */
public final class SqlFailures {
    private static final List<String> UNAVAILABLE_STATES = List.of(
            "08", // a connection error
            "28", // a rejected login
            "53", // too few resources
            "58", // a failure of the storage or the operating system
            "XX001", // PostgreSQL: corrupt data
            "XX002", // PostgreSQL: a corrupt index
            "57P", // the server shuts down or starts
            "57014", // a statement timeout of PostgreSQL
            "70100", // a statement timeout of MySQL
            "25006", // read-only, as during a failover
            "25P03", // PostgreSQL has ended the session after idle_in_transaction_session_timeout
            "25P04", // PostgreSQL has ended the session after transaction_timeout
            "26000", // PgBouncer has changed the server connection of a prepared statement
            "42P05"); // PgBouncer has reused a server connection that has a statement with this name

    private static final Set<Integer> MYSQL_UNAVAILABLE_CODES = Set.of(
            3, // cannot write a file
            1021, // the disk is full
            1041, // out of memory
            1114, // the tablespace is full
            1135, // cannot create a thread
            1203, // too many connections of the user
            1226, // another limit of the user
            1290, // read-only
            1836, // read-only
            3024); // a statement timeout

    /** A rolled back transaction, and the lock timeouts of PostgreSQL and H2. */
    private static final List<String> CONFLICT_STATES = List.of("40", "55P03", "HYT00");

    /** A changed row, a lock timeout, a changed table, and NOWAIT. */
    private static final Set<Integer> MYSQL_CONFLICT_CODES = Set.of(1020, 1205, 1412, 3572);

    private static final List<String> MIGRATION_STATES = List.of(
            "3F000", // PostgreSQL: no schema
            "42P01", // PostgreSQL: no table
            "42703", // PostgreSQL: no column
            "42704", // PostgreSQL: no type
            "42P10", // PostgreSQL: no index for ON CONFLICT
            "42883", // PostgreSQL: no function
            "42501", // PostgreSQL: no permission
            "2200H", // PostgreSQL: a sequence has no more values
            "42S02", // H2 and MySQL: no table
            "42S03", // H2: no table
            "42S04", // H2: no table
            "42S22", // H2 and MySQL: no column
            "21S01", // MySQL: an INSERT has the wrong number of values
            "21S02", // H2: an INSERT has the wrong number of values
            "90022", // H2: no function
            "90036", // H2: no sequence
            "90079", // H2: no schema
            "90096", // H2: no permission
            "HY004"); // H2: no type

    /** A missing schema, function or permission, or a broken view or trigger. */
    private static final Set<Integer> MYSQL_MIGRATION_CODES = Set.of(1044, 1049, 1142, 1143, 1305, 1356, 1370, 1449);

    /** PostgreSQL reports these failures with an SQL state that a record can cause too. */
    private static final List<String> MIGRATION_MESSAGES = List.of(
            "INSERT has more expressions than target columns",
            "cached plan must not change result type",
            "does not have a replica identity");

    /** These errors have one of the states above, although the values of a record can cause them. */
    private static final List<String> RECORD_MESSAGES = List.of(
            "row-level security",
            "operator does not exist",
            "insufficient data left in message", // a NUL character in the SQL text
            "Unknown column 'NaN'", // the drivers of MySQL write these values of a double into the SQL text
            "Unknown column 'Infinity'");

    private SqlFailures() {}

    /** {@return whether the same statement can succeed later, perhaps after a migration} */
    static boolean isOutage(SQLException e) {
        return (isUnavailable(e) || isConflict(e) || needsMigration(e)) && !hasMessage(e, RECORD_MESSAGES);
    }

    /**
     * {@return whether the database cannot be reached, lacks a resource, has a storage failure, is read-only, or has
     * ended a slow statement}
     *
     * @param e the exception
     */
    public static boolean isUnavailable(SQLException e) {
        return (hasState(e, UNAVAILABLE_STATES) && !isFromStreamParameter(e))
                || hasMySqlCode(e, MYSQL_UNAVAILABLE_CODES)
                // PostgreSQL has no state for some errors of the file system. Extensions use XX000 for invalid values.
                || (hasState(e, List.of("XX000")) && hasMessage(e, List.of(" file \"")))
                || (e instanceof SQLTransientException && !isUnknownToDriver(e))
                || e instanceof SQLNonTransientConnectionException
                || e instanceof SQLRecoverableException
                || isFromGetConnection(e)
                // HikariCP closes a broken connection. Spring then throws the exception of the failed rollback.
                || "Connection is closed".equals(e.getMessage());
    }

    /**
     * {@return whether another transaction is the cause: a deadlock, a serialization failure or a lock timeout}
     *
     * @param e the exception
     */
    public static boolean isConflict(SQLException e) {
        return hasState(e, CONFLICT_STATES) || hasMySqlCode(e, MYSQL_CONFLICT_CODES);
    }

    /**
     * {@return whether a statement or its values are invalid, with an SQL state after which HikariCP closes the
     * connection}
     *
     * @param e the exception
     */
    public static boolean isInvalidAndClosesConnection(SQLException e) {
        return hasState(e, List.of("0A000", "08P01")) && !isOutage(e);
    }

    private static boolean needsMigration(SQLException e) {
        return hasState(e, MIGRATION_STATES)
                || hasMySqlCode(e, MYSQL_MIGRATION_CODES)
                || (hasState(e, List.of("42601", "0A000", "55000")) && hasMessage(e, MIGRATION_MESSAGES));
    }

    /**
     * MariaDB's driver reports each SQL state that it does not know as a transient connection error, such as that of a
     * truncation or a SIGNAL. Unlike the exception of a pool, it has an error code of the server and no cause.
     */
    private static boolean isUnknownToDriver(SQLException e) {
        return e instanceof SQLTransientConnectionException && e.getErrorCode() > 0 && e.getCause() == null;
    }

    /**
     * PostgreSQL's driver uses 58030, the SQL state of a storage failure, if it cannot read a stream of the
     * application.
     */
    private static boolean isFromStreamParameter(SQLException e) {
        return hasState(e, List.of("58030"))
                && e.getCause() instanceof IOException cause
                && Stream.of(cause.getStackTrace())
                        .anyMatch(frame -> frame.getMethodName().equals("read"));
    }

    /** Most connection pools report their timeout without an SQL state. */
    private static boolean isFromGetConnection(SQLException e) {
        return Stream.of(e.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals("getConnection")
                        && frame.getClassName().contains("DataSource"));
    }

    private static boolean hasState(SQLException e, List<String> prefixes) {
        return prefixes.stream().anyMatch(String.valueOf(e.getSQLState())::startsWith);
    }

    private static boolean hasMySqlCode(SQLException e, Set<Integer> codes) {
        return hasState(e, List.of("HY000", "42000")) && codes.contains(e.getErrorCode());
    }

    private static boolean hasMessage(SQLException e, List<String> parts) {
        return parts.stream().anyMatch(String.valueOf(e.getMessage())::contains);
    }
}
