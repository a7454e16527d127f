package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.client.Causes;
import io.github.kafkatxn.internal.client.OutageExceptions;
import java.sql.SQLException;
import java.util.Set;
import java.util.stream.Stream;

/** Recognises errors of a database, also if a framework has wrapped them. */
final class SqlErrors {
    /** Error codes of MySQL and MariaDB for a changed row, a lock timeout, a changed table, and NOWAIT. */
    private static final Set<Integer> MYSQL_CONFLICT_CODES = Set.of(1020, 1205, 1412, 3572);

    /**
     * SQL states of PostgreSQL, H2 and MySQL for a missing schema, table, column, type, index, sequence, function or
     * permission.
     */
    private static final Set<String> MISSING_OBJECT_STATES = Set.of(
            "3F000", "42P01", "42703", "42704", "42P10", "42883", "42501", "42S02", "42S03", "42S04", "42S22", "90022",
            "90036", "HY004", "90079", "90096");

    /** SQL states of H2 and MySQL for an INSERT whose values do not match the columns of its table. */
    private static final Set<String> COLUMN_COUNT_STATES = Set.of("21S01", "21S02");

    /** PostgreSQL reports a wrong number of columns as a syntax error, so only its message shows the difference. */
    private static final String POSTGRES_COLUMN_COUNT = "more expressions than target columns";

    /** MySQL has no separate SQL state for a missing schema, function or permission, or a broken view or trigger. */
    private static final Set<Integer> MYSQL_MISSING_OBJECT_CODES =
            Set.of(1044, 1049, 1142, 1143, 1305, 1356, 1370, 1449);

    /**
     * Parts of PostgreSQL's messages for errors that a record's values can cause. These errors have the SQL state of a
     * missing permission or function.
     */
    private static final Set<String> CAUSED_BY_RECORD = Set.of("row-level security", "operator does not exist");

    private SqlErrors() {}

    /**
     * {@return whether another transaction is the cause: a deadlock, a serialization failure, a lock timeout or a
     * version conflict}
     */
    static boolean isConflict(Throwable thrown) {
        return hasState(thrown, "40", "55P03", "HYT00")
                || sqlCauses(thrown).anyMatch(e -> MYSQL_CONFLICT_CODES.contains(e.getErrorCode()))
                // The exceptions of JPA and Spring for a changed @Version.
                || Causes.of(thrown).anyMatch(e -> e.getClass().getSimpleName().contains("OptimisticLock"));
    }

    /** {@return whether the same statements can succeed later} */
    static boolean isTemporary(Throwable thrown) {
        return isConflict(thrown)
                || sqlCauses(thrown).anyMatch(SqlErrors::needsMigration)
                || sqlCauses(thrown).anyMatch(OutageExceptions::isOutage);
    }

    private static boolean needsMigration(SQLException e) {
        String state = String.valueOf(e.getSQLState());
        String message = String.valueOf(e.getMessage());
        return (MISSING_OBJECT_STATES.contains(state)
                        && CAUSED_BY_RECORD.stream().noneMatch(message::contains))
                || ((state.equals("42000") || state.equals("HY000"))
                        && MYSQL_MISSING_OBJECT_CODES.contains(e.getErrorCode()))
                || COLUMN_COUNT_STATES.contains(state)
                || (state.equals("42601") && message.contains(POSTGRES_COLUMN_COUNT));
    }

    /** {@return whether a table, a schema or a permission is missing} */
    static boolean isMissingTable(Throwable thrown) {
        return hasState(thrown, "42", "3F") && sqlCauses(thrown).noneMatch(OutageExceptions::isMySqlOutage);
    }

    /** {@return whether PostgreSQL rejects a statement because an earlier statement of the transaction has failed} */
    static boolean isAfterIgnoredError(Throwable thrown) {
        return hasState(thrown, "25P02");
    }

    private static boolean hasState(Throwable thrown, String... prefixes) {
        return sqlCauses(thrown)
                .anyMatch(e -> Stream.of(prefixes).anyMatch(String.valueOf(e.getSQLState())::startsWith));
    }

    private static Stream<SQLException> sqlCauses(Throwable thrown) {
        return Causes.of(thrown).filter(SQLException.class::isInstance).map(SQLException.class::cast);
    }
}
