package io.github.kafkatxn.spring;

import io.github.kafkatxn.internal.engine.TransformConfigException;
import io.github.kafkatxn.jdbc.internal.JdbcTransaction;
import io.github.kafkatxn.jdbc.internal.NetworkTimeout;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.Optional;
import java.util.OptionalInt;
import javax.sql.DataSource;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.InvalidIsolationLevelException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A transaction of Spring's transaction manager, which {@code @Transactional} methods and repositories join. */
final class SpringTransaction implements JdbcTransaction {
    private final PlatformTransactionManager manager;
    private final TransactionStatus status;
    private final Object resourceKey;
    private final ConnectionHolder holder;
    private final Connection connection;
    private final NetworkTimeout networkTimeout;
    private final RecordIsolation isolation;
    private final JoinedMethods methods;
    private final Optional<DatabaseTransactionMark> mark;
    private boolean committed;
    private @Nullable Exception failureAfterCommit;

    /** The connection was closed before the transaction ended. */
    private boolean lost;

    /** An earlier record has finished in this transaction, and the last statements have not run yet. */
    private boolean shared;

    /** The current record has called a method that runs outside of this transaction. */
    private boolean suspended;

    SpringTransaction(PlatformTransactionManager manager, DataSource dataSource, int level) throws SQLException {
        this.manager = manager;
        this.resourceKey = TransactionManagers.resourceKey(dataSource);
        this.status = begin(manager, level);
        try {
            this.holder = activeHolder(level != DEFAULT_ISOLATION);
            this.connection = holder.getConnection();
            this.networkTimeout = new NetworkTimeout(connection);
            this.isolation = new RecordIsolation(level, connection);
            this.methods =
                    new JoinedMethods(isolation, new RecordTenant(dataSource, manager), this::sharesConnectionWith);
        } catch (SQLException | RuntimeException | Error e) {
            // Hibernate may connect only now, and fail. Without a rollback, later @Transactional methods of this
            // thread would join this transaction, which never commits.
            try {
                manager.rollback(status);
            } catch (RuntimeException rollback) {
                e.addSuppressed(rollback);
            }
            throw e;
        }
        // Without this call, the holder would release the connection after each statement of a JdbcTemplate.
        holder.requested();
        if (holder instanceof ActiveHolder active) {
            active.beforeUse = methods::beforeStatement;
        }
        methods.bind();
        this.mark = DatabaseTransactionMark.of(dataSource);
        mark.ifPresent(open -> {
            open.lastCheck(methods::requireNoRefusal);
            open.beforeSuspend(() -> {
                // A catch block must not commit a failure that has not happened.
                methods.requireAllHaveRun();
                suspended = true;
                requireOwnTransactionIfSuspended();
            });
        });
    }

    private static TransactionStatus begin(PlatformTransactionManager manager, int level) {
        // A bean may create the tables during its own transaction. In H2 and MySQL, CREATE TABLE would commit that one.
        var definition = new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        definition.setIsolationLevel(level);
        try {
            return manager.getTransaction(definition);
        } catch (InvalidIsolationLevelException _) {
            // RecordIsolation refuses the method.
            definition.setIsolationLevel(TransactionDefinition.ISOLATION_DEFAULT);
            return manager.getTransaction(definition);
        }
    }

    /** The holder of an open transaction. A {@code JdbcTemplate} requests its connection for each statement. */
    private static final class ActiveHolder extends ConnectionHolder {
        Runnable beforeUse = () -> {};

        ActiveHolder(Connection connection) {
            super(connection, true);
        }

        @Override
        public void requested() {
            beforeUse.run();
            super.requested();
        }
    }

