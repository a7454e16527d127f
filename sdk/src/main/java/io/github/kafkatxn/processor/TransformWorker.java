package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.Causes;
import io.github.kafkatxn.internal.serde.TopicSerdes;
import io.github.kafkatxn.internal.serde.TopicSerdes.SerdeException;
import io.github.kafkatxn.processor.OutputTopics.MissingTopicException;
import io.github.kafkatxn.processor.OutputTopics.NoAnswerException;
import io.github.kafkatxn.processor.StopReason.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs transforms, one at a time, until the lane ends. A lane has as many workers as {@code parallelism} says. */
final class TransformWorker {
    private static final Logger LOG = LoggerFactory.getLogger(Processor.class);

    /** The lane warns about a transform that runs longer than this, and longer than a fifth of its timeout. */
    private static final Duration MIN_TIME_BEFORE_WARNING = Duration.ofSeconds(30);

    /** A transform that still runs this long after it was interrupted will probably never return. */
    private static final Duration AFTER_INTERRUPT = Duration.ofSeconds(10);

    private static final String BATCH_ADVICE =
            ". transformTimeout applies to the whole batch. If a batch needs more time, increase"
                    + " transformTimeout, or use on(...) instead of onBatch(...)";

    /** Longer than the usual timeouts of connection pools and drivers, which report an outage. */
    private static final Duration LONGEST_DATABASE_WAIT = Duration.ofMinutes(5);

    /** The state of the transform, as far as interrupts are concerned. */
    private enum State {
        IDLE,
        RUNNING,
        /** Another thread is interrupting it now. */
        INTERRUPTING,
        /** Interrupted, because it took too long. */
        TOO_SLOW,
        /** Interrupted, because the lane does not need its outputs any more. */
        NOT_NEEDED
    }

    /**
     * The result of one call of a transform.
     *
     * @param outputs complete if there is no failure
     * @param failure why the attempt has failed, or null
     * @param unreadable whether a deserializer has caused the failure
     * @param needed false if the lane has interrupted the attempt, because it stops or has lost the record
     */
    record Attempt(CollectedOutputs outputs, @Nullable Exception failure, boolean unreadable, boolean needed) {}

    /** Wraps a {@link Throwable} that is neither an exception nor an error. Code in Kotlin or Scala can throw one. */
    static final class WrappedThrowable extends Exception {
        private static final long serialVersionUID = 1L;

        WrappedThrowable(Throwable cause) {
            super(cause);
        }

        static Throwable unwrap(Throwable thrown) {
            return thrown instanceof WrappedThrowable ? Objects.requireNonNull(thrown.getCause()) : thrown;
        }
    }

    final Lane lane;
    private final TransformQueue transforms;
    private final CommitQueue commits;
    private final FailedRecordTracker failures;
    private final TopicSerdes inputSerdes;
    final TopicSerdes outputSerdes;
    private final AtomicReference<State> state = new AtomicReference<>(State.IDLE);
    private volatile @Nullable Thread thread;

    /** The record that is being transformed, until its outputs are ready to be sent. */
    private volatile @Nullable BufferedRecord current;

    /** How long the present attempt has waited in {@link #awaitBroker}, in nanoseconds. */
    private volatile long waitedForBroker;

    private volatile boolean waitsForBroker;

    /** Time of the last interrupt, in {@link System#nanoTime()}. Only the thread of the lane uses this. */
    private long interruptedAt = System.nanoTime();

    TransformWorker(Lane lane) {
        this.lane = lane;
        this.transforms = lane.transforms;
        this.commits = lane.commits;
        this.failures = lane.failures;
        this.inputSerdes =
                new TopicSerdes("the processor", lane.settings.consumerProperties, lane.settings.producer.properties());
        this.outputSerdes =
                new TopicSerdes("the processor", lane.settings.producer.properties(), lane.settings.consumerProperties);
    }

    void run() throws InterruptedException {
        thread = Thread.currentThread();
        try (inputSerdes;
                outputSerdes) {
            transformUntilLaneEnds();
        }
    }

