package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.Bootstrap;
import io.github.kafkatxn.internal.client.ClientCreationException;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of the group and its threads. One thread polls the consumer, the workers run transforms, and two threads
 * commit, each with its own producer.
 */
final class Lane {
    private static final Logger LOG = LoggerFactory.getLogger(Processor.class);
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(5);
    private static final int PRODUCERS = 2;

    /** The lane for which the current thread works. */
    private static final ThreadLocal<@Nullable Lane> CURRENT = new ThreadLocal<>();

    /** The number of running lanes of all processors. They share the heap. */
    private static final AtomicInteger RUNNING = new AtomicInteger();

    private interface Task {
        void run() throws InterruptedException;
    }

    private final Processor processor;
    final Settings settings;
    final int number;
    final StopSignal stop;
    final CommitQueue commits;
    final TransformQueue transforms;
    final FailedRecordTracker failures;
    final FailureBackoff backoff;
    final AdminQueries cluster;
    final ClusterCheck check;
    final OutputTopics outputTopics;
    final DatabasePartitions databasePartitions = new DatabasePartitions(this);
    final TopicLimits topicLimits = new TopicLimits(this);
    final WarningLimiter slowTransforms = new WarningLimiter();

    /** Input topics that may have been deleted and created again. The next poll checks their ids. */
    final Set<String> possiblyRecreated = ConcurrentHashMap.newKeySet();

    private final List<TransformWorker> workers = new ArrayList<>();
    private final List<CommitLoop> loops = new ArrayList<>();
    private final CountDownLatch connected = new CountDownLatch(PRODUCERS);
    private final Set<String> clientIds = ConcurrentHashMap.newKeySet();

    /** Counts the threads that still run: the polling thread, the workers and the commit loops. */
    private final CountDownLatch running;

    private volatile boolean paused;
    private volatile @Nullable Input input;

    Lane(Processor processor, int number) {
        this.processor = processor;
        this.settings = processor.settings;
        this.number = number;
        this.stop = processor.stop;
        this.cluster = processor.cluster;
        this.check = processor.check;
        this.backoff = new FailureBackoff(this, processor.refusals);
        this.commits = new CommitQueue(settings.commitInterval, () -> Math.max(settings.lanes, RUNNING.get()));
        this.transforms = new TransformQueue(settings, commits);
        this.failures = new FailedRecordTracker(this);
        this.outputTopics = new OutputTopics(this);
        this.running = new CountDownLatch(1 + settings.parallelism + PRODUCERS);
    }

    void start() {
        Thread thread = new Thread(task("a lane", this::run), "kafka-txn-lane " + this);
        // A new thread inherits this flag, for example from the common pool or a virtual thread.
        thread.setDaemon(false);
        thread.start();
    }

    private void run() {
        int started = 0;
        RUNNING.incrementAndGet();
        try {
            outputTopics.open();
            for (int i = 0; i < PRODUCERS; i++) {
                loops.add(new CommitLoop(this, i));
            }
            Input newInput = settings.shareGroup ? new ShareInput(this) : new GroupInput(this);
            input = newInput;
            for (CommitLoop loop : loops) {
                daemon("kafka-txn-commit " + this, task("a producer", loop::run));
                started++;
            }
            for (int i = 0; i < settings.parallelism; i++) {
                TransformWorker worker = new TransformWorker(this);
                workers.add(worker);
                startWorker(i, task("a transform", worker::run));
                started++;
            }
            if (awaitStart()) {
                while (!stop.isRequested()) {
                    workers.forEach(TransformWorker::checkTime);
                    newInput.poll();
                }
            }
            finish(newInput);
        } catch (Throwable e) {
            // Request the stop first. Otherwise the other threads would try again with closed clients.
            stopAfter("a lane", e);
        } finally {
            RUNNING.decrementAndGet();
            close();
            for (int i = started; i < PRODUCERS + settings.parallelism; i++) {
                running.countDown();
            }
        }
    }

    private void startWorker(int index, Runnable task) {
        if (settings.threadFactory == null) {
            daemon("kafka-txn-transform " + this + "/" + index, task);
        } else {
            Objects.requireNonNull(settings.threadFactory.newThread(task), "threadFactory has returned no thread")
                    .start();
        }
    }

