package io.github.kafkatxn.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.core.PriorityOrdered;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Marks a database transaction from its beginning until its commit. Spring itself still reports an active transaction
 * during {@code afterCommit}, when no commit follows. Only the thread of the transaction uses an instance.
 */
final class DatabaseTransactionMark implements TransactionSynchronization, PriorityOrdered {
    private static final boolean HAS_HIBERNATE =
            ClassUtils.isPresent("org.hibernate.Session", DatabaseTransactionMark.class.getClassLoader());

    private final Object resourceKey;
    private final TransactionStatus status;
    private final @Nullable EntityManagerHolder jpa;
    private boolean committed;
    private Runnable beforeSuspend = () -> {};
    private Runnable lastCheck = () -> {};

    /** The exception of a {@code send} whose record is missing in this transaction. */
    private @Nullable Throwable failedSend;

    /** The savepoints since that exception. A rollback to one of them keeps the changes that lack their record. */
    private final List<Object> laterSavepoints = new ArrayList<>();

    private DatabaseTransactionMark(
            DataSource dataSource, TransactionStatus status, @Nullable EntityManagerHolder jpa) {
        this.status = status;
        this.jpa = jpa;
        this.resourceKey = TransactionManagers.resourceKey(dataSource);
    }

    /** Marks all later transactions of the manager. A second call has no effect. */
    static synchronized void track(AbstractPlatformTransactionManager manager, DataSource dataSource) {
        // A copy, because another thread may already iterate over the listeners.
        List<TransactionExecutionListener> listeners =
                new CopyOnWriteArrayList<>(manager.getTransactionExecutionListeners());
        if (listeners.stream().noneMatch(Tracker.class::isInstance)) {
            listeners.add(new Tracker(manager, dataSource));
            manager.setTransactionExecutionListeners(listeners);
        }
    }

    private record Tracker(PlatformTransactionManager manager, DataSource dataSource)
            implements TransactionExecutionListener {
        @Override
        public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
            if (failure == null
                    && transaction instanceof TransactionStatus status
                    && status.isNewTransaction()
                    && TransactionSynchronizationManager.isSynchronizationActive()) {
                TransactionSynchronizationManager.registerSynchronization(
                        new DatabaseTransactionMark(dataSource, status, entityManager()));
            }
        }

        /**
         * Follows all synchronizations, whose last ones Spring runs after it has read the mark for rollback. Spring
         * rolls back after an exception of this method, except after a {@code TransactionException}.
         */
        @Override
        public void beforeCommit(TransactionExecution transaction) {
            marks().filter(mark -> mark.status.equals(transaction)).forEach(mark -> {
                mark.lastCheck.run();
                mark.requireNoFailedSend();
            });
        }

        private @Nullable EntityManagerHolder entityManager() {
            if (TransactionManagers.HAS_JPA
                    && manager instanceof JpaTransactionManager jpa
                    && TransactionSynchronizationManager.getResource(jpa.getResourceFactory())
                            instanceof EntityManagerHolder holder) {
                return holder;
            }
            return null;
        }
    }

    /** {@return the innermost transaction of this thread, if it belongs to the data source and has not ended} */
    static Optional<DatabaseTransactionMark> of(DataSource dataSource) {
        Object key = TransactionManagers.resourceKey(dataSource);
        if (!TransactionSynchronizationManager.hasResource(key)) {
            return Optional.empty();
        }
        return marks().filter(open -> open.resourceKey.equals(key) && open.isActive())
                .findFirst();
    }

    private static Stream<DatabaseTransactionMark> marks() {
        if (!TransactionSynchronizationManager.isSynchronizationActive()) {
            return Stream.empty();
        }
        return TransactionSynchronizationManager.getSynchronizations().stream()
                .filter(DatabaseTransactionMark.class::isInstance)
                .map(DatabaseTransactionMark.class::cast);
    }

    /** Hibernate calls its post-commit listeners before Spring calls {@code afterCommit}. */
    private boolean isActive() {
        return !committed
                && (jpa == null || jpa.getEntityManager().getTransaction().isActive());
    }

    /**
     * Writes changed JPA entities, which locks their rows. JPA forbids a flush in an entity listener. There, this
     * method writes only the changes that Hibernate has added to its JDBC batch.
     */
    void writeEntities() {
        if (TransactionManagers.HAS_JPA && !isCalledByJpaProvider()) {
            status.flush();
        } else if (HAS_HIBERNATE && jpa != null) {
            HibernateBatch.execute(jpa.getEntityManager());
        }
    }

    /**
     * Recognises a call from an entity listener by the package of the provider in the stack, because JPA has no API for
     * that. If the provider has another package, the outbox flushes there too, although JPA forbids it.
     */
    static boolean isCalledByJpaProvider() {
        return StackWalker.getInstance()
                .walk(frames -> frames.map(StackWalker.StackFrame::getClassName)
                        .filter(name -> !name.startsWith("org.hibernate.proxy."))
                        .anyMatch(name ->
                                name.startsWith("org.hibernate.") || name.startsWith("org.eclipse.persistence.")));
    }

    /**
     * Forbids the commit, because the caller of {@code send} may catch the exception. A caller that rolls back to an
     * earlier savepoint has undone the changes that belong to the record, and may commit the others.
     */
    void sendFailed(Throwable failure) {
        if (failedSend == null) {
            failedSend = failure;
        }
        // The last flush follows the check before the commit.
        if (HAS_HIBERNATE && jpa != null && isCalledByJpaProvider()) {
            HibernateBatch.failFlush(jpa.getEntityManager(), caught(failure));
        }
    }

    void requireNoFailedSend() {
        if (failedSend != null) {
            throw caught(failedSend);
        }
    }

    private static IllegalStateException caught(Throwable failure) {
        return new IllegalStateException(
                "The transaction rolls back, because it would commit without a record: OutboxTemplate.send has failed,"
                        + " and the application has caught the exception. Catch it outside of the @Transactional method."
                        + " To send another record instead, call that method again",
                failure);
    }

    @Override
    public void savepoint(Object savepoint) {
        if (failedSend != null) {
            laterSavepoints.add(savepoint);
        }
    }

    @Override
    public void savepointRollback(Object savepoint) {
        if (!laterSavepoints.contains(savepoint)) {
            failedSend = null;
            laterSavepoints.clear();
        }
    }

    /** Sets code that runs after all callbacks before the commit. If it throws, the transaction rolls back. */
    void lastCheck(Runnable code) {
        lastCheck = code;
    }

    /** Sets code that runs before Spring suspends this transaction. If it throws, the transaction stays active. */
    void beforeSuspend(Runnable code) {
        beforeSuspend = code;
    }

    @Override
    public void suspend() {
        beforeSuspend.run();
    }

    @Override
    public void afterCommit() {
        committed = true;
    }

    /** Spring must call this synchronization before those of the application. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }
}
