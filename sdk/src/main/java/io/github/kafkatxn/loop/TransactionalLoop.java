package io.github.kafkatxn.loop;

import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.failure.AccessRefusals;
import io.github.kafkatxn.internal.failure.AcknowledgementErrors;
import io.github.kafkatxn.internal.wire.Deadline;
import io.github.kafkatxn.loop.Source.Ending;
import io.github.kafkatxn.loop.Source.TimeLimit;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnException;
import io.github.kafkatxn.result.TxnResult;
import io.github.resilience4j.core.IntervalFunction;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;

/**
 * Reads records, passes them to the application's code, and commits the outputs together with the offsets or the share
 * acknowledgements. The application owns the thread and the {@code while}; see {@linkplain io.github.kafkatxn.loop the
 * example}.
 *
 * <p>Whatever the application does with a result, no record is lost or written twice. The loop follows the action of
 * each error itself. It has no attempts or dead letters: a record for which the code always throws comes again and
 * again. For those, and for worker threads, use a processor.
 *
 * <p>One thread at a time may call {@link #transact}. Any thread may call {@link #wakeup()} and {@link #close()}.
 *
 * @param <K> key type of the input
 * @param <V> value type of the input
 * @param <O> {@link LoopOutputs} for a consumer group, {@link ShareOutputs} for a share group
 */
public final class TransactionalLoop<K, V, O> implements AutoCloseable {
    /** How long a transaction takes further polls of a backlog. A commit for each poll is ten times slower. */
    private static final Duration BACKLOG_TIME = Duration.ofMillis(250);

    private static final Duration LONGEST_TIMEOUT = Duration.ofDays(100 * 365);
    private static final IntervalFunction BACKOFF = IntervalFunction.ofExponentialRandomBackoff(10, 2, 0.2, 5_000);

    private final LoopProducer<?, ?> producer;
    private final Source<K, V, O> source;
    private final ClusterAdmin admin;
    private final Wakeup wakeup;
    private final TransactionSize size;
    private final TimeLimit transactionTimeout;
    private final AccessRefusals refusals = new AccessRefusals(LONGEST_TIMEOUT);

    /** Held during a call, so that {@link #close()} can wait for it. Guards the fields below and all parts. */
    private final ReentrantLock lock = new ReentrantLock();

    private volatile boolean closed;
    private @Nullable TxnError stop;

    /** Since the last commit. */
    private int failures;

    private Deadline backoff = Deadline.in(Duration.ZERO);

    /** What one call has done so far. */
    private static final class Progress {
        int records;
        String firstRecord = "";
        long begunAt;
        long workNanos;
        boolean isInWork;

        Duration duration() {
            return Duration.ofNanos(System.nanoTime() - begunAt);
        }
    }

    TransactionalLoop(
            LoopProducer<?, ?> producer,
            Source<K, V, O> source,
            ClusterAdmin admin,
            Wakeup wakeup,
            TransactionSize size) {
        this.producer = producer;
        this.source = source;
        this.admin = admin;
        this.wakeup = wakeup;
        this.size = size;
        this.transactionTimeout =
                new TimeLimit("transaction.timeout.ms", producer.settings().transactionTimeout());
    }

    /**
     * Begins to build a loop.
     *
     * @param settings of the producer. Each instance needs its own transactional id, and keeps it after a restart.
     *     Without {@code batch.size}, the loop chooses up to 256 KB
     * @param keySerializer as for {@link TransactionalProducer#create}
     * @param valueSerializer as for {@link TransactionalProducer#create}
     * @param <K> key type of the outputs
     * @param <V> value type of the outputs
     * @return the builder
     */
    public static <K, V> LoopBuilder<K, V> builder(
            ProducerSettings settings,
            Supplier<? extends Serializer<K>> keySerializer,
            Supplier<? extends Serializer<V>> valueSerializer) {
        Objects.requireNonNull(keySerializer, "keySerializer");
        Objects.requireNonNull(valueSerializer, "valueSerializer");
        return new LoopBuilder<>(
                Objects.requireNonNull(settings, "settings"),
                chosen -> TransactionalProducer.create(chosen, keySerializer, valueSerializer));
    }

