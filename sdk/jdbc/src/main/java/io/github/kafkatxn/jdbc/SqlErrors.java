package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.failure.Causes;
import io.github.kafkatxn.internal.failure.OutageExceptions;
import io.github.kafkatxn.internal.failure.SqlFailures;
import java.net.SocketTimeoutException;
import java.sql.SQLException;
import java.util.stream.Stream;

/** Recognises errors of a database, also if a framework has wrapped them. */
final class SqlErrors {
    private SqlErrors() {}

    /**
     * {@return whether another transaction is the cause: a deadlock, a serialization failure, a lock timeout or a
     * version conflict}
     */
    static boolean isConflict(Throwable thrown) {
        return sqlCauses(thrown).anyMatch(SqlFailures::isConflict)
                // The exceptions of JPA and Spring for a changed @Version.
                || Causes.of(thrown).anyMatch(e -> e.getClass().getSimpleName().contains("OptimisticLock"));
    }

    /** {@return whether the same statements can succeed later} */
    static boolean isTemporary(Throwable thrown) {
        return isConflict(thrown) || sqlCauses(thrown).anyMatch(OutageExceptions::isOutage);
    }

    /** {@return whether a table, a schema or a permission is missing} */
    static boolean isMissingTable(Throwable thrown) {
        // The driver adds an ignored error of the application as a cause.
        return !isAfterIgnoredError(thrown)
                && hasState(thrown, "42", "3F")
                && sqlCauses(thrown).noneMatch(SqlFailures::isUnavailable);
    }

    /** {@return whether a permission is missing} */
    static boolean isDenied(Throwable thrown) {
        return sqlCauses(thrown).anyMatch(SqlFailures::isDenied);
    }

    /** {@return whether PostgreSQL rejects a statement because an earlier statement of the transaction has failed} */
    static boolean isAfterIgnoredError(Throwable thrown) {
        return hasState(thrown, "25P02");
    }

    /** {@return whether the database rejects a statement because a transaction is open} */
    static boolean needsNewTransaction(Throwable thrown) {
        return hasState(thrown, "25001");
    }

    /** {@return whether the server or the transaction is read-only} */
    static boolean isReadOnly(Throwable thrown) {
        return sqlCauses(thrown).anyMatch(SqlFailures::isReadOnly);
    }

    /** {@return whether the driver has stopped waiting for a response} */
    static boolean isNetworkTimeout(Throwable thrown) {
        return Causes.of(thrown).anyMatch(SocketTimeoutException.class::isInstance);
    }

    private static boolean hasState(Throwable thrown, String... prefixes) {
        return sqlCauses(thrown)
                .anyMatch(e -> Stream.of(prefixes).anyMatch(String.valueOf(e.getSQLState())::startsWith));
    }

    private static Stream<SQLException> sqlCauses(Throwable thrown) {
        return Causes.of(thrown).filter(SQLException.class::isInstance).map(SQLException.class::cast);
    }
}
