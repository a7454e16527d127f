package io.github.kafkatxn.internal.failure;

import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;

/**
 * The place in PostgreSQL's source code that has raised an error. The server sends it with each error. Unlike the
 * message, it does not depend on {@code lc_messages}, and never contains values of a record.
 *
 * @param file the name of the source file; empty if unknown
 * @param routine the name of the C function; empty if unknown
 */
record PostgresOrigin(String file, String routine) {

    /** The exception of a batch repeats the state of the server's error, and has that error as its cause. */
    static PostgresOrigin of(SQLException exception) {
        return Causes.of(exception)
                .filter(cause ->
                        cause instanceof SQLException sql && Objects.equals(sql.getSQLState(), exception.getSQLState()))
                .flatMap(cause -> get(cause, "getServerErrorMessage").stream())
                .map(fields -> new PostgresOrigin(text(fields, "getFile"), text(fields, "getRoutine")))
                .findFirst()
                .orElse(new PostgresOrigin("", ""));
    }

    private static String text(Object fields, String getter) {
        return get(fields, getter).map(Object::toString).orElse("");
    }

    /** The driver is not a dependency. */
    private static Optional<Object> get(Object target, String getter) {
        try {
            return Optional.ofNullable(target.getClass().getMethod(getter).invoke(target));
        } catch (ReflectiveOperationException _) {
            return Optional.empty();
        }
    }
}
