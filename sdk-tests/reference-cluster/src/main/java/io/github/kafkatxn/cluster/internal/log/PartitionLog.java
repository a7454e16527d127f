package io.github.kafkatxn.cluster.internal.log;

import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * The log of a partition. A new leader takes over the same instance, so there is no replication and the high watermark
 * is always the end offset. Only the thread of the leader may use it.
 */
public final class PartitionLog {
    private final RecordStore store;
    private final ProducerStateManager producers = new ProducerStateManager();
    private final TransactionIndex transactions = new TransactionIndex();
    private final LeaderEpochs epochs = new LeaderEpochs();
    private final BatchValidator validator = new BatchValidator();
    private long startOffset;

    /** Creates an empty log. */
    public PartitionLog() {
        this(0);
    }

    private PartitionLog(long endOffset) {
        this.store = new RecordStore(endOffset);
    }

    /**
     * Creates a log from the batches of another one.
     *
     * @param records all {@link #batches()}, with their offsets
     * @param startOffset the log start offset
     * @return the log, with the same transactions and producers
     */
    public static PartitionLog of(MemoryRecords records, long startOffset) {
        Iterator<MutableRecordBatch> batches = records.batchIterator();
        PartitionLog log = new PartitionLog(
                batches.hasNext() ? records.batchIterator().next().baseOffset() : startOffset);
        while (batches.hasNext()) {
            MutableRecordBatch batch = batches.next();
            log.epochs.begin(batch.partitionLeaderEpoch(), batch.baseOffset());
            LeaderFields fields = LeaderFields.keepingTimestamps(batch.partitionLeaderEpoch(), batch);
            if (batch.isControlBatch()) {
                Record end = batch.iterator().next();
                TransactionMarker marker = new TransactionMarker(
                        batch.producerId(),
                        batch.producerEpoch(),
                        ControlRecordType.parse(end.key()) == ControlRecordType.COMMIT,
                        EndTransactionMarker.deserialize(end).coordinatorEpoch(),
                        (byte) 0);
                log.store.add(batch, fields);
                log.end(marker, end.offset(), end.timestamp());
            } else {
                log.add(batch, fields);
            }
        }
        log.deleteBefore(startOffset);
        return log;
    }

    /** {@return the log start offset} */
    public long startOffset() {
        return startOffset;
    }

    /** {@return the log end offset} */
    public long endOffset() {
        return store.endOffset();
    }

    /**
     * Returns the last stable offset: the first offset of the oldest open transaction, or the end offset if there is
     * none. If DeleteRecords has deleted that offset, this is the base offset of the first batch that is left, as in
     * Apache Kafka.
     *
     * @return the last stable offset
     */
    public long lastStableOffset() {
        long unstable = transactions.firstUnstable(endOffset());
        if (unstable >= startOffset) {
            return unstable;
        }
        Iterator<RecordBatch> left = batches().iterator();
        return left.hasNext() ? left.next().baseOffset() : startOffset;
    }

    /** {@return all batches in the log} */
    public Iterable<RecordBatch> batches() {
        return batches(startOffset);
    }

    /**
     * Returns the latest batches.
     *
     * @param from an offset; the first batch contains it, or is the first one of the log
     * @return the batches from there on
     */
    public Iterable<RecordBatch> batches(long from) {
        return () -> store.iterator(Math.max(from, startOffset));
    }

    /**
     * Reads records.
     *
     * @param from the first offset, between the start and the end offset
     * @param maxBytes the maximum size
     * @param committed whether to stop at the last stable offset
     * @param wholeBatch whether to return the first batch even if it is larger than {@code maxBytes}
     * @return the records; empty if the first batch is too large and {@code wholeBatch} is false
     */
    public LogSlice read(long from, int maxBytes, boolean committed, boolean wholeBatch) {
        return store.read(from, maxBytes, committed ? lastStableOffset() : endOffset(), wholeBatch);
    }

