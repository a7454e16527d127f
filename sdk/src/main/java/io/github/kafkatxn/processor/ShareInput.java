package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.AcknowledgementErrors;
import io.github.kafkatxn.internal.client.Timeouts;
import io.github.kafkatxn.internal.error.ErrorBuilder;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.share.ShareAcknowledgements;
import io.github.kafkatxn.share.ShareGroupMetadata;
import io.github.kafkatxn.share.TransactionalShareConsumer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads as a member of a share group. The acknowledgements become part of the transactions (KIP-1289), or follow them.
 *
 * <p>The consumer must acknowledge all acquired records before it can fetch others. While transforms run, this class
 * therefore only renews the locks of the acquired records. The consumer belongs to the thread of the lane, so the
 * threads that commit send it requests.
 */
final class ShareInput implements Input {
    private static final Logger LOG = LoggerFactory.getLogger(Processor.class);
    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
    private static final int DEFAULT_LOCK_MILLIS = 30_000;

    /** The lane renews acquisition locks when this part of their duration has passed. */
    private static final double RENEW_AFTER = 0.33;

    /**
     * If the brokers cannot renew locks, the lane releases waiting records when this part of the lock duration has
     * passed.
     */
    private static final double RELEASE_AFTER = 0.75;

    /** An abort returns before its markers are written. A broker refuses to renew the locks until it has the marker. */
    private static final Duration MARKER_DELAY = Duration.ofMillis(500);

    private static final String REASONS =
            " times, and no member has acknowledged it. The record may have crashed the members that received it,"
                    + " or they were restarted, lost their connection, or could not renew its lock";

    private record RecordId(TopicPartition partition, long offset) {
        static RecordId of(ConsumerRecord<?, ?> record) {
            return new RecordId(new TopicPartition(record.topic(), record.partition()), record.offset());
        }
    }

    /** The acknowledgements in a transaction, and when the locks of their records were last acquired or renewed. */
    private record Pending(ShareAcknowledgements acknowledgements, long lockedSince) {}

    private final Lane lane;
    private final Settings settings;
    private final CommitQueue commits;
    private final long requestTimeoutNanos;
    private final LinkedBlockingQueue<Runnable> requests = new LinkedBlockingQueue<>();

    /** The records that this member has acquired, but neither acknowledged nor added to a transaction. */
    private Map<RecordId, BufferedRecord> acquired = new LinkedHashMap<>();

    /**
     * Records with few deliveries left. They may have crashed other members, so this lane processes them one at a time.
     */
    private final ArrayDeque<BufferedRecord> deliveredOften = new ArrayDeque<>();

    /** With at-least-once: the records whose outputs are committed, and which this member must acknowledge. */
    private final LinkedBlockingQueue<BufferedRecord> unacknowledged = new LinkedBlockingQueue<>();

    private final Runnable acknowledgeRequest = this::acknowledgeCommitted;
    private final WarningLimiter warnings = new WarningLimiter();
    private final Map<TransactionContents, Pending> inTransaction = new ConcurrentHashMap<>();
    private volatile TransactionalShareConsumer<byte[], byte[]> consumer;

    /** Completes with true when {@code commitSync} ends, or with false when a stop must end that call. */
    private volatile CompletableFuture<Boolean> acknowledgementWait = CompletableFuture.completedFuture(true);

    private volatile boolean closed;
    private boolean failing;

    /** The consumer is closed because of a pause. */
    private boolean hasLeft;

    /** The consumer acquires at most {@code max.poll.records} records, from one broker at a time. */
    private boolean limitsRecords;

    private boolean canRenew = true;
    private boolean renewalTested;
    private long lockedSince = System.nanoTime();
    private long lastFetch = System.nanoTime();
    private volatile long lockNanos = TimeUnit.MILLISECONDS.toNanos(DEFAULT_LOCK_MILLIS);

    ShareInput(Lane lane) throws InterruptedException {
        this.lane = lane;
        this.settings = lane.settings;
        this.commits = lane.commits;
        this.requestTimeoutNanos = TimeUnit.MILLISECONDS.toNanos(
                Timeouts.millis(settings.consumerProperties(lane.number), ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG));
        this.consumer = open();
    }

