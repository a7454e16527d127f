package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.Causes;
import io.github.kafkatxn.internal.client.RecordSize;
import io.github.kafkatxn.internal.client.SqlExceptions;
import io.github.kafkatxn.internal.client.TransformConfigException;
import io.github.kafkatxn.internal.stored.StoredOutputs;
import io.github.kafkatxn.processor.DatabaseTransform.DatabaseTransaction;
import io.github.kafkatxn.processor.StopReason.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * Applies consecutive records of a partition in one database transaction, or reads their outputs if the database has
 * applied them before. Only one worker uses it, once.
 *
 * <p>If a record fails, the whole transaction is rolled back, and that record gets a transaction of its own. A
 * savepoint for each record would double the number of requests to the database.
 *
 * <p>A dead letter is stored like any other output. So no other member can apply its record afterwards, and a record
 * whose commit was in doubt cannot be both applied and a dead letter.
 */
final class DatabaseBatch<K, V> {
    private static final int MAX_OUTPUT_BYTES = 1 << 20;
    private static final int REJECTIONS_WITHOUT_ROLLBACK = 3;

    private final Lane lane;
    private final TransformWorker worker;
    private final TopicTransform<K, V> route;
    private final List<BufferedRecord> records;
    private final BufferedRecord first;

    /** The records that may be the cause if the current step fails. */
    private List<BufferedRecord> suspects;

    /** Whether a deserializer has failed. */
    private boolean unreadable;

    /**
     * The failure of this attempt's rollback. {@code getSuppressed()} can contain failures of earlier attempts, because
     * the application can throw the same object again.
     */
    private @Nullable OutageException rollbackFailure;

    DatabaseBatch(Lane lane, TransformWorker worker, TopicTransform<K, V> route, List<BufferedRecord> records) {
        this.lane = lane;
        this.worker = worker;
        this.route = route;
        this.records = records;
        this.first = records.get(0);
        this.suspects = List.of();
    }

    /** Gives the first records their outputs, and puts the others back into the {@link TransformQueue}. */
    void run() {
        lane.failures.reportWaitEnded(first);
        int finished;
        try {
            finished = first.queue.leaving ? 0 : transact(lane.databasePartitions.of(first.queue));
        } catch (Exception e) {
            failed(withRollbackFailure(e));
            return;
        }
        if (finished == 0 && first.outageAttempts > 0 && !first.queue.leaving) {
            // A pause has prevented the attempt, so the record still waits for the end of its outage.
            lane.transforms.putBack(records.subList(1, records.size()));
            lane.failures.retryLater(first, Duration.ZERO, true);
            return;
        }
        lane.failures.outageWaitEnded(first);
        lane.transforms.putBack(records.subList(finished, records.size()));
        // If the first record was put back, another worker may already have taken it and blocked the partition again.
        if (finished > 0) {
            lane.transforms.finished(first);
        }
    }

    /** {@return how many records have their outputs now} */
    private int transact(DatabasePartition partition) throws Exception {
        lane.settings.renamedGroups.require(partition.id.topic());
        partition.requireSameTopic(records.get(records.size() - 1));
        long from = partition.firstOffsetWithoutOutputs(first.input.offset());
        while (!first.queue.leaving) {
            long position;
            List<StoredOutputs> outputs;
            DatabaseTransaction<K, V> transaction =
                    Objects.requireNonNull(route.databaseTransform()).begin(lane.settings.groupId, partition.id);
            AutoCloseable ending = () -> close(transaction);
            try (ending) {
                position = transaction.position().orElse(Math.min(from, partition.firstApplied));
                outputs = partition.needsSearch(position, first)
                        ? null
                        : readOrApply(partition, transaction, from, position);
            }
            if (outputs != null) {
                return finish(partition, outputs);
            }
            partition.search(worker, position, first);
        }
        return 0;
    }

    private List<StoredOutputs> readOrApply(
            DatabasePartition partition, DatabaseTransaction<K, V> transaction, long from, long position)
            throws Exception {
        long offset = first.input.offset();
        List<StoredOutputs> outputs = read(partition, transaction, from, Math.min(position, offset + 1));
        if (offset >= position) {
            partition.requireNoGap(transaction, position, first);
            outputs.addAll(apply(transaction));
        } else if (outputs.stream().noneMatch(stored -> stored.offset() == offset)) {
            throw partition.alreadyCommitted(transaction, position, offset);
        }
        return outputs;
    }

    private void close(DatabaseTransaction<K, V> transaction) {
        try {
            transaction.close();
        } catch (OutageException e) {
            rollbackFailure = e;
            throw e;
        }
    }

    /** {@return the stored outputs in this range of offsets, and later outputs of the same database transaction} */
    private List<StoredOutputs> read(
            DatabasePartition partition, DatabaseTransaction<K, V> transaction, long from, long to) {
        List<StoredOutputs> all = new ArrayList<>();
        long next = from;
        while (next < to) {
            List<StoredOutputs> stored = partition.outputsAfter(transaction, next);
            stored.stream().filter(each -> each.offset() >= from).forEach(all::add);
            next = stored.isEmpty() ? to : stored.get(stored.size() - 1).offset() + 1;
        }
        return all;
    }

