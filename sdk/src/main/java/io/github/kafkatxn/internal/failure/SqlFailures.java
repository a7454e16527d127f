package io.github.kafkatxn.internal.failure;

import java.io.IOException;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientConnectionException;
import java.sql.SQLTransientException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Tells which failures of a database a record causes. The methods ignore the causes of an exception. MySQL stands for
 * MariaDB too; both report many failures with a general SQL state, so only their error codes identify them.
 *
 * <p>Servers translate their messages, so no rule may depend on their words. If a state of PostgreSQL has several
 * meanings, the {@link PostgresOrigin} decides.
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
            "25P03", // PostgreSQL has ended the session after idle_in_transaction_session_timeout
            "25P04", // PostgreSQL has ended the session after transaction_timeout
            "26000", // PgBouncer has changed the server connection of a prepared statement
            "42P05"); // PgBouncer has reused a server connection that has a statement with this name

    private static final Set<Integer> MYSQL_UNAVAILABLE_CODES = Set.of(
            3, // cannot write a file
            1021, // the disk is full
            1030, // the storage engine has failed, for example because the disk is full
            1041, // out of memory
            1114, // the tablespace is full
            1135, // cannot create a thread
            1203, // too many connections of the user
            1226, // another limit of the user
            3024, // a statement timeout
            9001); // ProxySQL reaches no server

    /**
     * PostgreSQL assigns no more ids before a wraparound. Elsewhere, the state 54000 means that a value is too large.
     */
    private static final Set<String> WRAPAROUND_ROUTINES = Set.of("GetNewTransactionId", "GetNewMultiXactId");

    /**
     * The number with which a storage engine of MySQL rejects a large row. MariaDB's driver also names its connection.
     */
    private static final Pattern ROW_TOO_LARGE = Pattern.compile("(?<!conn=)\\b139\\b");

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

    /** A record can cause these states too, but not in these routines of PostgreSQL. */
    private static final Map<String, String> MIGRATION_ROUTINES = Map.of(
            "42601", "transformInsertRow", // an INSERT has the wrong number of values
            "0A000", "RevalidateCachedQuery", // the columns of a prepared statement have changed
            "55000", "CheckCmdReplicaIdentity"); // a published table has no replica identity

    /** In these routines of PostgreSQL, the values of a record can cause one of the states above. */
    private static final Map<String, String> RECORD_ROUTINES = Map.of(
            "42501", "ExecWithCheckOptions", // row-level security rejects the row
            "42883", "op_error"); // no operator accepts the type of a value

    /** The source files with which PostgreSQL reads and writes tables, temporary files and its logs. */
    private static final Set<String> STORAGE_FILES =
            Set.of("md.c", "fd.c", "buffile.c", "slru.c", "xlog.c", "sync.c", "relmapper.c");

    /** The drivers of MySQL write these values of a double into the SQL text. The server quotes them as a column. */
    private static final Pattern NOT_A_NUMBER = Pattern.compile("'(NaN|Infinity)'");

    private static final List<String> BAD_VALUE_STATES = List.of(
            "22", // a data exception
            "23502", // PostgreSQL and H2: NOT NULL
            "23513", // H2: CHECK
            "23514"); // PostgreSQL: CHECK

    private static final Set<Integer> MYSQL_BAD_VALUE_CODES = Set.of(
            1048, // NOT NULL
            1364, // NOT NULL, for an omitted column
            1366, // a value of the wrong type
            3819, // CHECK
            4025); // CHECK in MariaDB

    private SqlFailures() {}

    /** {@return whether the database rejects a value itself} A foreign or duplicate key depends on other rows. */
    static boolean isBadValue(SQLException e) {
        return hasState(e, BAD_VALUE_STATES)
                || (hasState(e, List.of("23000", "HY000")) && MYSQL_BAD_VALUE_CODES.contains(e.getErrorCode()));
    }

    /** {@return whether the same statement can succeed later, perhaps after a migration} */
    static boolean isOutage(SQLException e) {
        return (isUnavailable(e) || isConflict(e) || needsMigration(e)) && !isCausedByValue(e);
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
                || isReadOnly(e)
                || (hasState(e, List.of("54000"))
                        && WRAPAROUND_ROUTINES.contains(PostgresOrigin.of(e).routine()))
                // PostgreSQL has no state for some errors of the file system. Extensions use XX000 for invalid values.
                || (hasState(e, List.of("XX000"))
                        && STORAGE_FILES.contains(PostgresOrigin.of(e).file()))
                || (e instanceof SQLTransientException && !isUnknownToDriver(e))
                || e instanceof SQLNonTransientConnectionException
                || e instanceof SQLRecoverableException
                || isFromGetConnection(e)
                // HikariCP closes a broken connection. Spring then throws the exception of the failed rollback.
                || "Connection is closed".equals(e.getMessage());
    }

    /**
     * {@return whether the server or the transaction is read-only, as during a failover}
     *
     * @param e the exception
     */
    public static boolean isReadOnly(SQLException e) {
        return hasState(e, List.of("25006")) || hasMySqlCode(e, Set.of(1290, 1836));
    }

    /**
     * {@return whether the user lacks a permission for a table or a schema}
     *
     * @param e the exception
     */
    public static boolean isDenied(SQLException e) {
        return hasState(e, List.of("42501")) || hasMySqlCode(e, Set.of(1044, 1142, 1143));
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
                || hasRoutine(e, MIGRATION_ROUTINES);
    }

    private static boolean isCausedByValue(SQLException e) {
        return hasRoutine(e, RECORD_ROUTINES)
                // PostgreSQL cannot parse a request with a NUL character in the SQL text.
                || (hasState(e, List.of("08P01")) && PostgresOrigin.of(e).file().equals("pqformat.c"))
                || (hasMySqlCode(e, Set.of(1030))
                        && ROW_TOO_LARGE.matcher(String.valueOf(e.getMessage())).find())
                || (hasState(e, List.of("42S22"))
                        && NOT_A_NUMBER.matcher(String.valueOf(e.getMessage())).find());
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

    private static boolean hasRoutine(SQLException e, Map<String, String> routinesByState) {
        String routine = routinesByState.get(String.valueOf(e.getSQLState()));
        return routine != null && routine.equals(PostgresOrigin.of(e).routine());
    }
}