    /** @param watchesStatements whether the holder must be an {@link ActiveHolder} */
    private ConnectionHolder activeHolder(boolean watchesStatements) {
        if (!(TransactionSynchronizationManager.getResource(resourceKey) instanceof ConnectionHolder bound)) {
            throw new ConfigException(
                    "The transaction manager " + manager.getClass().getName()
                            + " does not share its JDBC connection. Give it a JpaDialect that does,"
                            + " such as HibernateJpaDialect");
        }
        if (manager instanceof DataSourceTransactionManager && !watchesStatements) {
            return bound;
        }
        // JPA does not mark its connection as part of a transaction. So a JdbcTransactionManager of the same data
        // source would not join, but would commit the changes of the record without its position.
        ConnectionHolder active = new ActiveHolder(bound.getConnection());
        Date deadline = bound.getDeadline();
        if (deadline != null) {
            active.setTimeoutInMillis(
                    Duration.between(Instant.now(), deadline.toInstant()).toMillis());
        }
        TransactionSynchronizationManager.unbindResource(resourceKey);
        TransactionSynchronizationManager.bindResource(resourceKey, active);
        return active;
    }

    /**
     * Compares connections, not managers. Nested methods of another database must not repeat the record, because that
     * database would commit its earlier changes twice. But a method of a second manager of the same data source needs
     * its level, and so does a method of this manager inside a method of another database.
     */
    private boolean sharesConnectionWith(TransactionStatus method) {
        if (method instanceof DefaultTransactionStatus known) {
            return known.getTransaction() instanceof JdbcTransactionObjectSupport jdbc
                    && jdbc.hasConnectionHolder()
                    && holder.equals(jdbc.getConnectionHolder());
        }
        // A manager that wraps others hides their connections. It can join this transaction unless that is suspended.
        return holder.equals(TransactionSynchronizationManager.getResource(resourceKey));
    }

    /**
     * A method outside of this transaction would not see the changes of earlier records, and would wait for their locks
     * forever. The SQL state makes the processor repeat the record alone, as after a deadlock.
     */
    private void requireOwnTransactionIfSuspended() {
        if (suspended && shared) {
            String message =
                    "Several records share this database transaction, so the transform cannot call a method with"
                            + " REQUIRES_NEW, NOT_SUPPORTED or another transaction manager. The processor retries the"
                            + " affected record alone. To avoid this exception, use withTransactionPerRecord()";
            throw new IllegalStateException(message, new SQLTransactionRollbackException(message, "40000"));
        }
    }

    @Override
    public Connection connection() {
        return connection;
    }

    @Override
    public NetworkTimeout networkTimeout() {
        return networkTimeout;
    }

    @Override
    public void beforeStatement() {
        methods.beforeStatement();
    }

    /** Spring binds each connection that a {@code JdbcTemplate} takes during a transaction to the thread. */
    @Override
    public void checkParticipants(Connection transformConnection) {
        methods.requireNoRefusal();
        TransactionSynchronizationManager.getResourceMap().forEach((key, resource) -> {
            if (resource instanceof ConnectionHolder used
                    && !TransactionManagers.resourceKey(key).equals(resourceKey)
                    && !(key instanceof SingleConnectionDataSource single
                            && wraps(single, used, transformConnection))) {
                throw new TransformConfigException("The transform has used a second DataSource ("
                        + key.getClass().getName()
                        + "), which is not part of the transaction of the record. If the transform has committed"
                        + " changes there, undo them: the next start repeats the record. Use the DataSource of the JdbcTransform"
                        + " without a wrapper. To read another database, call a method with"
                        + " @Transactional(propagation = NOT_SUPPORTED), and use withTransactionPerRecord()");
            }
        });
    }

    /**
     * {@return whether the data source wraps this connection} Also returns true for a closed connection, so that the
     * processor reports an outage, not a second data source.
     */
    private static boolean wraps(SingleConnectionDataSource source, ConnectionHolder holder, Connection connection) {
        try {
            if (connection.isClosed()) {
                return true;
            }
            // Spring empties the holder when it suspends the transaction.
            Connection used = holder.getConnectionHandle() == null ? source.getConnection() : holder.getConnection();
            return connection.equals(DataSourceUtils.getTargetConnection(used));
        } catch (SQLException _) {
            return false;
        }
    }

    /**
     * Clears the cached entities, so that the next record sees the changes that this record has made with SQL. If the
     * transform has registered callbacks, this record is the last of the transaction, so the callbacks run before the
     * next record.
     */
    @Override
    public boolean endRecord() {
        methods.endTransform();
        writeEntities();
        boolean more = !suspended && !hasCallbacks() && clearEntities();
        shared |= more;
        return more;
    }

