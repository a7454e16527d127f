package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.RecordParts;
import io.github.kafkatxn.internal.error.ErrorBuilder;
import io.github.kafkatxn.processor.ProcessorListener.Settlement;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.processor.TransactionContents.FailedOutput;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.result.TxnResult;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.errors.InvalidTxnTimeoutException;
import org.apache.kafka.common.errors.ProducerFencedException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends outputs and commits them, with one of the two producers of a lane. Runs on a thread of its own; {@link #close}
 * may come from another one.
 */
final class CommitLoop {
    private static final Logger LOG = LoggerFactory.getLogger(Processor.class);

    /** For closing a producer that has nothing to finish. */
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

    private static final String CANNOT_BEGIN =
            "The producer cannot begin another transaction. With transaction version 1, this happens after a lost connection.";

    private final Lane lane;
    private final int number;
    private final CommitQueue commits;
    private final FailedOutputs failedOutputs;
    private final ProducerTimeouts timeouts;
    private volatile TransactionalProducer<byte[], byte[]> producer;
    private final AtomicReference<@Nullable TransactionalProducer<?, ?>> lastClosed = new AtomicReference<>();
    private volatile boolean connecting;

    /** Above zero while the producer is replaced between two transactions, until its first init has returned. */
    private volatile CountDownLatch replacement = new CountDownLatch(0);

    private final FencingCounter fencings;
    private int batchSize;
    private int partitionChanges;

    /** Why the last init has failed; null if it has succeeded. */
    private @Nullable TxnError initFailure;

    CommitLoop(Lane lane, int number) {
        this.lane = lane;
        this.number = number;
        this.commits = lane.commits;
        this.failedOutputs = new FailedOutputs(lane);
        this.timeouts = new ProducerTimeouts(lane.settings.producer(lane.number, number));
        this.fencings = new FencingCounter(lane.number);
        this.batchSize = lane.settings.batchSize(0);
        this.producer = create();
    }

    void run() throws InterruptedException {
        try {
            if (!lane.isStopping() && connect()) {
                lane.producerReady();
                while (commits.awaitTurn(number) && replaceIfUnusable() && replaceIfOutdated()) {
                    runTransaction();
                }
            }
        } finally {
            replacement.countDown();
            // The lane may have closed the previous producer while this thread created a new one.
            close(CLOSE_TIMEOUT);
        }
    }

    /**
     * Replaces a producer that cannot begin a transaction. With transaction version 1, this happens after a lost
     * connection, possibly long ago. The brokers may be available again, so the lane tries once to connect even during
     * a stop.
     *
     * @return false if the lane stops, and the new producer could not connect
     */
    private boolean replaceIfUnusable() throws InterruptedException {
        TxnError refusal = producer.init().error().orElse(null);
        if (refusal == null) {
            return true;
        }
        TxnError reason = new TxnError(
                Operation.BEGIN,
                refusal.category(),
                refusal.action(),
                new IllegalStateException(CANNOT_BEGIN),
                Map.of(),
                false,
                false,
                CANNOT_BEGIN,
                "nothing; the lane has replaced the producer.");
        replacement = new CountDownLatch(1);
        if (replaceProducer(reason, commits::isClosed)) {
            return true;
        }
        if (commits.closeAfterFailure(false) && initFailure != null) {
            LOG.warn(
                    "{}: could not replace a producer. The processor stops, and another instance or the next start"
                            + " processes the records that are not committed. Reason: {}",
                    lane,
                    initFailure.description());
        }
        return false;
    }

    /**
     * Replaces the producer in three cases:
     *
     * <ul>
     *   <li>Its buffer has no room for a record batch of each output partition.
     *   <li>A topic has new partitions. With old metadata, the two producers would send a key to different ones.
     *   <li>The brokers no longer need the time that {@link ProducerTimeouts#increase} has added.
     * </ul>
     *
     * @return false if the lane stops, and the new producer could not connect
     */
    private boolean replaceIfOutdated() throws InterruptedException {
        int fitting = lane.settings.batchSize(lane.outputTopics.partitionCount());
        int changes = lane.outputTopics.partitionChanges();
        boolean fastAgain = timeouts.restoreIfFast();
        if ((fitting < batchSize || changes != partitionChanges || fastAgain) && !lane.isStopping()) {
            batchSize = Math.min(batchSize, fitting);
            partitionChanges = changes;
            replacement = new CountDownLatch(1);
            close(CLOSE_TIMEOUT);
            producer = create();
            if (!connect()) {
                commits.close();
                return false;
            }
        }
        return true;
    }

    /** Runs one transaction. At the end it is committed, or its records are back in the {@link CommitQueue}. */
    private void runTransaction() throws InterruptedException {
        TransactionContents batch = new TransactionContents();
        timeouts.transactionBegins();
        TxnResult<Transaction<byte[], byte[]>> opened = producer.beginTransaction();
        Transaction<byte[], byte[]> transaction = opened.fold(open -> open, error -> null);
        TxnError error = transaction == null ? opened.error().orElseThrow() : send(batch, transaction);
        boolean handedOver = error == null && commits.handOver(batch);
        if (handedOver && transaction != null) {
            error = lane.input().addToTransaction(transaction, batch);
            if (error == null) {
                error = commit(transaction);
            }
            if (error == null) {
                committed(batch);
                return;
            }
        }
        notCommitted(batch, transaction, error, handedOver);
    }

    private @Nullable TxnError send(TransactionContents batch, Transaction<byte[], byte[]> transaction)
            throws InterruptedException {
        boolean separately = commits.usesSmallTransactions();
        RecordParts parts = lane.topicLimits.expectsTooLargeOutputs() ? RecordParts.forFirstAttempt() : null;
        boolean searching = false;
        List<BufferedRecord> records = commits.take(batch);
        while (!records.isEmpty()) {
            // The commit of the previous transaction can raise the size limit of this one. Sending that many records
            // one by one could exceed the transaction timeout.
            separately &= commits.usesSmallTransactions();
            for (BufferedRecord record : records) {
                if (record.timedOutAfterSplit
                        && !searching
                        && transaction.flush().isSuccess()) {
                    searching = true;
                    parts = RecordParts.afterTimeout(timeouts.settings().properties());
                }
                if (separately) {
                    batch.hasDeliveredOutput = false;
                }
                sendOutputs(record, batch, transaction, parts);
                if (separately && !transaction.flush().isSuccess()) {
                    batch.failedRecord = record;
                    break;
                }
            }
            if (transaction.failure().isPresent()) {
                break;
            }
            batch.isOld = timeouts.isOld();
            records = commits.take(batch);
        }
        long flushStart = System.nanoTime();
        TxnError error = transaction.flush().error().orElse(null);
        batch.flushedSlowly = System.nanoTime() - flushStart
                > timeouts.settings().callTimeout().toNanos() / 5;
        if (error == null) {
            batch.topics.forEach(topic -> lane.outputTopics.updatePartitionCount(topic, producer.partitionsFor(topic)));
        }
        return error;
    }

    /**
     * Sends the outputs of a record. With {@code parts}, it flushes while the transaction has time, so that a broker
     * can reject a too large output.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // After many splits, a future throws a StackOverflowError.
    private void sendOutputs(
            BufferedRecord record,
            TransactionContents batch,
            Transaction<byte[], byte[]> transaction,
            @Nullable RecordParts parts) {
        for (ProducerRecord<byte[], byte[]> output : record.outputs) {
            if (!batch.failedOutputs.isEmpty()) {
                // The transaction cannot commit. A closed producer would log a warning for each further output.
                return;
            }
            String topic = output.topic();
            batch.topics.add(topic);
            if (parts != null
                    && parts.add(output)
                    && !timeouts.isOld()
                    && !transaction.flush().isSuccess()) {
                return;
            }
            transaction.send(output, (metadata, failure) -> {
                if (failure != null) {
                    batch.failedOutputs.add(new FailedOutput(record, topic, failure));
                } else if (!batch.hasDeliveredOutput) {
                    batch.hasDeliveredOutput = true;
                }
            });
        }
    }

    /** Commits. If the coordinator does not answer, repeats the commit until the transaction timeout has passed. */
    private @Nullable TxnError commit(Transaction<byte[], byte[]> transaction) {
        long start = System.nanoTime();
        TxnResult<TransactionStats> result = transaction.commit();
        boolean wasInDoubt = isInDoubt(result);
        while (isInDoubt(result)
                && !lane.isStopping()
                && System.nanoTime() - start
                        < timeouts.settings().transactionTimeout().toNanos()) {
            result = transaction.commit();
        }
        if (wasInDoubt && result.isSuccess()) {
            lane.notifyListeners(listener -> listener.onSettled(lane.number, Settlement.COMMITTED_ON_RETRY));
        }
        return result.error().orElse(null);
    }

    private static boolean isInDoubt(TxnResult<?> result) {
        return result.error()
                .filter(error -> error.inDoubt() && error.action() == Action.RETRY_CALL)
                .isPresent();
    }

    private void committed(TransactionContents batch) {
        timeouts.transactionEnded(true);
        // Keep this order. After commits.committed(), a stopping lane can close its share consumer.
        lane.input().committed(batch);
        commits.committed(batch);
        lane.committed(batch);
    }

    private void notCommitted(
            TransactionContents batch,
            @Nullable Transaction<byte[], byte[]> transaction,
            @Nullable TxnError error,
            boolean handedOver)
            throws InterruptedException {
        timeouts.transactionEnded(false);
        TxnError reason = error != null ? error : previousNotCommitted();
        stopIfNameIsInUse(reason);
        boolean slow = timeouts.isSlow(reason);
        boolean mayBeTooLarge = slow && noteSplitBatches(batch);
        boolean usable = false;
        boolean hasMoreTime = false;
        if (handedOver && reason.inDoubt()) {
            // The next transaction must not commit before the outcome of this one is known.
            Optional<Boolean> wasCommitted =
                    replaceProducer(reason, lane::isStopping) ? lane.input().wasCommitted(batch) : Optional.empty();
            if (wasCommitted.isEmpty()) {
                commits.close();
            } else if (wasCommitted.get()) {
                committed(batch);
                return;
            }
            usable = true;
        } else if (transaction != null && reason.action() != Action.RECREATE) {
            usable = transaction.abort().isSuccess();
            // A slow abort also shows that the brokers are slow.
            slow = timeouts.isSlow(reason);
            if (error != null && slow) {
                usable = false;
                hasMoreTime = !mayBeTooLarge && timeouts.increase();
            }
        }
        lane.input().notCommitted(batch, reason);
        boolean refused = failedOutputs.handleRejected(batch, slow);
        if (slow && !refused && !hasMoreTime) {
            failedOutputs.handleSlow(batch, reason);
        }
        Duration pause = error == null || refused ? Duration.ZERO : lane.backoff.beforeResend(batch, reason);
        if (!usable && lane.isStopping()) {
            // During a stop, the lane does not replace a producer whose transaction has failed. So the other producer
            // must not send the records again.
            if (commits.closeAfterFailure(handedOver) && error != null) {
                LOG.warn(
                        "{}: a transaction was not committed during the stop. Another instance or the next start"
                                + " processes its input again. Reason: {}",
                        lane,
                        error.description());
            }
            return;
        }
        commits.notCommitted(handedOver, pause);
        // A rejected record is now the next one to send, so a worker may take it even if the memory is full.
        lane.transforms.wakeWorkers();
        if (!usable && !replaceProducer(reason, lane::isStopping)) {
            commits.close();
        }
    }

    private void stopIfNameIsInUse(TxnError reason) {
        // An instance with the same name fences both producers of a lane. Only the first producer counts the
        // fencings. After too many fencings, the lane stops without replacing that producer, so the other instance
        // keeps the id.
        if (number == 0 && lane.settings.named && isFenced(reason) && fencings.isTooOften()) {
            lane.stop(StopReason.of(
                    Kind.DUPLICATE_INSTANCE_NAME,
                    "Another running processor has the same instance name as this one (" + lane.settings.name
                            + "). Give each processor of the group its own instance name, or no name",
                    reason.cause()));
        }
    }

    /**
     * After a timeout, sets {@link BufferedRecord#timedOutAfterSplit} if the producer has split record batches. One of
     * their outputs may then be too large for its topic, and more time would not help.
     *
     * @return true only for the first such timeout. If the next transaction times out too, the cause may be slow
     *     brokers instead
     */
    private boolean noteSplitBatches(TransactionContents batch) {
        boolean split = RecordParts.hasSplitBatches(producer.metrics());
        batch.records.forEach(record -> record.timedOutAfterSplit = split);
        return split && lane.topicLimits.timedOutAfterSplit();
    }

    /**
     * {@return whether another producer uses the transactional id} A transaction timeout causes the same error, so this
     * ignores errors that come after the timeout.
     */
    private boolean isFenced(TxnError error) {
        return (error.cause() instanceof ProducerFencedException
                        || error.cause() instanceof InvalidProducerEpochException)
                && !timeouts.isExpired();
    }

    private static TxnError previousNotCommitted() {
        return ErrorClassifier.classify(
                Operation.COMMIT,
                new RebalanceInProgressException("the previous transaction of the lane was not committed"),
                Condition.USABLE);
    }

    /**
     * Replaces the producer by a new one with the same transactional id.
     *
     * @param skipConnect whether the new producer must not connect any more
     * @return whether it has connected; false only if the lane stops
     */
    private boolean replaceProducer(TxnError reason, BooleanSupplier skipConnect) throws InterruptedException {
        close(CLOSE_TIMEOUT);
        producer = create();
        boolean connected = !skipConnect.getAsBoolean() && connect();
        if (connected) {
            lane.notifyListeners(listener -> listener.onProducerRecreated(
                    lane.number, timeouts.settings().transactionalId(), reason));
        }
        return connected;
    }

    /**
     * Initialises the transactional id, and tries again until that succeeds. This also ends an open transaction of an
     * earlier producer with the same id. While the lane stops, this method makes only one attempt.
     */
    private boolean connect() throws InterruptedException {
        connecting = true;
        do {
            TxnError error = producer.init().error().map(this::withAdvice).orElse(null);
            initFailure = error;
            replacement.countDown();
            if (error == null) {
                connecting = false;
                lane.clientCreated(
                        String.valueOf(timeouts.settings().properties().get(ProducerConfig.CLIENT_ID_CONFIG)),
                        producer::metrics);
                return true;
            }
            if (!timeouts.decreaseIfRejected(error) && !lane.backoff.waitBeforeRetry(error)) {
                return false;
            }
            if (error.action() != Action.RETRY_CALL) {
                close(CLOSE_TIMEOUT);
                producer = create();
            }
        } while (!lane.isStopping());
        return false;
    }

    /** {@return whether the producer is not initialised yet} Any thread may call this. */
    boolean isConnecting() {
        return connecting;
    }

    private TxnError withAdvice(TxnError initFailure) {
        String advice = "";
        if (initFailure.cause() instanceof InvalidTxnTimeoutException) {
            advice =
                    " If you have not set transaction.timeout.ms, decrease delivery.timeout.ms, request.timeout.ms or linger.ms,"
                            + " from which the processor derives it.";
        } else if (initFailure.cause() instanceof TransactionalIdAuthorizationException) {
            advice = " A processor uses many ids, so allow Write on the transactional id " + lane.settings.groupId
                    + " with the pattern type PREFIXED.";
        }
        return ErrorBuilder.withDetail(
                initFailure, "The transactional id is " + timeouts.settings().transactionalId() + "." + advice);
    }

    private TransactionalProducer<byte[], byte[]> create() {
        return TransactionalProducer.create(
                timeouts.settings().toBuilder()
                        .property(ProducerConfig.BATCH_SIZE_CONFIG, batchSize)
                        .build(),
                ByteArraySerializer::new,
                ByteArraySerializer::new);
    }

    /** Asks the producer, and its successor if the producer was replaced meanwhile. Any thread may call this. */
    TxnResult<List<PartitionInfo>> partitionsFor(String topic) {
        CountDownLatch lastReplacement = replacement;
        TransactionalProducer<byte[], byte[]> asked = producer();
        TxnResult<List<PartitionInfo>> partitions = asked.partitionsFor(topic);
        return partitions.isSuccess() || (asked == producer && lastReplacement == replacement)
                ? partitions
                : producer().partitionsFor(topic);
    }

    /**
     * Waits for the {@link #replacement}, because that must not look like an outage. The wait is limited, because the
     * transform may hold locks.
     */
    private TransactionalProducer<byte[], byte[]> producer() {
        try {
            replacement.await(producer.settings().callTimeout().toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return producer;
    }

    /** Closes the producer, which ends a call that still waits. Only the first call for a producer has an effect. */
    void close(Duration timeout) {
        TransactionalProducer<byte[], byte[]> current = producer;
        if (lastClosed.getAndSet(current) != current) {
            current.close(timeout).error().ifPresent(error -> LOG.warn("{}: {}", lane, error.description()));
        }
    }
}
