package io.github.kafkatxn.spring;

import io.github.kafkatxn.internal.failure.IsolationNeededException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.OptionalInt;
import java.util.function.BooleanSupplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.transaction.TransactionDefinition;

/**
 * Keeps a method from running in a {@link SpringTransaction} whose isolation level is weaker than the method declares.
 * Only the outermost method counts, because that one would begin the transaction without a processor. Only the thread
 * of the transaction uses an instance.
 */
final class RecordIsolation {
    private static final ThreadLocal<@Nullable RecordIsolation> CURRENT = new ThreadLocal<>();

    private final @Nullable RecordIsolation outer = CURRENT.get();
    private final IsolationLevels levels;
    private final int requested;
    private final Connection connection;
    private final BooleanSupplier isActive;

    /** The level of the connection, once a method has needed it. Reading it can cost a request. */
    private @Nullable Integer actual;

    private OptionalInt needed = OptionalInt.empty();
    private boolean inMethod;
    private boolean committing;

    /** @param isActive false while Spring has suspended the transaction */
    RecordIsolation(IsolationLevels levels, int requested, Connection connection, BooleanSupplier isActive) {
        this.levels = levels;
        this.requested = requested;
        this.connection = connection;
        this.isActive = isActive;
    }

    void bind() {
        CURRENT.set(this);
    }

    void unbind() {
        CURRENT.set(outer);
    }

    /** {@return null if this thread has no active transaction of the library, or a method that has joined it runs} */
    static @Nullable RecordIsolation ofOutermostMethod() {
        RecordIsolation current = CURRENT.get();
        return current != null && !current.inMethod && current.isActive.getAsBoolean() ? current : null;
    }

    /** Runs a method that declares this level, unless the record must be repeated for it. */
    @Nullable
    Object run(MethodInvocation call, int level) throws Throwable {
        requireSufficient();
        if (level != TransactionDefinition.ISOLATION_DEFAULT && level > actual()) {
            if (committing) {
                levels.warnOnce(call.getMethod(), "it is called during or after the commit");
            } else if (level <= requested || !levels.isSupported(level)) {
                levels.unsupported(level);
                levels.warnOnce(call.getMethod(), "the transaction manager or the driver does not set that level");
            } else {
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