    /**
     * Finds the aborted transactions with records in a range of offsets.
     *
     * @param from the first offset
     * @param upperBound the offset after the last one
     * @return the aborted transactions; the list may contain some that have no records in the range
     */
    public List<AbortedTransaction> abortedTransactions(long from, long upperBound) {
        return transactions.abortedIn(from, upperBound);
    }

    /**
     * Whether a {@code read_committed} consumer skips the records of a batch.
     *
     * @param batch a batch before the last stable offset
     * @return whether it belongs to an aborted transaction
     */
    public boolean isAborted(RecordBatch batch) {
        return batch.isTransactional()
                && !batch.isControlBatch()
                && transactions.isAborted(batch.producerId(), batch.baseOffset());
    }

    /**
     * Whether a batch belongs to an open transaction.
     *
     * @param batch a batch of this log
     * @return whether its transaction is neither committed nor aborted
     */
    public boolean isOpen(RecordBatch batch) {
        long start = batch.isTransactional()
                ? producers.transactionStart(batch.producerId())
                : ProducerStateEntry.NO_TRANSACTION;
        return start != ProducerStateEntry.NO_TRANSACTION && batch.baseOffset() >= start;
    }

    /**
     * Finds the end of a leader epoch.
     *
     * @param leaderEpoch the epoch
     * @return the end of the latest epoch that is not higher
     */
    public EpochEnd endOf(int leaderEpoch) {
        return epochs.endOf(leaderEpoch, endOffset());
    }

    /** {@return the leader epoch at the start of the log; empty if unknown} */
    public Optional<Integer> firstLeaderEpoch() {
        return epochs.earliest(startOffset);
    }

    /**
     * Finds the first record whose timestamp is not older than the given one.
     *
     * @param timestamp the timestamp in milliseconds since the epoch
     * @return the record; empty if all records are older
     */
    public Optional<FoundOffset> firstWithTimestamp(long timestamp) {
        return firstWithTimestamp(startOffset, timestamp);
    }

    /** In the first batch, only deleted records may be late enough. The search then continues behind that batch. */
    private Optional<FoundOffset> firstWithTimestamp(long from, long timestamp) {
        return store.firstWithTimestamp(from, timestamp)
                .flatMap(batch ->
                        find(batch, from, timestamp).or(() -> firstWithTimestamp(batch.nextOffset(), timestamp)));
    }

    /**
     * Finds the first record with the latest timestamp. As in Apache Kafka, this can be a record before the start
     * offset, as long as its segment exists.
     *
     * @return the record; empty if the log is empty
     */
    public Optional<FoundOffset> latestTimestamp() {
        return store.withLatestTimestamp().flatMap(batch -> find(batch, 0, batch.maxTimestamp()));
    }

    /** {@return the producers that have written to the partition} */
    public List<ActiveProducer> activeProducers() {
        return producers.active();
    }

    /** Called when a node starts to lead the partition. */
    void lead(int leaderEpoch) {
        epochs.begin(leaderEpoch, endOffset());
        producers.forgetVerifications();
    }

    /** Appends the batch of a client. If the log already contains the batch, returns the offset of the first append. */
    Appended append(MemoryRecords records, AppendRules rules, VerificationGuard guard, int leaderEpoch, long now) {
        try {
            BatchValidator.Valid valid = validator.validate(records, rules, now);
            MutableRecordBatch batch = valid.batch();
            boolean appendTime = rules.timestampType() == TimestampType.LOG_APPEND_TIME;
            if (batch.hasProducerId()) {
                Optional<ProducerStateEntry.BatchMetadata> duplicate = producers.duplicateOf(batch);
                if (duplicate.isPresent()) {
                    return Appended.at(
                            duplicate.get().baseOffset(), duplicate.get().timestamp());
                }
                if (batch.isTransactional() && rules.verified()) {
                    producers.requireVerified(batch, guard);
                }
                producers.requireValid(batch, true);
            }
            LeaderFields fields = new LeaderFields(leaderEpoch, rules.timestampType(), valid.maxTimestamp());
            return Appended.at(add(batch, fields), appendTime ? now : RecordBatch.NO_TIMESTAMP);
        } catch (BatchValidator.InvalidRecordsException e) {
            return e.result();
        } catch (ApiException e) {
            return Appended.refused(e);
        }
    }

