package io.github.kafkatxn.processor.internal.cluster;

import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Makes calls during a transform whose time does not count for {@code transformTimeout}. */
public interface BrokerWait {
    <T extends @Nullable Object> T awaitBroker(Supplier<T> call);

    /** Acquires a lock that other workers may hold. The wait does not count for {@code transformTimeout}. */
    default void lock(Lock lock) {
        awaitBroker(() -> {
            lock.lock();
            return lock;
        });
    }
}