    private TransactionalShareConsumer<byte[], byte[]> open() throws InterruptedException {
        Map<String, Object> properties = settings.consumerProperties(lane.number);
        // Without record_limit, the consumer acquires records of several brokers at once. It returns some of them only
        // after the others are processed, when their locks may have expired.
        if (limitsRecords) {
            properties.put(ConsumerConfig.SHARE_ACQUIRE_MODE_CONFIG, "record_limit");
        }
        TransactionalShareConsumer<byte[], byte[]> opened = lane.createClient(
                properties,
                () -> TransactionalShareConsumer.create(
                        properties, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
        lane.clientCreated(String.valueOf(properties.get(ConsumerConfig.CLIENT_ID_CONFIG)), opened::metrics);
        opened.subscribe(settings.routes.keySet());
        return opened;
    }

    @Override
    public void poll() throws InterruptedException {
        long start = System.nanoTime();
        fetchOrServe();
        if (!commits.mustCommit()) {
            lane.backoff.idleSince(start);
        }
    }

    private void fetchOrServe() throws InterruptedException {
        // If a transaction contains all records, the thread that commits it may still send requests.
        if (!acquired.isEmpty() || !requests.isEmpty()) {
            serve(POLL);
            return;
        }
        try {
            if (lane.isPaused()) {
                leaveGroupAfterLastCommit();
                serve(POLL);
                return;
            }
            // The acquire mode is known only now, because the lane checks the cluster after it has created its clients.
            boolean canLimit = lane.check.canLimitAcquiredRecords();
            if (hasLeft || limitsRecords != canLimit) {
                limitsRecords = canLimit;
                closeConsumer();
                reopen();
            }
            long start = System.nanoTime();
            boolean idle = commits.size() == 0;
            ConsumerRecords<byte[], byte[]> polled = consumer.poll(POLL);
            if (failing && idle && hasJoined()) {
                failing = false;
                lane.backoff.succeeded();
            }
            List<BufferedRecord> records = new ArrayList<>();
            for (ConsumerRecord<byte[], byte[]> record : polled) {
                admit(record, records);
            }
            lockedSince = start;
            lockNanos = TimeUnit.MILLISECONDS.toNanos(
                    consumer.acquisitionLockTimeoutMs().orElse(DEFAULT_LOCK_MILLIS));
            // The consumer sometimes acquires records in advance, right after the previous poll.
            // A renewal shows whether their locks have expired since then.
            if (limitsRecords && !acquired.isEmpty() && start - lastFetch > renewalNanos()) {
                renewLocks();
            }
            lastFetch = start;
            lane.transforms.add(records);
        } catch (WakeupException e) {
            LOG.debug("{}: woken up", lane);
        } catch (InterruptException e) {
            throw new InterruptedException();
        } catch (KafkaException e) {
            pollFailed(e);
        }
    }

    /** A poll of a new consumer can end without an error before the group has answered. */
    private boolean hasJoined() {
        return consumer.shareGroupMetadata().fold(member -> member.memberEpoch() > 0, unknown -> true);
    }

    /** The group would keep partitions for a member that does not poll. */
    private void leaveGroupAfterLastCommit() {
        if (!hasLeft && commits.size() == 0) {
            if (lane.check.startsAtLatest()) {
                LOG.warn(
                        "{}: leaving the share group for a pause. Without other members, the group can skip records that arrive"
                                + " meanwhile, because of share.auto.offset.reset=latest. Set it to earliest (see the guide share-groups.md)",
                        lane);
            }
            hasLeft = true;
            consumer.close(CALL_TIMEOUT);
        }
    }

    /**
     * Buffers a new record, and adds it to {@code ready} unless the broker has delivered it often.
     *
     * <p>If one record crashes every member, the records acquired with it must not become dead letters. So the lane
     * processes records with one or two deliveries left one at a time. With two left, it goes forwards and commits the
     * records before the crashing one. With one left, it goes backwards and commits the records after it.
     */
    private void admit(ConsumerRecord<byte[], byte[]> record, List<BufferedRecord> ready) {
        BufferedRecord buffered = buffer(record);
        int deliveries = deliveries(record);
        int left = settings.maxDeliveries - deliveries;
        if (left <= 0) {
            lane.failures.reject(buffered, new KafkaException("the record was delivered " + deliveries + REASONS));
        } else if (left > 2 || deliveries == 1 || !canRenew) {
            ready.add(buffered);
        } else if (left == 2) {
            deliveredOften.addLast(buffered);
        } else {
            deliveredOften.addFirst(buffered);
        }
    }

    /** Records of a share group have no order, so each one has a queue of its own. */
    private BufferedRecord buffer(ConsumerRecord<byte[], byte[]> record) {
        RecordId id = RecordId.of(record);
        PartitionQueue queue = new PartitionQueue(id.partition(), settings.route(record.topic()));
        BufferedRecord buffered = new BufferedRecord(queue, record);
        commits.add(queue);
        // A poll or a renewal can acquire records while the lane stops. Their transforms must not start.
        if (lane.isStopping()) {
            queue.leaving = true;
        }
        commits.append(queue, List.of(buffered), null);
        acquired.put(id, buffered);
        return buffered;
    }

    /**
     * {@return the time between two renewals} During a slow transform, the renewals are the only polls. So they must
     * also happen within {@code max.poll.interval.ms}.
     */
    private double renewalNanos() {
        return Math.min(lockNanos, settings.maxPollInterval.toNanos()) * RENEW_AFTER;
    }

    /** Runs the requests of the commit threads, and renews the acquisition locks in time. */
    @Override
    public void serve(Duration timeout) throws InterruptedException {
        long locked = System.nanoTime() - lockedSince;
        // Before Apache Kafka 4.2, the first renewal fails and causes redeliveries. So the lane delays it there.
        boolean renewsEarly = canRenew && (limitsRecords || renewalTested);
        if (!acquired.isEmpty() && locked > (renewsEarly ? renewalNanos() : lockNanos * RELEASE_AFTER)) {
            renewLocks();
        }
        Runnable first = requests.poll(timeout.toNanos(), TimeUnit.NANOSECONDS);
        if (first != null) {
            // Later requests wait for the next call. Otherwise a stream of requests could delay the next renewal.
            int waiting = requests.size();
            first.run();
            for (int i = 0; i < waiting; i++) {
                requests.remove().run();
            }
        }
        if (!deliveredOften.isEmpty() && acquired.size() == deliveredOften.size() && inTransaction.isEmpty()) {
            BufferedRecord next = deliveredOften.removeFirst();
            if (!deliveredOften.isEmpty() && warnings.allows("delivered often")) {
                LOG.warn(
                        "{}: the delivery count of {} is {}, so the lane processes this record and {} other records one at"
                                + " a time. If a record reaches maxDeliveries={}, it becomes a dead letter. If restarts"
                                + " have caused the deliveries, decrease max.poll.records",
                        lane,
                        next,
                        deliveries(next.input),
                        deliveredOften.size(),
                        settings.maxDeliveries);
            }
            lane.transforms.add(List.of(next));
        }
    }

    /**
     * Renews the acquisition locks. The next poll returns the renewed records again. This member has lost the records
     * that it does not return.
     */
    private void renewLocks() throws InterruptedException {
        long start = System.nanoTime();
        // Brokers that can limit the acquired records can also renew locks.
        BufferedRecord renewed = limitsRecords || renewalTested ? null : testRenewal();
        if (!canRenew) {
            releaseWaitingRecords();
            return;
        }
        Map<RecordId, BufferedRecord> before = acquired;
        acquired = new LinkedHashMap<>();
        List<BufferedRecord> ready = new ArrayList<>();
        KafkaException failure = null;
        try {
            for (BufferedRecord record : before.values()) {
                if (record != renewed) {
                    consumer.acknowledge(record.input, AcknowledgeType.RENEW);
                }
            }
            sendAcknowledgements(before.values()).ifPresent(this::renewalFailed);
            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(SHORT_TIMEOUT)) {
                BufferedRecord known = before.get(RecordId.of(record));
                // The client returns the same object for a renewed lock. Another object with this offset is a new
                // delivery, or belongs to a new topic with the same name.
                if (known != null && known.input == record) {
                    acquired.put(RecordId.of(record), known);
                } else {
                    admit(record, ready);
                }
            }
        } catch (InterruptException e) {
            throw new InterruptedException();
        } catch (KafkaException e) {
            failure = e;
        }
        lane.transforms.add(ready);
        lockedSince = start;
        before.entrySet().removeAll(acquired.entrySet());
        drop(before.values());
        if (failure != null) {
            // The consumer throws a fatal error only once, and returns no records afterwards.
            pollFailed(failure);
        }
    }

    /**
     * Finds out whether the brokers can renew locks. Brokers before Apache Kafka 4.2 cannot. The client then loses the
     * record, so this method tries it once, with one record.
     *
     * @return the record, which must not be acknowledged again before the next poll
     */
    private BufferedRecord testRenewal() throws InterruptedException {
        BufferedRecord record =
                acquired.values().stream().reduce((first, last) -> last).orElseThrow();
        consumer.acknowledge(record.input, AcknowledgeType.RENEW);
        Optional<TxnError> error = sendAcknowledgements(List.of(record));
        canRenew = error.filter(refused -> refused.cause() instanceof UnsupportedVersionException)
                .isEmpty();
        renewalTested = true;
        if (!canRenew) {
            LOG.warn(
                    "{}: the brokers cannot renew the locks of records. A transform must end within"
                            + " share.record.lock.duration.ms; update the brokers to Apache Kafka 4.2 or later",
                    lane);
            drop(List.of(record));
        } else {
            error.ifPresent(this::renewalFailed);
        }
        return record;
    }

    private void renewalFailed(TxnError error) {
        LOG.warn(
                "{}: could not renew the locks of records of {}; the group may deliver them again: {}",
                lane,
                error.partitions().keySet(),
                error.cause().toString());
    }

    /**
     * Releases the records whose transforms have not started, because their locks expire soon. If the locks have
     * expired, releases all records.
     */
    private void releaseWaitingRecords() throws InterruptedException {
        boolean expired = System.nanoTime() - lockedSince > lockNanos;
        List<BufferedRecord> released = acquired.values().stream()
                .filter(record -> expired || (!record.transformed && !lane.isTransforming(record)))
                .toList();
        release(released);
    }

    /**
     * Releases records, so that the group delivers them again. The consumer cannot fetch other records before each
     * record is acknowledged, even if its lock has expired.
     */
    private void release(List<BufferedRecord> records) throws InterruptedException {
        List<BufferedRecord> inFlight = records.stream()
                .filter(record -> acquired.get(RecordId.of(record.input)) == record)
                .toList();
        drop(records);
        if (!inFlight.isEmpty()) {
            inFlight.forEach(record -> consumer.acknowledge(record.input, AcknowledgeType.RELEASE));
            sendAcknowledgements(inFlight);
        }
    }

    /** Removes records that this member has lost or will release. The group can deliver them again. */
    private void drop(Collection<BufferedRecord> records) throws InterruptedException {
        List<BufferedRecord> unreported =
                records.stream().filter(record -> !record.queue.lost).toList();
        if (!unreported.isEmpty()) {
            LOG.warn(
                    "{}: this member no longer processes {} of its records, for example because their locks have expired or "
                            + "will expire soon, or their commit is in doubt. The group can deliver them again",
                    lane,
                    unreported.size());
            reportLastDeliveries(unreported);
        }
        if (!records.isEmpty()) {
            records.forEach(record -> acquired.remove(RecordId.of(record.input), record));
            deliveredOften.removeAll(records);
            lane.release(records.stream().map(record -> record.queue).toList(), Duration.ZERO);
        }
    }

    /** Logs the records that the broker may not deliver again. */
    private void reportLastDeliveries(Collection<BufferedRecord> released) {
        List<BufferedRecord> last = released.stream()
                .filter(record -> deliveries(record.input) >= settings.maxDeliveries)
                .toList();
        if (!last.isEmpty()) {
            LOG.error(
                    "{}: this member no longer processes {}, so their dead letters may be missing."
                            + " If the records have reached share.delivery.count.limit, the broker drops them. If their dead letters"
                            + " do not appear, write the records to the input topic again. If other groups read that topic,"
                            + " use a retry topic instead (see the guide failures.md)",
                    lane,
                    last);
        }
    }

    /** Sends the acknowledgements of these records outside of transactions. */
    private Optional<TxnError> sendAcknowledgements(Collection<BufferedRecord> records) {
        Map<TopicPartition, Throwable> refused = new HashMap<>();
        acknowledgementWait = new CompletableFuture<>();
        if (lane.isStopping()) {
            wakeup();
        }
        try {
            consumer.commitSync(acknowledgementTimeout())
                    .forEach(
                            (partition, error) -> error.ifPresent(why -> refused.put(partition.topicPartition(), why)));
        } catch (TimeoutException e) {
            // The consumer either throws a timeout, or returns it for each partition.
            records.forEach(record -> refused.put(record.queue.partition, e));
        } catch (WakeupException e) {
            Throwable why = new TimeoutException("the lane stopped before a broker responded to the acknowledgements");
            records.forEach(record -> refused.put(record.queue.partition, why));
        } finally {
            acknowledgementWait.obtrudeValue(true);
        }
        return refused.values().stream()
                .findFirst()
                .map(first ->
                        ErrorBuilder.from(error(first)).partitions(refused).build());
    }

    /**
     * {@return how long the lane waits for the response to acknowledgements} That is the request timeout, but at most
     * the lock duration, and at least 10 s. With a shorter wait, the lane would drop records whose locks the broker has
     * renewed.
     */
    private Duration acknowledgementTimeout() {
        return Duration.ofNanos(Math.max(CALL_TIMEOUT.toNanos(), Math.min(requestTimeoutNanos, lockNanos)));
    }

    @Override
    public @Nullable TxnError addToTransaction(Transaction<?, ?> transaction, TransactionContents batch)
            throws InterruptedException {
        if (lane.guarantee() == Guarantee.AT_LEAST_ONCE) {
            return batch.hasLostPartition()
                    ? ErrorClassifier.classify(Operation.COMMIT, lockLost(), Condition.USABLE)
                    : null;
        }
        try {
            ShareGroupMetadata member = runOnLaneThread(() -> acknowledgeInTransaction(batch));
            return transaction
                    .sendShareAcknowledgementsToTransaction(
                            Objects.requireNonNull(inTransaction.get(batch)).acknowledgements(), member)
                    .error()
                    .orElse(null);
        } catch (ExecutionException e) {
            return error(Objects.requireNonNull(e.getCause()));
        }
    }

    private ShareGroupMetadata acknowledgeInTransaction(TransactionContents batch) {
        if (batch.hasLostPartition()) {
            throw lockLost();
        }
        for (BufferedRecord record : batch.records) {
            consumer.acknowledge(record.input, typeOf(record));
            acquired.remove(RecordId.of(record.input));
        }
        inTransaction.put(
                batch, new Pending(consumer.acknowledgementsForTransaction().orElseThrow(), lockedSince));
        return consumer.shareGroupMetadata().orElseThrow();
    }

    private static InvalidRecordStateException lockLost() {
        return new InvalidRecordStateException("the lock of a record has expired or could not be renewed");
    }

    @Override
    public void committed(TransactionContents batch) {
        inTransaction.remove(batch);
        if (lane.guarantee() == Guarantee.AT_LEAST_ONCE) {
            unacknowledged.addAll(batch.records);
            // The queue needs this request only once. Each further one could wait for a broker, and delay the next
            // renewal.
            if (!requests.contains(acknowledgeRequest)) {
                requests.add(acknowledgeRequest);
            }
            if (closed) {
                List<BufferedRecord> late = new ArrayList<>();
                unacknowledged.drainTo(late);
                possibleDuplicates(
                        late, error(new TimeoutException("the lane stopped before it could acknowledge the records")));
            }
        }
        commits.remove(batch.last.keySet());
    }

    /** Acknowledges the records of all committed transactions together, because a broker may be slow to respond. */
    private void acknowledgeCommitted() {
        List<BufferedRecord> records = new ArrayList<>();
        if (unacknowledged.drainTo(records) == 0) {
            return;
        }
        List<BufferedRecord> lost = new ArrayList<>();
        List<BufferedRecord> locked = new ArrayList<>();
        records.forEach(record -> (acquired.remove(RecordId.of(record.input), record) ? locked : lost).add(record));
        if (!lost.isEmpty()) {
            possibleDuplicates(
                    lost,
                    error(new InvalidRecordStateException(
                            "this member lost the lock before it acknowledged the record")));
        }
        if (hasLeft) {
            return;
        }
        try {
            locked.forEach(record -> consumer.acknowledge(record.input, typeOf(record)));
            TxnError error = sendAcknowledgements(locked).orElse(null);
            if (error != null) {
                possibleDuplicates(locked, error);
            }
            // During a stop, close() releases the other records.
            if (error != null && !lane.isStopping()) {
                // The broker has probably released all records of these partitions. Each further commit would
                // duplicate outputs. A release increases the delivery count, so the lane still processes records that
                // are close to maxDeliveries.
                release(acquired.values().stream()
                        .filter(record ->
                                !record.transformed && error.partitions().containsKey(record.queue.partition))
                        .filter(record -> settings.maxDeliveries - deliveries(record.input) > 3)
                        .toList());
            }
        } catch (KafkaException e) {
            possibleDuplicates(locked, error(e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void possibleDuplicates(List<BufferedRecord> records, TxnError error) {
        if (records.isEmpty()) {
            return;
        }
        LOG.warn(
                "{}: the outputs of {} of its records may exist twice. The first record is {}. Reason: {}",
                lane,
                records.size(),
                records.get(0),
                error.cause().toString());
        lane.notifyListeners(listener -> listener.onPossibleDuplicates(lane.number, records.size(), error));
    }

    /** Takes the records back from the aborted transaction. Releases those whose locks have expired. */
    @Override
    public void notCommitted(TransactionContents batch, TxnError error) throws InterruptedException {
        if (error.inDoubt() && lane.guarantee() == Guarantee.AT_LEAST_ONCE) {
            possibleDuplicates(batch.records, error);
        }
        Pending pending = inTransaction.get(batch);
        if (pending != null && System.nanoTime() - pending.lockedSince() > renewalNanos() - MARKER_DELAY.toNanos()) {
            lane.stop.pause(MARKER_DELAY);
        }
        takeBack(batch, record -> isLost(record, error));
    }

    /** Takes the records back from a transaction that has ended, and releases those that match the predicate. */
    private void takeBack(TransactionContents batch, Predicate<BufferedRecord> released) throws InterruptedException {
        if (!inTransaction.containsKey(batch) && batch.records.stream().noneMatch(released)) {
            return;
        }
        try {
            runOnLaneThread(() -> {
                Pending pending = inTransaction.remove(batch);
                if (pending != null) {
                    returnToConsumer(pending.acknowledgements());
                    // Polls and renewals during the transaction have not renewed these locks.
                    lockedSince = pending.lockedSince() - lockedSince < 0 ? pending.lockedSince() : lockedSince;
                    batch.records.forEach(record -> acquired.put(RecordId.of(record.input), record));
                }
                release(batch.records.stream().filter(released).toList());
                return true;
            });
        } catch (ExecutionException e) {
            LOG.warn(
                    "{}: could not release {} of its records. If they were not committed, the group delivers them again at the latest when their locks expire. Reason: {}",
                    lane,
                    batch.records.size(),
                    String.valueOf(e.getCause()));
            reportLastDeliveries(batch.records);
            commits.remove(batch.last.keySet());
        }
    }

    private void returnToConsumer(ShareAcknowledgements acknowledgements) {
        try {
            consumer.takeBack(acknowledgements);
        } catch (IllegalArgumentException e) {
            throw new KafkaException("the lane has replaced its consumer meanwhile", e);
        } catch (IllegalStateException e) {
            throw new KafkaException("the lane has received some of the records again meanwhile", e);
        }
    }

    private static boolean isLost(BufferedRecord record, TxnError error) {
        Throwable cause = error.partitions().isEmpty()
                ? error.cause()
                : error.partitions().get(record.queue.partition);
        return cause != null && AcknowledgementErrors.isLockLost(cause);
    }

    /**
     * With exactly-once, only the group knows whether the transaction was committed. So this lane releases the records,
     * and the group delivers them again if it was not. With at-least-once, the group cannot know it, and a release
     * would only use up deliveries. So the lane keeps the records, and sends their outputs again.
     */
    @Override
    public Optional<Boolean> wasCommitted(TransactionContents batch) throws InterruptedException {
        if (lane.guarantee() == Guarantee.EXACTLY_ONCE) {
            takeBack(batch, record -> true);
        }
        return Optional.of(false);
    }

    /** Runs a request on the thread of the lane, because only this thread may use the consumer. */
    private <T> T runOnLaneThread(Callable<T> request) throws InterruptedException, ExecutionException {
        FutureTask<T> task = new FutureTask<>(request);
        requests.add(task);
        while (!(closed && task.cancel(false))) {
            try {
                return task.get(SHORT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            } catch (java.util.concurrent.TimeoutException e) {
                // Check again whether the lane has closed the consumer.
            }
        }
        throw new ExecutionException(new TimeoutException("the consumer is closed"));
    }

    private void pollFailed(KafkaException e) throws InterruptedException {
        TxnError error = ErrorClassifier.classify(Operation.POLL, e, Condition.USABLE);
        if (lane.backoff.isMisconfigured(error)) {
            lane.stop(StopReason.of(error));
            return;
        }
        failing = true;
        lane.backoff.waitBeforeNewClient(error);
        if (!(e instanceof RetriableException) && !lane.isStopping()) {
            drop(List.copyOf(acquired.values()));
            if (warnings.allows("replacing the consumer")) {
                LOG.warn(
                        "{}: replacing the consumer after a failed poll. If the old consumer cannot leave the group, some"
                                + " records may not be delivered until the session of that consumer ends (45 s by default)",
                        lane);
            }
            String memberId =
                    hasLeft ? "" : consumer.shareGroupMetadata().fold(ShareGroupMetadata::memberId, unknown -> "");
            closeConsumer();
            lane.backoff.awaitAccess(e, memberId);
            reopen();
        }
    }

    /** If the brokers refuse the login, {@code close} throws that exception after it has closed the consumer. */
    private void closeConsumer() {
        Utils.closeQuietly(() -> consumer.close(SHORT_TIMEOUT), "consumer");
    }

    private void reopen() throws InterruptedException {
        consumer = open();
        hasLeft = false;
    }

    private static AcknowledgeType typeOf(BufferedRecord record) {
        return record.deadLetter == null ? AcknowledgeType.ACCEPT : AcknowledgeType.REJECT;
    }

    private static int deliveries(ConsumerRecord<?, ?> record) {
        return record.deliveryCount().orElse((short) 1);
    }

    private static TxnError error(Throwable cause) {
        return ErrorClassifier.classify(Operation.SEND_SHARE_ACKNOWLEDGEMENTS, cause, Condition.USABLE);
    }

    /** Ends a call of {@code commitSync} after half of the remaining shutdown timeout. */
    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // The wakeup cannot fail.
    public void wakeup() {
        acknowledgementWait
                .completeOnTimeout(false, lane.stop.remaining().toMillis() / 2, TimeUnit.MILLISECONDS)
                .thenAccept(ended -> {
                    if (!ended) {
                        consumer.wakeup();
                    }
                });
    }

    /** Releases the records that are still acquired. */
    @Override
    public void close(Duration timeout) {
        closed = true;
        try {
            for (Runnable request = requests.poll(); request != null; request = requests.poll()) {
                request.run();
            }
        } finally {
            reportLastDeliveries(acquired.values());
            consumer.close(timeout);
        }
    }
}
