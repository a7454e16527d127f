package io.github.kafkatxn.spring;

import io.github.kafkatxn.jdbc.internal.JdbcTransaction;
import java.sql.Connection;
import java.sql.SQLTransactionRollbackException;
import javax.sql.DataSource;
import org.apache.kafka.common.config.ConfigException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A transaction of Spring's transaction manager, which {@code @Transactional} methods and repositories join. */
final class SpringTransaction implements JdbcTransaction {
    private static final Logger LOG = LoggerFactory.getLogger(SpringTransaction.class);

    private final PlatformTransactionManager manager;
    private final TransactionStatus status;
    private final Object resourceKey;
    private final Connection connection;
    private boolean committed;

    /** An earlier record has finished in this transaction, and the last statements have not run yet. */
    private boolean shared;

    /** The current record has called a method that runs outside of this transaction. */
    private boolean suspended;

    SpringTransaction(PlatformTransactionManager manager, DataSource dataSource) {
        this.manager = manager;
        this.resourceKey = TransactionManagers.resourceKey(dataSource);
        // A bean may create the tables during its own transaction. In H2 and MySQL, CREATE TABLE would commit that one.
        this.status = manager.getTransaction(
                new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW));
        if (!(TransactionSynchronizationManager.getResource(resourceKey) instanceof ConnectionHolder holder)) {
            manager.rollback(status);
            throw new ConfigException(
                    "The transaction manager " + manager.getClass().getName()
                            + " does not share its JDBC connection. Give it a JpaDialect that does, such as HibernateJpaDialect");
        }
        // Without this call, the holder would release the connection after each statement of a JdbcTemplate.
        holder.requested();
        this.connection = holder.getConnection();
        OpenTransaction.of(dataSource)
                .ifPresent(open -> open.beforeSuspend(() -> {
                    suspended = true;
                    requireOwnTransactionIfSuspended();
                }));
    }

    /**
     * A method outside of this transaction would not see the changes of earlier records, and would wait for their locks
     * forever. The SQL state makes the processor repeat the record alone, as after a deadlock.
     */
    private void requireOwnTransactionIfSuspended() {
        if (suspended && shared) {
            String message = "This record shares its transaction with earlier records, so it cannot call a method with"
                    + " REQUIRES_NEW, NOT_SUPPORTED or another transaction manager. The processor repeats it in a"
                    + " transaction of its own. To avoid this exception, use withTransactionPerRecord()";
            throw new IllegalStateException(message, new SQLTransactionRollbackException(message, "40000"));
        }
    }

    @Override
    public Connection connection() {
        return connection;
    }

    /** Spring binds each connection that a {@code JdbcTemplate} takes during a transaction to the thread. */
    @Override
    public void checkParticipants() {
        TransactionSynchronizationManager.getResourceMap().forEach((key, resource) -> {
            if (resource instanceof ConnectionHolder
                    && !TransactionManagers.resourceKey(key).equals(resourceKey)) {
                throw new ConfigException("The transform has used a second DataSource ("
                        + key.getClass().getName()
                        + "), which is not part of the transaction of the record. If it has changed data there, undo"
                        + " that change: the next start repeats the record. Use the DataSource of the JdbcTransform"
                        + " without a wrapper. To read another database, call a method with"
                        + " @Transactional(propagation = NOT_SUPPORTED)");
            }
        });
    }

    /**
     * Clears the cached entities, so that the next record sees the changes that this record has made with SQL. If the
     * transform has registered callbacks, this record is the last of the transaction, so the callbacks run before the
     * next record.
     */
    @Override
    public boolean endRecord() {
        // The transform may have caught the exception.
        requireOwnTransactionIfSuspended();
        if (status.isRollbackOnly()) {
            throw new IllegalStateException(
                    "The transform has returned, but Spring has marked its transaction as rollback-only."
                            + " If the transform catches the exception of a @Transactional method,"
                            + " list that exception in noRollbackFor");
        }
        status.flush();
        // An entity listener may have caught the same exception during the flush.
        requireOwnTransactionIfSuspended();
        boolean more = !suspended && !hasCallbacks() && clearEntities();
        shared |= more;
        return more;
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
     * JPA cannot report such work, so this method asks Hibernate. With another provider, it always returns true.
     */
    private static boolean mayRunStatementsAtCommit(Object session) {
        try {
            Object queue = session.getClass().getMethod("getActionQueue").invoke(session);
            return (boolean)
                    queue.getClass().getMethod("hasBeforeTransactionActions").invoke(queue);
        } catch (ReflectiveOperationException e) {
            return true;
        }
    }

    /** {@return whether the commit calls code of the application, such as a {@code @TransactionalEventListener}} */
    private static boolean hasCallbacks() {
        return TransactionSynchronizationManager.isSynchronizationActive()
                && !TransactionSynchronizationManager.getSynchronizations().stream()
                        .allMatch(OpenTransaction.class::isInstance);
    }

    @Override
    public void runLast(Runnable statements) {
        if (!hasCallbacks()) {
            shared = false;
            statements.run();
            return;
        }
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                // A BEFORE_COMMIT listener may have caught the exception.
                requireOwnTransactionIfSuspended();
                shared = false;
                statements.run();
            }

            @Override
            public void afterCompletion(int outcome) {
                committed = outcome == STATUS_COMMITTED;
            }
        });
    }

    @Override
    public void commit() {
        try {
            manager.commit(status);
        } catch (RuntimeException e) {
            if (!committed) {
                throw e;
            }
            LOG.warn(
                    "A callback has failed after the database commit. The record is applied; the callback is not repeated",
                    e);
        }
    }

    @Override
    public void close() {
        shared = false;
        if (!status.isCompleted()) {
            manager.rollback(status);
        }
    }
}
