package io.github.kafkatxn.contract.chaos;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Lets a broker fail while several copies are in a chosen phase of a transaction. The broker is suspended before any
 * copy begins its phase, and fails when all copies have begun. So no copy can end its phase before the failure.
 */
final class SharedBrokerFailure {
    private final CyclicBarrier allCopiesReady;
    private final CountDownLatch begun;
    private final Duration limit;
    private final Set<String> copiesInPhase = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Set<String>> affectedCopies = new CompletableFuture<>();

    /**
     * Prepares the failure.
     *
     * @param copies the number of copies
     * @param limit how long a copy may need to reach its phase
     * @param suspend suspends the broker before it returns
     * @param fail lets the broker fail
     */
    SharedBrokerFailure(int copies, Duration limit, Runnable suspend, Runnable fail) {
        this.allCopiesReady = new CyclicBarrier(copies, () -> {
            suspend.run();
            new Thread(() -> failWhenAllHaveBegun(fail), "broker-failure").start();
        });
        this.begun = new CountDownLatch(copies);
        this.limit = limit;
    }

    /** {@return a listener that blocks a copy in this phase of its first transaction with at least this number} */
    PhaseListener listenerOf(String copy, Phase failurePhase, int firstTransaction) {
        AtomicBoolean reached = new AtomicBoolean();
        return new PhaseListener() {
            @Override
            public void begins(int transaction, Phase phase) {
                if (transaction >= firstTransaction && phase == failurePhase && reached.compareAndSet(false, true)) {
                    awaitAllCopies();
                    copiesInPhase.add(copy);
                    begun.countDown();
                    if (phase == Phase.SEND) {
                        affectedCopies.join(); // the other records are sent after the failure
                    }
                }
            }

            @Override
            public void ended(Phase phase) {
                if (phase == failurePhase) {
                    copiesInPhase.remove(copy);
                }
            }
        };
    }

    /** {@return the copies that were in their phase when the broker failed} */
    CompletableFuture<Set<String>> affectedCopies() {
        return affectedCopies;
    }

    private void awaitAllCopies() {
        try {
            allCopiesReady.await(limit.toSeconds(), TimeUnit.SECONDS);
        } catch (InterruptedException | BrokenBarrierException | TimeoutException e) {
            throw new AssertionError("some copies have not reached their phase", e);
        }
    }

    private void failWhenAllHaveBegun(Runnable fail) {
        try {
            begun.await();
            Set<String> affected = Set.copyOf(copiesInPhase);
            fail.run();
            affectedCopies.complete(affected);
        } catch (InterruptedException | RuntimeException e) {
            affectedCopies.completeExceptionally(e);
        }
    }
}