    private void transformUntilLaneEnds() throws InterruptedException {
        try {
            for (List<BufferedRecord> records = transforms.take(); !records.isEmpty(); records = transforms.take()) {
                transformAll(records);
            }
        } catch (Error e) {
            BufferedRecord record = current;
            if (record == null) {
                throw e;
            }
            lane.stop(StopReason.unexpected("the transform for " + inputOf(record), e));
        } finally {
            current = null;
        }
    }

    private void transformAll(List<BufferedRecord> records) {
        BufferedRecord first = records.get(0);
        if (first.queue.route.databaseTransform() != null) {
            first.startedAt = System.nanoTime();
            waitedForBroker = 0;
            current = first;
            new DatabaseBatch<>(lane, this, first.queue.route, records).run();
            // A callback of the database transaction may have left the interrupt flag set.
            Thread.interrupted();
            current = null;
            return;
        }
        if (first.queue.route.batchTransform() != null && !first.alone && records.size() > 1) {
            if (!transform(first.queue.route, records.get(records.size() - 1), records, System.nanoTime())) {
                transforms.putBack(records);
            }
            return;
        }
        long start = System.nanoTime();
        long now = start;
        long outputBytes = first.queue.outputBytes.get();
        for (int i = 0; i < records.size(); i++) {
            BufferedRecord record = records.get(i);
            if (i > 0 && transforms.mustPutBack(record.queue, outputBytes, start, now)) {
                transforms.putBack(records.subList(i, records.size()));
                return;
            }
            failures.reportWaitEnded(record);
            if (record.queue.leaving) {
                failures.outageWaitEnded(record);
                transforms.finished(record);
            } else if (!transform(record.queue.route, record, null, now)) {
                // The later records may have to wait for the failed one.
                transforms.putBack(records.subList(i + 1, records.size()));
                return;
            }
            now = System.nanoTime();
        }
    }

    /**
     * Calls the transform once.
     *
     * @param last the record, or the last one of a batch
     * @param batch the records of a batch, or null
     * @param now the present time, in {@link System#nanoTime()}
     * @return whether the records have their outputs now, which may be a dead letter
     */
    private <K, V> boolean transform(
            TopicTransform<K, V> route, BufferedRecord last, @Nullable List<BufferedRecord> batch, long now) {
        Attempt attempt = attempt(route, last, batch, now);
        Exception thrown = attempt.failure();
        boolean done = true;
        if (!attempt.needed()) {
            failures.outageWaitEnded(last);
            transforms.finished(batch == null ? last : batch.get(0));
        } else if (thrown == null) {
            failures.succeeded(last);
            last.outputs = attempt.outputs().records();
            last.countOutputs(attempt.outputs().bytes());
            transformed(last, batch);
        } else {
            done = failed(last, batch, thrown, attempt.unreadable());
        }
        current = null;
        return done;
    }

    /** Deserializes the input and calls the application. Only during this call may the lane interrupt the worker. */
    <K, V> Attempt attempt(
            TopicTransform<K, V> route, BufferedRecord last, @Nullable List<BufferedRecord> batch, long now) {
        CollectedOutputs outputs = new CollectedOutputs(this, last, batch != null);
        Exception thrown = null;
        boolean unreadable = true;
        last.startedAt = now;
        waitedForBroker = 0;
        current = last;
        state.setRelease(State.RUNNING);
        try {
            TopicSerdes.OfTopic<K, V> serde = inputSerdes.of(route.topic());
            if (route.transform() != null) {
                ConsumerRecord<K, V> input = serde.read(last.input);
                unreadable = false;
                route.transform().transform(input, outputs);
            } else {
                List<ConsumerRecord<K, V>> input = new ArrayList<>();
                for (BufferedRecord record : batch == null ? List.of(last) : batch) {
                    input.add(serde.read(record.input));
                }
                unreadable = false;
                Objects.requireNonNull(route.batchTransform()).transform(input, outputs);
            }
        } catch (Throwable e) {
            thrown = asException(e);
        }
        State end = end();
        // A library may have left the flag set, which must not affect the next record.
        boolean interrupted = Thread.interrupted();
        Throwable missing = outputs.close();
        if (missing instanceof Error error) {
            throw error;
        }
        if (thrown == null || (missing != null && takesPrecedence(missing, thrown))) {
            // The transform may have thrown another exception after send had failed.
            thrown = missing == null ? null : asException(missing);
        }
        if (end == State.TOO_SLOW) {
            // A deserializer may have waited for another system, such as a schema registry.
            unreadable = false;
            Exception late = new TransformTimeoutException(lane.settings.transformTimeout);
            late.addSuppressed(thrown == null ? new InterruptedException() : thrown);
            thrown = late;
        } else if (interrupted && thrown == null && lane.settings.threadFactory != null && !last.wasInterrupted) {
            // The application that provides the threadFactory may have interrupted the transform, which has then
            // omitted some outputs.
            thrown = new InterruptedException("the transform has returned with the interrupt flag set");
        }
        if (thrown == null && end != State.NOT_NEEDED && lane.topicLimits.needsCheck(last)) {
            thrown = awaitBroker(() -> lane.topicLimits.violation(last, outputs.records()));
        }
        return new Attempt(outputs, thrown, unreadable, end != State.NOT_NEEDED);
    }