    /**
     * Calls the application and commits. Returns nothing if the lane is paused, is giving up the partition, or has
     * interrupted the application.
     */
    private List<StoredOutputs> apply(DatabaseTransaction<K, V> transaction) throws Exception {
        if (first.deadLetter != null) {
            return commit(transaction, List.of(new StoredOutputs(first.input.offset(), true, first.outputs)));
        }
        if (first.queue.leaving || lane.isPaused()) {
            // The worker has waited for a connection or a lock.
            return List.of();
        }
        TopicTransform<K, V> application = new TopicTransform<>(route.topic(), transaction, null, null);
        List<StoredOutputs> applied = new ArrayList<>();
        long bytes = 0;
        for (BufferedRecord record : records) {
            suspects = List.of(record);
            TransformWorker.Attempt attempt = worker.attempt(application, record, null, System.nanoTime());
            if (!attempt.needed()) {
                return List.of();
            }
            if (attempt.failure() != null) {
                unreadable = attempt.unreadable();
                throw attempt.failure();
            }
            applied.add(new StoredOutputs(
                    record.input.offset(), false, attempt.outputs().records()));
            bytes += attempt.outputs().bytes();
            boolean mustWait = record.queue.leaving || lane.isPaused();
            if (record.alone || mustWait || bytes > MAX_OUTPUT_BYTES || transaction.isFull()) {
                break;
            }
        }
        suspects = records.subList(0, applied.size());
        return commit(transaction, applied);
    }

    private List<StoredOutputs> commit(DatabaseTransaction<K, V> transaction, List<StoredOutputs> outputs)
            throws Exception {
        transaction.commit(outputs.get(outputs.size() - 1).offset() + 1, StoredOutputs.encode(outputs));
        return outputs;
    }

    /** Hands the outputs over to the producers. Returns the number of their input records. */
    private int finish(DatabasePartition partition, List<StoredOutputs> outputs) {
        int finished = 0;
        // If compaction has deleted an applied record, its outputs are sent with those of the next record.
        List<ProducerRecord<byte[], byte[]>> unsent = new ArrayList<>();
        for (StoredOutputs stored : outputs) {
            stored.records().forEach(output -> unsent.add(stored.deadLetter() ? readdressed(output) : output));
            if (finished < records.size() && records.get(finished).input.offset() == stored.offset()) {
                BufferedRecord record = records.get(finished++);
                if (!stored.deadLetter()) {
                    record.deadLetter = null;
                    lane.failures.succeeded(record);
                } else if (record.deadLetter == null) {
                    record.deadLetter =
                            new RejectedRecordException("the database contains a dead letter for " + record);
                }
                record.outputs = List.copyOf(unsent);
                record.countOutputs(unsent.stream().mapToInt(RecordSize::of).sum());
                unsent.clear();
                partition.finished(record);
                lane.commits.transformed(record);
            }
        }
        return finished;
    }

    /** Addresses a stored dead letter to the current dead-letter topic. The previous topic may have rejected it. */
    private ProducerRecord<byte[], byte[]> readdressed(ProducerRecord<byte[], byte[]> letter) {
        String topic = lane.settings.deadLetterTopic;
        return topic == null
                ? letter
                : new ProducerRecord<>(topic, null, letter.key(), letter.value(), letter.headers());
    }

    /**
     * If the rollback has failed too, a broken connection has probably caused the first exception. But a connection
     * pool also closes a connection after some errors that a record causes. So a repeated rejection of the record
     * counts.
     */
    private Exception withRollbackFailure(Exception thrown) {
        boolean rejected = suspects.size() == 1 && Causes.find(thrown, DatabaseBatch::rejectsRecord) != null;
        if (rollbackFailure == null
                || rollbackFailure.equals(thrown)
                || (rejected && ++suspects.get(0).rejections >= REJECTIONS_WITHOUT_ROLLBACK)) {
            return thrown;
        }
        return new OutageException(
                StopReason.withoutPeriod(rollbackFailure.getMessage()) + ". First failure: " + thrown, thrown);
    }

    private static boolean rejectsRecord(Throwable cause) {
        return cause instanceof RejectedRecordException || SqlExceptions.isInvalidAndClosesConnection(cause);
    }

    private void failed(Exception thrown) {
        if (thrown instanceof TransformConfigException || (thrown instanceof ConfigException && suspects.isEmpty())) {
            first.queue.leaving = true;
            String at = suspects.size() == 1 ? "Cannot process " + suspects.get(0) + ": " : "";
            lane.stop(StopReason.of(Kind.CONFIGURATION, at + thrown.getMessage(), thrown));
            return;
        }
        boolean unavailable = thrown instanceof OutageException;
        // An outage may affect only one record, for example with a statement that is always too slow.
        if (!unavailable || suspects.size() == 1) {
            suspects.forEach(record -> record.alone = true);
            if (suspects.stream().anyMatch(record -> record != first)) {
                lane.failures.sharedTransactionFailed(suspects, thrown);
                lane.transforms.putBack(records);
                return;
            }
        }
        Exception failure = unavailable || !suspects.isEmpty()
                ? thrown
                : new OutageException("Could not check or store the position of " + first.queue, thrown);
        lane.transforms.putBack(records.subList(1, records.size()));
        if (lane.failures.failed(first, failure, unreadable)) {
            // The next database transaction stores the dead letter.
            lane.transforms.putBack(List.of(first));
        }
    }
}
