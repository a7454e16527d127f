package io.github.kafkatxn.spring;

import jakarta.persistence.EntityManager;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.spi.SessionImplementor;

/**
 * Executes the JDBC batch of a session early, as Hibernate does before each query. Hibernate calls a listener such as
 * {@code @PostUpdate} while the statement still waits in that batch, so the row of the entity is not locked yet. Use
 * this class only if Hibernate is on the class path.
 *
 * <p>JPA has no API for this, so the class calls {@code SessionImplementor} and {@code SessionEventListener} directly.
 * If the statements fail, the flush fails too. With another JPA provider, the starter executes nothing. If Hibernate
 * changes these methods, a {@code send} of the outbox in an entity listener throws a {@code LinkageError}.
 */
final class HibernateBatch {
    private HibernateBatch() {}

    /** Does nothing with another JPA provider. After an exception, the transaction cannot commit. */
    static void execute(EntityManager entities) {
        if (entities.getDelegate() instanceof SessionImplementor session) {
            try {
                session.getJdbcCoordinator().executeBatch();
            } catch (RuntimeException e) {
                failFlush(entities, e);
                throw e;
            }
        }
    }

    /** Keeps the transaction from committing, also if its last flush is running. Does nothing with another provider. */
    static void failFlush(EntityManager entities, RuntimeException failure) {
        if (entities.getDelegate() instanceof SessionImplementor session) {
            session.addEventListeners(new FailedFlush(failure));
            entities.getTransaction().setRollbackOnly();
        }
    }

    /**
     * Fails the flush even if the entity listener catches the exception. The mark for rollback is not enough, because a
     * commit checks it only before its flush.
     */
    private static final class FailedFlush implements SessionEventListener {
        private static final long serialVersionUID = 1L;

        private final RuntimeException failure;

        /** A session can outlive its transaction, and cannot remove a listener. */
        private boolean completed;

        FailedFlush(RuntimeException failure) {
            this.failure = failure;
        }

        @Override
        public void flushEnd(int entities, int collections) {
            if (!completed) {
                throw failure;
            }
        }

        @Override
        public void partialFlushEnd(int entities, int collections) {
            flushEnd(entities, collections);
        }

        @Override
        public void transactionCompletion(boolean successful) {
            completed = true;
        }
    }
}
