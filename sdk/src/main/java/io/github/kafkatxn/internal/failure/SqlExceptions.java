package io.github.kafkatxn.internal.failure;

import java.sql.SQLException;
import java.util.Set;

/**
 * Examines exceptions that may come from a database. An application on the module path may lack the module
 * {@code java.sql}, and an automatic module cannot require it. So this class uses {@code java.sql} only after it has
 * recognised an exception by the name of its class.
 */
public final class SqlExceptions {
    private static final Set<String> TYPE = Set.of("java.sql.SQLException");

    private SqlExceptions() {}

    /** {@return whether the exception is an {@code SQLException}} */
    public static boolean isSql(Throwable exception) {
        return Causes.isInstance(exception, TYPE);
    }

    /** {@return whether the exception means that a database is unavailable} */
    public static boolean isOutage(Throwable exception) {
        return isSql(exception) && SqlFailures.isOutage((SQLException) exception);
    }

    /** {@return whether a value does not fit its column, or violates {@code NOT NULL} or {@code CHECK}} */
    public static boolean isBadValue(Throwable exception) {
        return isSql(exception) && SqlFailures.isBadValue((SQLException) exception);
    }

    /** {@return whether a database has rejected a statement and closed the connection because of it} */
    public static boolean isInvalidAndClosesConnection(Throwable exception) {
        return isSql(exception) && SqlFailures.isInvalidAndClosesConnection((SQLException) exception);
    }

    /**
     * {@return the SQL state of the first {@code SQLException} among an exception and its causes; empty without one}
     */
    public static String state(Throwable thrown) {
        Throwable sql = Causes.find(thrown, SqlExceptions::isSql);
        return sql == null ? "" : String.valueOf(((SQLException) sql).getSQLState());
    }
}