    /**
     * Waits until both transactional ids are initialised and all topics exist. The lane must not poll before, because
     * it would keep partitions that it cannot process.
     */
    private boolean awaitStart() throws InterruptedException {
        CompletableFuture<?> tables = databasePartitions.checkTables();
        while (!tables.isDone() && !stop.isRequested()) {
            stop.pause(CHECK_INTERVAL);
        }
        while (!stop.isRequested()) {
            if (connected.await(CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
                TxnError error = check.check();
                if (error == null) {
                    backoff.started();
                    notifyListeners(listener -> listener.onStarted(number, guarantee()));
                    return true;
                }
                notifyListeners(listener -> listener.onStartDelayed(number, error));
                backoff.waitBeforeRetry(error);
            }
        }
        return false;
    }

    /** Lets running transforms end, and commits the outputs. Interrupts transforms that take too long. */
    private void finish(Input current) throws InterruptedException {
        commits.partitions().forEach(queue -> queue.leaving = true);
        while (isWorkingOn(commits.partitions()) && !stop.isPast(0.5)) {
            current.serve(CHECK_INTERVAL);
        }
        if (commits.requestCommit(commits.partitions())) {
            LOG.warn(
                    "{}: could not commit all outputs within half of the shutdown timeout. If a record stays"
                            + " uncommitted, another instance or the next start processes it",
                    this);
        }
        for (TransformWorker worker : workers) {
            BufferedRecord record = worker.current();
            if (record == null) {
                continue;
            }
            if (worker.interrupt(record)) {
                LOG.warn(
                        "{}: interrupting the transform for {}, which still runs after half of the shutdown "
                                + "timeout. Another instance or the next start processes the record again",
                        this,
                        record);
            } else if (!record.queue.lost && stop.isPast(0.5)) {
                LOG.warn(
                        "{}: the thread that processes {} has not finished within half of the shutdown timeout."
                                + " The stack trace shows where the thread waits",
                        this,
                        record,
                        worker.stackTrace());
            }
        }
    }

    /**
     * Removes partitions from the lane. First waits until the running transforms have ended and their outputs are
     * committed. Drops all other records.
     *
     * @param limit how long to wait at most
     */
    void release(Collection<PartitionQueue> queues, Duration limit) throws InterruptedException {
        queues.forEach(queue -> queue.leaving = true);
        long start = System.nanoTime();
        while (isWorkingOn(queues) && System.nanoTime() - start < limit.toNanos() && !stop.isPast(0.5)) {
            workers.forEach(TransformWorker::checkTime);
            commits.awaitChange(CHECK_INTERVAL);
        }
        commits.remove(queues);
        transforms.wakeWorkers();
        for (TransformWorker worker : workers) {
            BufferedRecord record = worker.current();
            if (record != null && queues.contains(record.queue) && worker.interrupt(record)) {
                LOG.warn(
                        "{}: interrupting the transform for {}, because this member no longer owns {}",
                        this,
                        record,
                        settings.shareGroup ? "the record" : "the partition");
            }
        }
    }

    /** {@return whether a worker is transforming this record} */
    boolean isTransforming(BufferedRecord record) {
        return workers.stream().anyMatch(worker -> worker.isBusyWith(record.queue));
    }

    private boolean isWorkingOn(Collection<PartitionQueue> queues) {
        // requestCommit must always be called, because it also starts the next commit immediately.
        boolean transforming =
                workers.stream().anyMatch(worker -> queues.stream().anyMatch(worker::isBusyWith));
        return commits.requestCommit(queues) || transforming;
    }

    private void close() {
        boolean interrupted = Thread.interrupted();
        transforms.close();
        commits.close();
        failures.close();
        outputTopics.close();
        for (CommitLoop loop : loops) {
            loop.close(closeTimeout(stop.remaining().dividedBy(3)));
        }
        Input current = input;
        if (current != null) {
            close(current, stop.remaining());
        }
        databasePartitions.close(stop.remaining().dividedBy(4));
        notifyListeners(listener -> listener.onLag(number, 0));
        clientIds.forEach(id -> notifyListeners(listener -> listener.onClientClosed(number, id)));
        processor.laneClosed();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** If no broker answers, {@code close} of a consumer can exceed its timeout by seconds. An interrupt ends it. */
    private void close(Input current, Duration remaining) {
        CompletableFuture<Void> late = CompletableFuture.runAsync(
                Thread.currentThread()::interrupt,
                CompletableFuture.delayedExecutor(remaining.toMillis() / 2, TimeUnit.MILLISECONDS));
        try {
            current.close(closeTimeout(remaining.dividedBy(3)));
        } catch (RuntimeException e) {
            LOG.warn(
                    "{}: the consumer did not close cleanly; the group removes the member after its "
                            + "session timeout",
                    this,
                    e);
        } finally {
            late.cancel(false);
            Thread.interrupted();
        }
    }

    /** {@return the nearest timeout that the clients accept} */
    private static Duration closeTimeout(Duration duration) {
        return Duration.ofMillis(Math.max(1, Math.min(Integer.MAX_VALUE, duration.toMillis())));
    }

    /** After a commit, resets the back-off, wakes the workers, and notifies the listeners. */
    void committed(TransactionContents batch) {
        backoff.committed(batch);
        transforms.wakeWorkers();
        int dead = 0;
        for (BufferedRecord record : batch.records) {
            Throwable why = record.deadLetter;
            if (why != null) {
                dead++;
                notifyListeners(
                        listener -> listener.onDeadLetter(number, record.queue.partition, record.input.offset(), why));
            }
        }
        int processed = batch.records.size() - dead;
        if (processed > 0) {
            notifyListeners(listener -> listener.onProcessed(number, processed));
        }
    }

    /**
     * Creates a consumer. After a failure, {@link FailureBackoff} decides whether to try again.
     *
     * @throws InterruptedException if the processor stops meanwhile
     */
    <T> T createClient(Map<String, ?> properties, Supplier<T> constructor) throws InterruptedException {
        while (true) {
            try {
                synchronized (processor.consumerCreation) {
                    if (stop.isRequested()) {
                        throw new InterruptedException("the processor stops");
                    }
                    return Bootstrap.create(properties, constructor);
                }
            } catch (KafkaException e) {
                Throwable cause = ClientCreationException.from("consumer", e);
                backoff.waitBeforeRetry(ErrorClassifier.classify(Operation.INIT, cause, Condition.NEW));
            }
        }
    }

    void notifyListeners(Consumer<ProcessorListener> event) {
        boolean interrupted = Thread.interrupted();
        for (ProcessorListener listener : settings.listeners) {
            try {
                event.accept(listener);
            } catch (Throwable e) {
                LOG.warn("{}: the listener {} has thrown an exception; the lane continues", this, listener, e);
            }
        }
        // A listener may have left the interrupt flag set, which would end this thread of the lane.
        Thread.interrupted();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Stops the processor. After an unexpected exception it commits nothing more. */
    void stop(StopReason reason) {
        // A worker must not continue after a failed record, because a database would then skip that record.
        transforms.close();
        if (reason.kind() == Kind.UNEXPECTED) {
            commits.close();
        }
        processor.stop(reason);
    }

    /** In a share group, the transforms continue until the acquired records are processed. */
    void setPaused(boolean paused) {
        this.paused = paused;
        transforms.setPaused(paused && !settings.shareGroup);
    }

    boolean isPaused() {
        return paused;
    }

    boolean isStopping() {
        return stop.isRequested();
    }

    /** Notifies the listeners of a new client, which may replace an old one with the same id. */
    void clientCreated(String clientId, Supplier<Map<MetricName, ? extends Metric>> metrics) {
        clientIds.add(clientId);
        notifyListeners(listener -> listener.onClientCreated(number, clientId, metrics));
    }

    boolean hasConnectedProducers() {
        return loops.stream().noneMatch(CommitLoop::isConnecting);
    }

    void producerReady() {
        connected.countDown();
    }

    /** The lane could not be started. */
    void neverStarted() {
        for (long i = running.getCount(); i > 0; i--) {
            running.countDown();
        }
        processor.laneClosed();
    }

    /** {@return whether the calling thread works for this lane} */
    boolean isCurrentThread() {
        return CURRENT.get() == this;
    }

    /** {@return whether all threads of the lane have ended within this time} */
    boolean awaitEnd(Duration timeout) throws InterruptedException {
        return running.await(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
    }

    boolean hasEnded() {
        return running.getCount() == 0;
    }

    /** Lets no further transform start, and wakes the thread of the lane, which may need time to begin the stop. */
    void beginStop() {
        commits.partitions().forEach(queue -> queue.leaving = true);
        Input current = input;
        if (current != null) {
            current.wakeup();
        }
    }

    /** {@return what the lane guarantees; known before the first poll} */
    Guarantee guarantee() {
        return check.guarantee().orElseThrow();
    }

    Input input() {
        return Objects.requireNonNull(input);
    }

    TxnResult<List<PartitionInfo>> partitionsFor(String topic) {
        return loops.get(0).partitionsFor(topic);
    }

    /**
     * {@return the task of a thread. If it throws, the processor stops and its {@link StopReason} names the exception}
     */
    private Runnable task(String what, Task task) {
        return () -> {
            CURRENT.set(this);
            try {
                task.run();
            } catch (Throwable e) {
                stopAfter(what, e);
            } finally {
                running.countDown();
            }
        };
    }

    private void stopAfter(String what, Throwable thrown) {
        while (true) {
            try {
                stop(
                        thrown instanceof InterruptedException || thrown instanceof InterruptException
                                ? StopReason.of(Kind.REQUESTED, "The thread of " + what + " was interrupted.")
                                : StopReason.unexpected(what, thrown));
                return;
            } catch (OutOfMemoryError e) {
                // Try again. Otherwise the processor would run without this thread, and report no problem.
            }
        }
    }

    static Thread daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    @Override
    public String toString() {
        return settings.laneName(number);
    }
}