    /** Appends batches that the node writes itself, without a check of sequence numbers and duplicates. */
    Appended append(MemoryRecords records, int leaderEpoch) {
        long base = endOffset();
        try {
            for (MutableRecordBatch batch : records.batches()) {
                if (batch.hasProducerId()) {
                    producers.requireValid(batch, false);
                }
                add(batch, LeaderFields.keepingTimestamps(leaderEpoch, batch));
            }
            return Appended.at(base);
        } catch (ApiException e) {
            return Appended.refused(e);
        }
    }

    /** Appends a batch that the node writes itself for a verified transaction. */
    Appended append(MemoryRecords records, VerificationGuard guard, int leaderEpoch) {
        try {
            producers.requireVerified(records.batchIterator().next(), guard);
        } catch (ApiException e) {
            return Appended.refused(e);
        }
        return append(records, leaderEpoch);
    }

    /** Appends a transaction marker, and ends the open transaction of the producer if there is one. */
    Appended append(TransactionMarker marker, int leaderEpoch, long now) {
        try {
            producers.requireValid(marker);
        } catch (ApiException e) {
            return Appended.refused(e);
        }
        ControlRecordType type = marker.commit() ? ControlRecordType.COMMIT : ControlRecordType.ABORT;
        MemoryRecords records = MemoryRecords.withEndTransactionMarker(
                endOffset(),
                now,
                leaderEpoch,
                marker.producerId(),
                marker.producerEpoch(),
                new EndTransactionMarker(type, marker.coordinatorEpoch()));
        long offset = endOffset();
        MutableRecordBatch batch = records.batchIterator().next();
        store.add(batch, LeaderFields.keepingTimestamps(leaderEpoch, batch));
        end(marker, offset, now);
        return Appended.at(offset);
    }

    private void end(TransactionMarker marker, long offset, long now) {
        long transactionStart = producers.transactionStart(marker.producerId());
        producers.endTransaction(marker, now);
        if (transactionStart != ProducerStateEntry.NO_TRANSACTION) {
            transactions.end(transactionStart, offset, marker.commit());
        }
    }

    Verification startVerification(long producerId, short epoch, int firstSequence, boolean epochBump) {
        return producers.startVerification(producerId, epoch, firstSequence, epochBump);
    }

    /** Removes the state of producers without a batch or marker after the timestamp. */
    void expireProducers(long timestamp) {
        producers.expire(timestamp);
    }

    /** Deletes all records before an offset, which must not be after the end offset. */
    void deleteBefore(long offset) {
        if (offset <= startOffset) {
            return;
        }
        startOffset = offset;
        store.dropBefore(offset);
        transactions.dropBefore(offset);
        epochs.truncateBefore(offset);
    }

    private long add(MutableRecordBatch batch, LeaderFields fields) {
        RecordBatch added = store.add(batch, fields);
        if (added.hasProducerId()) {
            producers.update(added);
            if (added.isTransactional()) {
                transactions.begin(producers.transactionStart(added.producerId()), added.producerId());
            }
        }
        return added.baseOffset();
    }

    private static Optional<FoundOffset> find(RecordBatch batch, long from, long timestamp) {
        for (Record next : batch) {
            if (next.offset() >= from && next.timestamp() >= timestamp) {
                return Optional.of(new FoundOffset(next.offset(), next.timestamp(), batch.partitionLeaderEpoch()));
            }
        }
        return Optional.empty();
    }
}