    /** Flushes JPA. Fails if the application has caught an exception that forbids the commit. */
    private void writeEntities() {
        requireNoIgnoredFailure();
        status.flush();
        // The flush calls entity listeners.
        requireNoIgnoredFailure();
    }

    private void requireNoIgnoredFailure() {
        methods.requireAllHaveRun();
        requireOwnTransactionIfSuspended();
        mark.ifPresent(DatabaseTransactionMark::requireNoFailedSend);
        if (status.isRollbackOnly() || holder.isRollbackOnly()) {
            throw new IllegalStateException("A @Transactional method has failed, and Spring has marked the transaction"
                    + " as rollback-only, but the processor has not received the exception. If your code catches the"
                    + " exception, and the method throws it before it changes data, list it in noRollbackFor. If the method"
                    + " has a retry annotation, remove it: the processor repeats the record. If your"
                    + " code calls setRollbackOnly(), remove that call, and check the record before you change data");
        }
    }

    /** {@return false if the commit still needs the cached entities} */
    private static boolean clearEntities() {
        for (Object resource :
                TransactionSynchronizationManager.getResourceMap().values()) {
            if (TransactionManagers.HAS_JPA && resource instanceof EntityManagerHolder holder) {
                if (mayRunStatementsAtCommit(holder.getEntityManager().getDelegate())) {
                    return false;
                }
                holder.getEntityManager().clear();
            }
        }
        return true;
    }

    /**
     * Hibernate checks optimistic locks and writes audit rows at the commit, and needs the cached entities for that.
     * JPA cannot report such work, so this method asks Hibernate. With another provider, or if Hibernate removes these
     * methods, it always returns true. The database then commits after each record, which is slower.
     */
    private static boolean mayRunStatementsAtCommit(Object session) {
        try {
            Object queue = session.getClass().getMethod("getActionQueue").invoke(session);
            return (boolean)
                    queue.getClass().getMethod("hasBeforeTransactionActions").invoke(queue);
        } catch (ReflectiveOperationException _) {
            return true;
        }
    }

    /** {@return whether the commit calls code of the application, such as a {@code @TransactionalEventListener}} */
    private static boolean hasCallbacks() {
        return JoinedMethods.callbacks() > 0;
    }

    @Override
    public OptionalInt neededIsolation() {
        return isolation.needed();
    }

    @Override
    public void runLast(Runnable statements) {
        if (!hasCallbacks()) {
            beginCommit();
            statements.run();
            return;
        }
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                writeEntities();
                beginCommit();
                statements.run();
            }

            @Override
            public void beforeCompletion() {
                checkConnection();
            }

            @Override
            public void afterCompletion(int outcome) {
                committed = outcome == STATUS_COMMITTED;
            }
        });
    }

    private void beginCommit() {
        methods.requireAllHaveRun();
        isolation.beginCommit();
        shared = false;
    }

    @Override
    public void commit() {
        if (hasCallbacks()) {
            CheckedExceptionGuard.install();
        }
        TimeoutRestorer.beforeEnd(networkTimeout, manager, hasCallbacks());
        try {
            manager.commit(status);
        } catch (Exception e) {
            // A callback in Kotlin can throw a checked exception.
            if (!committed) {
                methods.requireNoRefusal();
                throw e;
            }
            failureAfterCommit = e;
        }
        // After a commit, the next start sends the stored outputs.
        methods.requireNoRefusal();
    }

    @Override
    public Optional<Exception> failureAfterCommit() {
        return Optional.ofNullable(failureAfterCommit);
    }

    @Override
    public void close() throws SQLException {
        methods.unbind();
        shared = false;
        if (!status.isCompleted()) {
            checkConnection();
            networkTimeout.apply();
            TimeoutRestorer.beforeEnd(networkTimeout, manager, hasCallbacks());
            manager.rollback(status);
        }
        // A LazyConnectionDataSourceProxy skips the rollback of a lost connection, instead of failing.
        if (lost && !committed) {
            throw new SQLException("Connection is closed", "08003");
        }
    }

    private void checkConnection() {
        try {
            lost = connection.isClosed();
        } catch (SQLException | RuntimeException _) {
            lost = true;
        }
    }
}