    /**
     * Polls, runs the code, and commits its outputs in one transaction. Without records, it begins no transaction. In
     * the backlog of a consumer group, the transaction takes further polls for up to 250 ms, and the code runs for
     * each.
     *
     * <p>After a failure, the next call first waits, and then recovers. That wait doubles with each failure, up to 5 s.
     * Each request to the brokers can take the {@linkplain ProducerSettings#callTimeout() call timeout}.
     *
     * <p>If the brokers refuse the login of a loop that has already polled, it replaces the refused clients, which
     * reads renewed key stores and passwords. It returns {@code STOP} if the refusals last for 5 minutes.
     *
     * <p>If the code needs more than a quarter of {@code transaction.timeout.ms}, {@code max.poll.interval.ms} or the
     * lock duration of a share group, or if it throws, the next transactions have fewer records.
     *
     * @param timeout how long to wait for records
     * @param work the application's code
     * @param <E> its checked exception
     * @return what was committed, or the failure. After a failure that is {@linkplain TxnError#inDoubt() in doubt}, the
     *     records come again only if they were not committed. Only {@link Action#STOP} needs the application: the loop
     *     has left its group, and the message names what to change. That includes a record that cannot be deserialized
     *     or sent, a single record that is too slow three times, and another running producer with the same id
     * @throws E the exception of the code, after the abort. The records come again in the next calls
     * @throws TxnException if an earlier call has returned {@code STOP}
     * @throws InterruptException if the thread is interrupted before the transaction begins. The flag stays set
     * @throws IllegalStateException if the loop is closed, or another call is running
     */
    public <E extends Exception> TxnResult<Committed> transact(Duration timeout, Work<K, V, O, E> work) throws E {
        Objects.requireNonNull(work, "work");
        if (timeout.isNegative()) {
            throw new IllegalArgumentException("timeout=" + timeout + " must not be negative");
        }
        if (lock.isHeldByCurrentThread() || !lock.tryLock()) {
            throw new IllegalStateException(closed ? "The loop is closed" : "Another call of this loop is running");
        }
        try {
            if (stop != null) {
                throw new TxnException(stop);
            }
            if (closed) {
                throw new IllegalStateException("The loop is closed");
            }
            wakeup.pause(backoff.remaining());
            return attempt(timeout.compareTo(LONGEST_TIMEOUT) < 0 ? timeout : LONGEST_TIMEOUT, work);
        } finally {
            wakeup.clear();
            lock.unlock();
        }
    }

    private <E extends Exception> TxnResult<Committed> attempt(Duration timeout, Work<K, V, O, E> work) throws E {
        Progress progress = new Progress();
        try {
            producer.requireAllOutputs();
            return TxnResult.success(wakeup.isSet() ? Committed.NOTHING : commitNext(timeout, work, progress));
        } catch (Throwable e) {
            if (!progress.isInWork
                    && !(e instanceof InterruptException)
                    && (e instanceof KafkaException || e instanceof TxnException)) {
                return failed(LoopErrors.of((RuntimeException) e), progress);
            }
            if (progress.isInWork) {
                size.threw(progress.records);
            }
            // After an unknown failure of a poll, the consumer may have moved past records that it has not returned.
            boolean keepsInput = progress.isInWork || e instanceof InterruptException;
            undo(null, keepsInput).ifPresent(this::stop);
            throw e;
        }
    }

    private <E extends Exception> Committed commitNext(Duration timeout, Work<K, V, O, E> work, Progress progress)
            throws E {
        producer.prepare();
        List<ConsumerRecord<K, V>> records = source.poll(timeout, size.limit());
        refusals.started(System.nanoTime());
        if (records.isEmpty()) {
            return Committed.NOTHING;
        }
        Transaction<?, ?> transaction = producer.begin();
        progress.begunAt = System.nanoTime();
        progress.firstRecord = LoopErrors.position(records.get(0));
        Deadline backlog = Deadline.in(BACKLOG_TIME);
        while (!records.isEmpty()) {
            run(work, records, progress);
            int room = size.limit() - progress.records;
            boolean ends = room == 0
                    || backlog.hasPassed()
                    || wakeup.isSet()
                    || transaction.failure().isPresent();
            records = ends ? List.of() : source.pollBacklog(backlog, room);
        }
        source.addTo(transaction);
        long outputs = producer.commit().records();
        source.committed();
        size.committed(progress.records, progress.duration(), timeLimit());
        failures = 0;
        return new Committed(progress.records, outputs, transaction.offsetsPath());
    }

