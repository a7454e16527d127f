package io.github.kafkatxn.spring;

import io.github.kafkatxn.internal.failure.IsolationNeededException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.OptionalInt;
import java.util.function.Predicate;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;

/**
 * Keeps a method from running in a {@link SpringTransaction} whose isolation level is weaker than the method declares.
 * Only the outermost method counts, because that one would begin the transaction without a processor. Only the thread
 * of the transaction uses an instance.
 *
 * <p>The whole record is repeated with the level. Deposits with {@code SERIALIZABLE} need that, and so does a total
 * from a read-only snapshot. But it harms a record that locks and sums after a {@code REPEATABLE_READ} lookup, and a
 * circuit breaker around the method counts the exception. No rule suits all four programs, so a warning names the
 * method, and the edit that repairs the last two.
 */
final class RecordIsolation {
    private static final ThreadLocal<@Nullable RecordIsolation> CURRENT = new ThreadLocal<>();

    private final @Nullable RecordIsolation outer = CURRENT.get();
    private final IsolationLevels levels;
    private final int requested;
    private final Connection connection;
    private final Predicate<TransactionStatus> hasConnection;

    /** The level of the connection, once a method has needed it. Reading it can cost a request. */
    private @Nullable Integer actual;

    private OptionalInt needed = OptionalInt.empty();
    private boolean inMethod;
    private boolean committing;

    /** @param hasConnection whether the transaction of a method has the connection of the record */
    RecordIsolation(
            IsolationLevels levels, int requested, Connection connection, Predicate<TransactionStatus> hasConnection) {
        this.levels = levels;
        this.requested = requested;
        this.connection = connection;
        this.hasConnection = hasConnection;
    }

    void bind() {
        CURRENT.set(this);
    }

    void unbind() {
        CURRENT.set(outer);
    }

    /** {@return null if this thread has no transaction of the library, or a method that has joined it runs} */
    static @Nullable RecordIsolation ofOutermostMethod() {
        RecordIsolation current = CURRENT.get();
        return current != null && !current.inMethod ? current : null;
    }

    /** {@return whether a method with this status runs in the transaction of the record} */
    boolean appliesTo(TransactionStatus method) {
        return hasConnection.test(method);
    }

    /** Runs a method that declares this level, unless the record must be repeated for it. */
    @Nullable
    Object run(MethodInvocation call, int level) throws Throwable {
        requireSufficient();
        if (level != TransactionDefinition.ISOLATION_DEFAULT && level > actual()) {
            if (committing) {
                levels.warnOfWeakerLevel(call.getMethod(), "it is called during or after the commit");
            } else if (level <= requested || !levels.isSupported(level)) {
                levels.unsupported(level);
                levels.warnOfWeakerLevel(
                        call.getMethod(), "the transaction manager or the driver does not set that level");
            } else {
                levels.warnOfFirstRepeat(call.getMethod(), level);
                needed = OptionalInt.of(level);
                throw new IsolationNeededException();
            }
        }
        inMethod = true;
        try {
            return call.proceed();
        } finally {
            inMethod = false;
        }
    }

    private int actual() {
        try {
            if (actual == null) {
                actual = connection.getTransactionIsolation();
            }
            return actual;
        } catch (SQLException e) {
            throw new UncategorizedSQLException("Could not read the isolation level", null, e);
        }
    }

    /** Throws the exception of a refused method again, because the transform may have caught it. */
    void requireSufficient() {
        if (needed.isPresent()) {
            throw new IsolationNeededException();
        }
    }

    /** No check follows, so the transaction could commit without a refused method. Later methods therefore run. */
    void beginCommit() {
        requireSufficient();
        committing = true;
    }

    OptionalInt needed() {
        return needed;
    }
}
