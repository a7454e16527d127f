package io.github.kafkatxn.soak;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A clock that runs slower on a busy machine, so that a slow run does not count as a stall. A second ends only when a
 * new order has passed through the process of the programs, the brokers and the reader, without a transaction.
 */
final class LoadClock {
    static final String TOPIC = "soak-clock";
    private static final Duration MAX_SECOND = Duration.ofMinutes(5);

    private final AtomicInteger lastOrder = new AtomicInteger(-1);

    void read(int order) {
        lastOrder.accumulateAndGet(order, Math::max);
    }

    /**
     * Waits for at least one second.
     *
     * @param nextOrder an order that does not exist yet
     * @param check throws if the run cannot continue
     */
    void awaitSecond(int nextOrder, Runnable check) throws InterruptedException {
        long start = System.nanoTime();
        TimeUnit.SECONDS.sleep(1);
        for (check.run(); lastOrder.get() < nextOrder; check.run()) {
            if (System.nanoTime() - start > MAX_SECOND.toNanos()) {
                throw new IllegalStateException("a record without a transaction has not arrived in " + MAX_SECOND);
            }
            TimeUnit.MILLISECONDS.sleep(50);
        }
    }
}
