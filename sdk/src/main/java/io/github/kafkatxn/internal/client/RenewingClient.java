package io.github.kafkatxn.internal.client;

import io.github.kafkatxn.internal.config.BuilderClassLoader;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Metric;
import org.jspecify.annotations.Nullable;

/**
 * Creates a client when it is first needed, and replaces it when its {@link ClientReplacement} is due. Thread-safe. A
 * close takes no lock, because it must not wait while another thread reads key stores or resolves host names.
 *
 * @param <T> the type of the client
 */
public final class RenewingClient<T> {
    private final String name;
    private final Supplier<T> factory;
    private final Function<T, Collection<? extends Metric>> metrics;
    private final BiConsumer<T, Duration> closer;
    private final BuilderClassLoader classLoader = new BuilderClassLoader();
    private final ReentrantLock lock = new ReentrantLock();

    /** Only the thread that holds the lock uses it. */
    private final ClientReplacement replacement;

    private volatile @Nullable T client;
    private volatile boolean closed;

    /**
     * Creates no client yet.
     *
     * @param name the client in a message, such as "the consumer payments/ledger"
     * @param factory creates a client
     * @param metrics returns the metrics of a client
     * @param closer closes a client within a timeout; may be called twice
     */
    public RenewingClient(
            String name,
            Supplier<T> factory,
            Function<T, Collection<? extends Metric>> metrics,
            BiConsumer<T, Duration> closer) {
        this.name = name;
        this.factory = factory;
        this.metrics = metrics;
        this.closer = closer;
        this.replacement = new ClientReplacement(name);
    }

    /**
     * {@return the client for the next call} A replacement closes the previous client, which fails its running calls.
     * Other threads still receive that client while it closes: the close may wait for one of them. If the factory
     * throws an exception, the next call of this method tries again.
     *
     * @throws KafkaException after {@link #close}
     */
    public T get() {
        requireOpen();
        T known = client;
        if (known == null) {
            lock.lock();
        } else if (!lock.tryLock()) {
            return known;
        }
        // An interrupt would close the channels that read key stores.
        boolean interrupted = Thread.interrupted();
        try {
            T current = client;
            if (current != null && replacement.beginIfDue()) {
                // First, because both clients would register their metrics with the same client id.
                closer.accept(current, Duration.ZERO);
                client = null;
                current = null;
            }
            return current == null ? create() : current;
        } finally {
            lock.unlock();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void requireOpen() {
        if (closed) {
            throw new KafkaException(name + " is closed");
        }
    }

    private T create() {
        requireOpen();
        T created = classLoader.call(factory::get);
        client = created;
        replacement.watch(metrics.apply(created));
        if (closed) {
            closer.accept(created, Duration.ZERO);
        }
        return created;
    }

    /** {@return whether {@link #close} was called} */
    public boolean isClosed() {
        return closed;
    }

    /**
     * Closes the client if it exists. If another thread is creating one, that thread closes it.
     *
     * @param timeout how long to wait at most
     */
    public void close(Duration timeout) {
        closed = true;
        T current = client;
        if (current != null) {
            closer.accept(current, timeout);
        }
    }
}