    /** Rethrows an {@link Error}. */
    private static Exception asException(Throwable thrown) {
        if (thrown instanceof Error error) {
            throw error;
        }
        return thrown instanceof Exception exception ? exception : new WrappedThrowable(thrown);
    }

    /**
     * {@return whether the failure of send counts, instead of the exception that the transform has thrown afterwards}
     */
    private boolean takesPrecedence(Throwable ofSend, Exception thrown) {
        // If a serializer times out, only the transform can know whether the record is the cause.
        boolean rejected = Causes.find(thrown, RejectedRecordException.class::isInstance) != null;
        if (ofSend instanceof NoAnswerException
                || ofSend instanceof MissingTopicException
                || ofSend instanceof OutageException) {
            return true;
        }
        if (rejected) {
            return ofSend instanceof SerdeException;
        }
        // The transform may know that a failure of the serde is only temporary.
        return Causes.find(thrown, failures::isOutage) == null && failures.isNotCausedByRecord(ofSend);
    }

    private boolean failed(
            BufferedRecord last, @Nullable List<BufferedRecord> batch, Exception thrown, boolean unreadable) {
        if (batch != null) {
            failures.batchFailed(batch, thrown);
            return false;
        }
        boolean hasDeadLetter = failures.failed(last, thrown, unreadable);
        if (hasDeadLetter) {
            transformed(last, null);
        }
        return hasDeadLetter;
    }

    private void transformed(BufferedRecord last, @Nullable List<BufferedRecord> batch) {
        last.batch = batch;
        // Unblock the later records first. After commits.transformed(), a retry of this record can block them again.
        transforms.finished(batch == null ? last : batch.get(0));
        commits.transformed(last);
        if (batch != null) {
            // Mark the first record last: from then on, the producer can send the outputs of the whole batch.
            for (int i = batch.size() - 2; i >= 0; i--) {
                batch.get(i).continued = true;
                commits.transformed(batch.get(i));
            }
        }
    }

    /** Ends the attempt. Afterwards the lane cannot interrupt this thread. */
    private State end() {
        State end = State.IDLE;
        while (!state.compareAndSet(State.RUNNING, State.IDLE) && end == State.IDLE) {
            Thread.onSpinWait();
            State seen = state.get();
            end = seen == State.RUNNING || seen == State.INTERRUPTING ? State.IDLE : state.getAndSet(State.IDLE);
        }
        return end;
    }

    /** Interrupts an attempt, and returns true. Returns false if the attempt has ended or was already interrupted. */
    private boolean interrupt(BufferedRecord record, long startedAt, State reason) {
        Thread running = thread;
        if (running != null && state.compareAndSet(State.RUNNING, State.INTERRUPTING)) {
            boolean same = current == record && record.startedAt == startedAt;
            if (same) {
                interruptedAt = System.nanoTime();
                running.interrupt();
            }
            state.set(same ? reason : State.RUNNING);
            return same;
        }
        return false;
    }