    private <E extends Exception> void run(Work<K, V, O, E> work, List<ConsumerRecord<K, V>> records, Progress progress)
            throws E {
        O outputs = source.outputs();
        long start = System.nanoTime();
        progress.records += records.size();
        progress.isInWork = true;
        work.process(Collections.unmodifiableList(records), outputs);
        progress.isInWork = false;
        producer.closeSender();
        if (Thread.currentThread().isInterrupted()) {
            throw new InterruptException("The code has returned with the interrupt flag set");
        }
        progress.workNanos += System.nanoTime() - start;
    }

    private TxnResult<Committed> failed(TxnError failure, Progress progress) {
        Optional<TxnError> tooSlow = progress.records == 0
                ? Optional.empty()
                : size.failed(
                        progress.records,
                        progress.firstRecord,
                        progress.duration(),
                        Duration.ofNanos(progress.workNanos),
                        timeLimit(),
                        failure);
        TxnError error = LoopErrors.forCaller(undo(failure, !isInputOutdated(failure))
                .or(() -> tooSlow)
                .orElseGet(() -> awaitsCredentials(failure) ? LoopErrors.withNewClient(failure) : failure));
        if (error.action() == Action.STOP) {
            stop(error);
        } else if (wakeup.isSet() && progress.records == 0) {
            // The wakeup has ended a wait for the brokers.
            return TxnResult.success(Committed.NOTHING);
        }
        return TxnResult.failure(error);
    }

    /**
     * Ends the transaction, and makes its records come again.
     *
     * @param error null after an exception of the application
     * @return the reason to stop, if there is one
     */
    private Optional<TxnError> undo(@Nullable TxnError error, boolean keepsInput) {
        LoopProducer.End end = producer.end(error);
        Ending withoutCommit = keepsInput ? Ending.NOT_COMMITTED : Ending.INPUT_OUTDATED;
        source.failed(end.inDoubt() ? Ending.IN_DOUBT : withoutCommit);
        backoff = Deadline.in(Duration.ofMillis(BACKOFF.apply(Math.min(++failures, 20))));
        return end.stop();
    }

    /** The clients that a broker has refused are replaced anyway. This decides only whether the loop stops. */
    private boolean awaitsCredentials(TxnError error) {
        return error.action() == Action.STOP
                && LoopErrors.isOfCredentials(error)
                && refusals.tolerateLogin(System.nanoTime());
    }

    private static boolean isInputOutdated(TxnError error) {
        return error.action() == Action.ABORT_AND_RESET_POSITIONS
                || (error.operation() == Operation.SEND_SHARE_ACKNOWLEDGEMENTS
                        && AcknowledgementErrors.isLockLost(error.cause()));
    }

    private TimeLimit timeLimit() {
        return transactionTimeout.orShorter(source.timeLimit());
    }

    /** Leaves the group at once, so that the other members continue, even if the application does not close. */
    private void stop(TxnError reason) {
        stop = reason;
        closeClients();
    }

    /**
     * Makes the running call of {@link #transact}, or else the next one, stop waiting for records, for its back-off or
     * for a new producer. That call then returns a success without records. A transaction that has begun still commits.
     */
    public void wakeup() {
        wakeup.set();
        producer.wakeup();
    }

    /**
     * Wakes a running call and waits for its end. Then closes the clients and leaves the group, each within the
     * {@linkplain ProducerSettings#closeTimeout() close timeout}.
     *
     * @throws IllegalStateException if the code of a transaction calls this method
     */
    @Override
    public void close() {
        if (lock.isHeldByCurrentThread()) {
            throw new IllegalStateException("The code of a transaction cannot close its loop. Close it afterwards");
        }
        boolean first = !closed;
        closed = true;
        wakeup();
        lock.lock();
        try {
            if (first && stop == null) {
                closeClients();
            }
        } finally {
            lock.unlock();
        }
    }

    private void closeClients() {
        // An interrupt would keep the consumer from leaving its group.
        boolean interrupted = Thread.interrupted();
        try (admin) {
            producer.close();
            source.close();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
