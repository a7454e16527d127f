package io.github.kafkatxn.jdbc.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * An open database transaction. The Spring Boot starter implements it with Spring's transaction manager. The thread
 * that begins the transaction makes all calls.
 */
public interface JdbcTransaction extends AutoCloseable {
    /** Stands for the isolation level that the connection has. */
    int DEFAULT_ISOLATION = -1;

    /** {@return the connection of this transaction, without auto-commit} */
    Connection connection();

    /**
     * {@return the timeout for the statements of the library} It applies from the beginning. The transaction restores
     * that of the application before it releases the connection.
     */
    NetworkTimeout networkTimeout();

    /**
     * Checks that the application's changes belong to this transaction. The library calls it before and after each call
     * of the transform, also after an exception, and before the commit.
     *
     * @param transformConnection the wrapper of {@link #connection()} that the transform receives
     * @throws io.github.kafkatxn.internal.engine.TransformConfigException if changes may commit separately; the
     *     processor stops
     */
    default void checkParticipants(Connection transformConnection) {}

    /**
     * The transform creates a statement on the connection that it has received.
     *
     * @throws io.github.kafkatxn.internal.engine.TransformConfigException if the statement must not run; so does the
     *     next {@link #checkParticipants}
     */
    default void beforeStatement() {}

    /**
     * The transform has returned for one record. A framework can write and clear its caches before the next record.
     *
     * @return whether another record may use this transaction; false if the commit may run code of the application
     */
    default boolean endRecord() {
        return true;
    }

    /**
     * {@return the stricter isolation level that a method of the application has asked for} That method has not run, so
     * the transaction must not commit. Also works after {@link #close}.
     */
    default OptionalInt neededIsolation() {
        return OptionalInt.empty();
    }

    /**
     * Runs the last statements of the transaction, by default immediately. If {@link #commit} first calls code of the
     * application, an implementation must run them after that code, and {@code commit} must throw their exception.
     *
     * @param statements code that throws an exception if the transaction must not commit
     */
    default void runLast(Runnable statements) {
        statements.run();
    }

    /**
     * Commits the transaction. Must throw an exception if it rolls the transaction back instead.
     *
     * @throws SQLException if the commit has failed or is in doubt
     */
    void commit() throws SQLException;

    /** {@return the exception of a callback that has failed after a successful {@link #commit}} */
    default Optional<Exception> failureAfterCommit() {
        return Optional.empty();
    }

    /**
     * Rolls the transaction back unless it is committed, and releases the connection.
     *
     * @throws SQLException if the connection is broken
     */
    @Override
    void close() throws SQLException;

    /** Begins transactions. Must be thread-safe. */
    @FunctionalInterface
    interface Factory {
        /**
         * {@return a new transaction, which the caller closes}
         *
         * @param isolation {@link JdbcTransaction#DEFAULT_ISOLATION}, or a result of
         *     {@link JdbcTransaction#neededIsolation}
         * @throws SQLException if the database is unavailable
         */
        JdbcTransaction begin(int isolation) throws SQLException;
    }
}
