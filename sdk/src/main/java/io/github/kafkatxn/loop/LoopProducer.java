package io.github.kafkatxn.loop;

import io.github.kafkatxn.internal.client.ClientRenewal;
import io.github.kafkatxn.internal.failure.Causes;
import io.github.kafkatxn.internal.failure.FencingCounter;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.producer.internal.OffsetsListener;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.jspecify.annotations.Nullable;

/**
 * The producer of a loop, and its open transaction. After a failure it aborts the transaction. If that is not allowed
 * or fails, the next call creates a new producer, whose {@code init} ends the transaction.
 *
 * <p>The methods throw a {@code TxnException}. Only {@link #wakeup} is for other threads.
 */
final class LoopProducer<K, V> implements TransactionListener, OffsetsListener {
    private static final Duration SHORT_CLOSE = Duration.ofSeconds(1);

    private final BatchSize batchSize;
    private final Function<ProducerSettings, TransactionalProducer<K, V>> factory;
    private final Wakeup wakeup;
    private final ClientRenewal renewal;
    private final FencingCounter fencings = new FencingCounter(0);

    private @Nullable TransactionalProducer<K, V> producer;
    private volatile @Nullable TransactionalProducer<K, V> initialising;
    private @Nullable Transaction<K, V> open;
    private long begunAt;
    private boolean commitSent;
    private @Nullable Node groupCoordinator;

    /** The first use of outputs on another thread, or after their code had returned. */
    private final AtomicReference<@Nullable TxnError> misuse = new AtomicReference<>();

    private @Nullable Sender sender;

    /**
     * The end of a transaction after a failure.
     *
     * @param inDoubt whether it may have been committed
     * @param stop the reason to stop, if another producer takes the transactional id again and again
     */
    record End(boolean inDoubt, Optional<TxnError> stop) {}

    LoopProducer(
            ProducerSettings settings, Function<ProducerSettings, TransactionalProducer<K, V>> factory, Wakeup wakeup) {
        this.batchSize = new BatchSize(settings);
        this.factory = factory;
        this.renewal = new ClientRenewal("the producer " + settings.transactionalId());
        this.wakeup = wakeup;
    }

    ProducerSettings settings() {
        return batchSize.settings();
    }

    /** Makes sure that the producer can begin a transaction, and that all earlier ones have ended. */
    void prepare() {
        if (producer != null
                && !renewal.beginIfDue()
                && !batchSize.shrinks(producer)
                && producer.init().isSuccess()) {
            return;
        }
        discard();
        TransactionalProducer<K, V> next =
                factory.apply(settings().toBuilder().listener(this).build());
        producer = next;
        initialising = next;
        try {
            if (wakeup.isSet()) {
                wakeup();
            }
            next.init().orElseThrow();
            renewal.watch(next.metrics().values());
        } catch (RuntimeException e) {
            discard();
            throw e;
        } finally {
            initialising = null;
        }
    }

    /** Ends a wait for {@code init}. */
    void wakeup() {
        TransactionalProducer<K, V> waiting = initialising;
        if (waiting != null) {
            waiting.close(SHORT_CLOSE);
        }
    }

    Transaction<K, V> begin() {
        prepare();
        Transaction<K, V> transaction =
                Objects.requireNonNull(producer).beginTransaction().orElseThrow();
        open = transaction;
        begunAt = System.nanoTime();
        commitSent = false;
        groupCoordinator = null;
        return transaction;
    }

    boolean isInTransaction() {
        return open != null;
    }

    Sender sender() {
        sender = new Sender(Objects.requireNonNull(open));
        return sender;
    }

    /** The application's code has returned. */
    void closeSender() {
        sender = null;
    }

    /** Throws the reason to stop if the application has lost an output. */
    void requireAllOutputs() {
        TxnError error = misuse.get();
        if (error != null) {
            throw new TxnException(error);
        }
    }

    TransactionStats commit() {
        requireAllOutputs();
        commitSent = true;
        TransactionStats stats = Objects.requireNonNull(open).commit().orElseThrow();
        open = null;
        return stats;
    }

    /** Aborts a transaction that was only a probe. Returns the broker that has written its offsets, if it is known. */
    Optional<Node> abortProbe() {
        Objects.requireNonNull(open).abort().orElseThrow();
        open = null;
        return Optional.ofNullable(groupCoordinator);
    }

    /**
     * Ends the open transaction, if there is one. Does not throw.
     *
     * @param error the failure; null after an exception of the application
     */
    End end(@Nullable TxnError error) {
        closeSender();
        Transaction<K, V> transaction = open;
        open = null;
        batchSize.forgetUncounted();
        if (transaction == null) {
            return new End(false, Optional.empty());
        }
        boolean mayAbort = error == null
                || (!error.inDoubt() && error.action() != Action.RECREATE && error.action() != Action.RETRY_CALL);
        TxnError unusable = mayAbort ? transaction.abort().error().orElse(null) : error;
        if (unusable == null) {
            return new End(false, Optional.empty());
        }
        // A transaction timeout causes the same errors as another producer.
        boolean isYoung =
                System.nanoTime() - begunAt < settings().transactionTimeout().toNanos();
        discard();
        return new End(
                commitSent,
                isYoung && isFencing(unusable) && fencings.isTooOften(System.nanoTime())
                        ? Optional.of(duplicateId(unusable))
                        : Optional.empty());
    }

    /** The exception of a failed abort is suppressed in the first failure of its transaction. */
    private static boolean isFencing(TxnError error) {
        return Stream.concat(Stream.of(error.cause()), Stream.of(error.cause().getSuppressed()))
                .flatMap(Causes::of)
                .anyMatch(cause ->
                        cause instanceof ProducerFencedException || cause instanceof InvalidProducerEpochException);
    }

    private TxnError duplicateId(TxnError fenced) {
        return LoopErrors.stop(
                fenced.operation(),
                fenced.cause(),
                "give each running instance its own transactional id. Another producer has taken the id "
                        + settings().transactionalId() + " again and again.");
    }

    private void discard() {
        if (producer != null) {
            producer.close(SHORT_CLOSE);
            producer = null;
        }
    }

    void close() {
        if (producer != null) {
            producer.close();
            producer = null;
        }
    }

    @Override
    public void onWritten(Node coordinator) {
        groupCoordinator = coordinator;
    }

    @Override
    public void onUnanswered() {
        // The next transaction has the same transactional id, so it begins after the marker of this one.
    }

    /** All that the application's code can do with a transaction. */
    final class Sender {
        private final Thread owner = Thread.currentThread();
        private final Transaction<K, V> transaction;

        private Sender(Transaction<K, V> transaction) {
            this.transaction = transaction;
        }

        void send(ProducerRecord<K, V> output) {
            send(output, () -> {});
        }

        /** @param check runs first, and can throw */
        @SuppressWarnings("FutureReturnValueIgnored") // The transaction keeps the failure.
        void send(ProducerRecord<K, V> output, Runnable check) {
            Objects.requireNonNull(output, "output");
            requireOpen();
            check.run();
            batchSize.sendsTo(output.topic());
            transaction.send(output);
        }

        void requireOpen() {
            if (Thread.currentThread() != owner || sender != this) {
                var refusal = new IllegalStateException("The outputs of a loop are only for the thread "
                        + owner.getName() + ", and only until the code that has received them returns");
                misuse.compareAndSet(
                        null,
                        LoopErrors.stop(
                                Operation.SEND,
                                refusal,
                                "send each output before the code returns, and check which outputs are missing."));
                wakeup.set();
                throw refusal;
            }
        }
    }
}
