package io.github.kafkatxn.spring;

import java.lang.reflect.UndeclaredThrowableException;
import java.util.List;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * Makes Spring roll back if a {@code beforeCommit} callback throws a checked exception, as Kotlin code can. Otherwise
 * Spring would commit the changes, or leave the transaction open.
 *
 * <p>The guard takes the place of the callbacks until Spring calls it. The guard then registers them again, and calls
 * them.
 */
final class CheckedExceptionGuard implements TransactionSynchronization {
    private final List<TransactionSynchronization> callbacks = TransactionSynchronizationManager.getSynchronizations();

    private CheckedExceptionGuard() {}

    /** Guards the callbacks of this thread's transaction. Call this directly before the commit. */
    static void install() {
        replaceCallbacks(List.of(new CheckedExceptionGuard()));
    }

    @Override
    public void beforeCommit(boolean readOnly) {
        replaceCallbacks(callbacks);
        try {
            TransactionSynchronizationUtils.triggerBeforeCommit(readOnly);
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new UndeclaredThrowableException(e, "A beforeCommit callback has thrown " + e);
        }
    }

    /** Spring calls this only if it rolls back without calling {@link #beforeCommit}. */
    @Override
    public void beforeCompletion() {
        replaceCallbacks(callbacks);
        TransactionSynchronizationUtils.triggerBeforeCompletion();
    }

    private static void replaceCallbacks(List<TransactionSynchronization> callbacks) {
        TransactionSynchronizationManager.clearSynchronization();
        TransactionSynchronizationManager.initSynchronization();
        callbacks.forEach(TransactionSynchronizationManager::registerSynchronization);
    }
}