    /**
     * Interrupts the transform of this record, because the lane does not need its outputs any more.
     *
     * @return false if the transform is not running, or has already been interrupted
     */
    boolean interrupt(BufferedRecord record) {
        return interrupt(record, record.startedAt, State.NOT_NEEDED);
    }

    /** {@return whether a record of this partition is being transformed} */
    boolean isBusyWith(PartitionQueue queue) {
        BufferedRecord record = current;
        return record != null && record.queue == queue;
    }

    /** {@return the record that is being transformed, or null} */
    @Nullable
    BufferedRecord current() {
        return current;
    }

    /** The thread of the lane calls this regularly. Interrupts a transform that takes too long. */
    void checkTime() {
        State seen = state.get();
        BufferedRecord record = current;
        if (record == null || waitsForBroker) {
            return;
        }
        long startedAt = record.startedAt;
        Duration running = Duration.ofNanos(System.nanoTime() - startedAt - waitedForBroker);
        Duration limit = lane.settings.transformTimeout;
        if (running.compareTo(MIN_TIME_BEFORE_WARNING) > 0 && running.compareTo(limit.dividedBy(5)) > 0) {
            warnAboutSlowTransform(record, running);
        }
        if (seen != State.RUNNING && record.queue.route.databaseTransform() != null) {
            // Most drivers ignore an interrupt, for example while a statement waits for a lock.
            if (running.compareTo(limit.plus(LONGEST_DATABASE_WAIT)) > 0) {
                lane.stop(StopReason.of(
                        Kind.GAVE_UP,
                        "The database transaction for " + record + " has not ended after " + running.toSeconds()
                                + " s. The stack trace of the cause shows where the thread waits. If it waits for the database, check"
                                + " for locks, and set a lock timeout and a socket timeout below transformTimeout",
                        stackTrace()));
            }
        } else if (seen == State.RUNNING && running.compareTo(limit) > 0) {
            // This can be long after the limit, because a listener or the consumer can block the lane.
            interrupt(record, startedAt, State.TOO_SLOW);
        } else if (running.compareTo(limit.plus(AFTER_INTERRUPT)) > 0
                && System.nanoTime() - interruptedAt > AFTER_INTERRUPT.toNanos()) {
            lane.stop(StopReason.of(
                    Kind.POISON_RECORD,
                    "The transform for " + inputOf(record) + " took longer than transformTimeout=" + limit
                            + " and ignores the interrupt. The stack trace of the cause shows where the thread waits. If it"
                            + " waits for another system, give the client of that system a timeout below transformTimeout"
                            + (isBatch(record) && !lane.settings.shareGroup ? BATCH_ADVICE : ""),
                    stackTrace()));
        }
    }

    private void warnAboutSlowTransform(BufferedRecord record, Duration running) {
        if (lane.slowTransforms.allows("slow")) {
            LOG.warn(
                    "{}: the transform for {} has run for {} s (transformTimeout={}). The stack trace shows where the"
                            + " thread waits. If it waits for another system, give the client of that system a shorter timeout",
                    lane,
                    inputOf(record),
                    running.toSeconds(),
                    lane.settings.transformTimeout,
                    stackTrace());
        }
    }

    private static boolean isBatch(BufferedRecord last) {
        return last.queue.route.batchTransform() != null;
    }

    private static String inputOf(BufferedRecord last) {
        return (isBatch(last) ? "the batch that ends at " : "") + last;
    }

    /** {@return an exception with the current stack trace of this worker} */
    Exception stackTrace() {
        Exception where = new Exception("the stack trace of the worker thread");
        where.setStackTrace(Objects.requireNonNull(thread).getStackTrace());
        return where;
    }

    /** Acquires a lock that other workers may hold. The wait does not count for {@code transformTimeout}. */
    void lock(Lock lock) {
        awaitBroker(() -> {
            lock.lock();
            return lock;
        });
    }

    /** Makes a call that may wait for a broker. This time does not count for {@code transformTimeout}. */
    <T extends @Nullable Object> T awaitBroker(Supplier<T> call) {
        long start = System.nanoTime() - waitedForBroker;
        waitsForBroker = true;
        try {
            return call.get();
        } finally {
            waitedForBroker = System.nanoTime() - start;
            waitsForBroker = false;
        }
    }
}
