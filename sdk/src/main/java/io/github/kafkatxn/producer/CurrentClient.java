package io.github.kafkatxn.producer;

import io.github.kafkatxn.producer.internal.checkpoint.Checkpoints;
import io.github.kafkatxn.producer.internal.core.BareProducer;
import io.github.kafkatxn.producer.internal.core.UsageErrors;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import io.github.kafkatxn.result.internal.ErrorBuilder;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the client of a {@link TransactionalProducer}, and replaces it. Thread-safe.
 *
 * <p>The old client stays until the new one is ready. So if a watchdog calls {@code recreate()}, the calls of the owner
 * return {@code RECREATE} meanwhile, and not the {@code STOP} of a producer that is not initialised.
 */
final class CurrentClient<K, V> {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionalProducer.class);
    private static final Duration SHORT_CLOSE = Duration.ofSeconds(1);

    /** The parts of a producer that {@code recreate()} replaces. */
    record Client<K, V>(BareProducer<K, V> bare, Checkpoints checkpoints) {}

    /** A client that is not ready yet. The latch ends the pause before its init. */
    private record Successor<K, V>(BareProducer<K, V> bare, CountDownLatch closed) {
        void cancel() {
            bare.markClosed();
            closed.countDown();
        }
    }

    private final ApplicationState state;

    /** Two threads that replace the client at the same time would fence each other. */
    private final ReentrantLock replacing = new ReentrantLock();

    private volatile Client<K, V> client;
    private @Nullable Successor<K, V> successor;

    /** Shows a close that came during a replacement, but before its successor. */
    private final AtomicLong closes = new AtomicLong();

    /** The thread that has replaced the client, until the application uses the new one. */
    private volatile @Nullable Thread replacedBy;

    /** That thread has closed the unused client. A program may do that before each {@code recreate()}. */
    private volatile boolean closedUnused;

    /** The application has then tried to use that client, so it believes that it has closed an old producer. */
    private volatile boolean closedAsOld;

    CurrentClient(BareProducer<K, V> bare, ApplicationState state) {
        this.state = state;
        this.client = clientOf(bare);
    }

    private Client<K, V> clientOf(BareProducer<K, V> bare) {
        return new Client<>(bare, new Checkpoints(state.checkpoints));
    }

    Client<K, V> get() {
        return client;
    }

    /** Starts a transaction. */
    <T> TxnResult<T> begin(Function<Client<K, V>, TxnResult<T>> work) {
        Thread replacer = replacedBy;
        if (replacer != null && replacer != Thread.currentThread() && state.checkpoints.hasAsked()) {
            // Otherwise the owner would not know that it must call lastCheckpoint again, and would get STOP.
            client.bare.retire(new IllegalStateException("another thread has called recreate()"));
        }
        return use(work);
    }

    /** Starts new work. The client is unusable for it if the application has ignored a failure. */
    <T> TxnResult<T> use(Function<Client<K, V>, TxnResult<T>> work) {
        Client<K, V> now = client;
        if (replacedBy != null) {
            replacedBy = null;
            state.pauses.newClientUsed();
        }
        if (closedUnused) {
            closedAsOld = true;
            return TxnResult.failure(closedAsOld(Operation.BEGIN));
        }
        state.unreadFailures.ignored().ifPresent(now.bare::retire);
        return work.apply(now);
    }

    /** With {@code RECREATE}, the program would replace and close its client without end. */
    private static TxnError closedAsOld(Operation operation) {
        return UsageErrors.unsafe(
                operation,
                "the code has closed this producer directly after recreate(). That method returns the same"
                        + " producer, so there is no old one to close.",
                "delete that call of close(), and close the producer only at the end of the program.");
    }

    /** {@return the failure of an init} A client that was never ready needs no {@code recreate()}. */
    static Optional<TxnError> init(BareProducer<?, ?> bare) {
        return bare.init()
                .error()
                .map(error -> error.action() == Action.RECREATE && bare.discardFailedClient()
                        ? ErrorBuilder.repeatable(error)
                        : error);
    }

    /** {@return why there is no new client} */
    Optional<TxnError> replace() {
        if (client.bare.isCallbackThread()) {
            return Optional.of(UsageErrors.fromCallback(Operation.INIT));
        }
        if (closedAsOld) {
            return Optional.of(closedAsOld(Operation.INIT));
        }
        long earlierCloses = closes.get();
        replacing.lock();
        try {
            return replace(client.bare, earlierCloses);
        } finally {
            replacing.unlock();
        }
    }

    private Optional<TxnError> replace(BareProducer<K, V> old, long earlierCloses) {
        ProducerSettings settings = old.settings();
        // First, because the owner of an open transaction learns only later that this call has failed its commit.
        state.unreadFailures.replacementBegins();
        if (old.checkReady().isSuccess()) {
            state.pauses.reset(); // An idle import replaces its client before each run, and no twin has fenced it.
        }
        old.close(SHORT_CLOSE)
                .error()
                .ifPresent(error -> LOG.warn("{}: {}", settings.transactionalId(), error.description()));
        var next = new Successor<>(old.successor(), new CountDownLatch(1));
        synchronized (this) {
            successor = next;
            replacedBy = null;
            closedUnused = false;
            if (closes.get() != earlierCloses) {
                next.cancel();
            }
        }
        boolean replaced = false;
        try {
            pause(state.pauses.next(settings.callTimeout()), next.closed);
            Optional<TxnError> failure = init(next.bare);
            replaced = failure.isEmpty();
            // Only a close by another thread still gives RECREATE. The next call makes a new client anyway.
            return failure.map(error -> error.action() == Action.RECREATE ? ErrorBuilder.repeatable(error) : error);
        } finally {
            finish(next.bare, replaced);
        }
    }

    private static void pause(Duration time, CountDownLatch closed) {
        try {
            var _ = closed.await(time.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private void finish(BareProducer<K, V> next, boolean ready) {
        if (!ready) {
            next.close(SHORT_CLOSE);
        }
        synchronized (this) {
            successor = null;
            if (ready) {
                state.consumers.clientReplaced();
                client = clientOf(next);
                replacedBy = Thread.currentThread();
            }
        }
        if (ready) {
            next.listeners().recreated();
        }
    }

    /** Closes the client, or the one that another thread is about to put in its place. */
    TxnResult<Duration> close(Duration timeout) {
        BareProducer<K, V> open;
        synchronized (this) {
            open = client.bare;
            if (!open.isCallbackThread()) {
                closes.incrementAndGet();
                closedUnused |= replacedBy == Thread.currentThread();
                if (successor != null) {
                    open = successor.bare;
                    successor.cancel();
                }
            }
        }
        return open.close(timeout);
    }
}
