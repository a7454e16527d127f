package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.log.AbortedTransaction;
import io.github.kafkatxn.cluster.internal.log.EpochEnd;
import io.github.kafkatxn.cluster.internal.log.LogSlice;
import io.github.kafkatxn.cluster.internal.log.PartitionLog;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Reads the partitions of a fetch request. A waiting fetch reads them again until it has enough bytes. */
final class FetchReader {
    private static final int UNKNOWN = -1;

    private final Leaders leaders;
    private final boolean readCommitted;
    private final int maxBytes;

    /**
     * The result for all partitions.
     *
     * @param partitions the result for each partition, in the order of the request
     * @param bytes the total size of the records
     * @param respondNow whether the node must respond without waiting for more records, for example because a partition
     *     has an error
     */
    record Result(List<PartitionResult> partitions, long bytes, boolean respondNow) {}

    /**
     * The result for one partition.
     *
     * @param target the partition
     * @param data its part of the response
     */
    record PartitionResult(FetchTarget target, PartitionData data) {}

    FetchReader(NodeContext node, boolean readCommitted, int maxBytes) {
        this.leaders = new Leaders(node);
        this.readCommitted = readCommitted;
        this.maxBytes = maxBytes;
    }

    Result read(List<FetchTarget> targets) {
        List<PartitionResult> partitions = new ArrayList<>();
        long bytes = 0;
        boolean respondNow = false;
        for (FetchTarget target : targets) {
            PartitionData data =
                    new PartitionData().setPartitionIndex(target.requested().partition());
            respondNow |= read(target, (int) Math.max(0, maxBytes - bytes), bytes == 0, data);
            bytes += data.records().sizeInBytes();
            partitions.add(new PartitionResult(target, data));
        }
        return new Result(partitions, bytes, respondNow);
    }

    static PartitionData failed(int partition, Errors error) {
        return fail(new PartitionData().setPartitionIndex(partition), error);
    }

    /** {@return whether the node must respond without waiting for more records} */
    private boolean read(FetchTarget target, int limit, boolean wholeBatch, PartitionData data) {
        Errors error = check(target);
        if (error != Errors.NONE) {
            fail(data, error);
            return true;
        }
        FetchPartition requested = target.requested();
        PartitionLog log = leaders.get(target.partition()).log();
        if (isOutOfRange(log, requested)) {
            fail(data, Errors.OFFSET_OUT_OF_RANGE);
            return true;
        }
        data.setHighWatermark(log.endOffset())
                .setLastStableOffset(log.lastStableOffset())
                .setLogStartOffset(log.startOffset())
                .setAbortedTransactions(readCommitted ? new ArrayList<>() : null)
                .setRecords(MemoryRecords.EMPTY);
        if (diverges(log, requested)) {
            EpochEnd end = log.endOf(requested.lastFetchedEpoch());
            data.divergingEpoch().setEpoch(end.leaderEpoch()).setEndOffset(end.endOffset());
            return true;
        }
        long offset = requested.fetchOffset();
        LogSlice slice = log.read(offset, Math.min(limit, requested.partitionMaxBytes()), readCommitted, wholeBatch);
        data.setRecords(slice.records());
        if (readCommitted && slice.sizeInBytes() > 0) {
            log.abortedTransactions(offset, slice.upperBound()).stream()
                    .map(FetchReader::encode)
                    .forEach(data.abortedTransactions()::add);
        }
        return readCommitted && offset > log.lastStableOffset();
    }

    private static boolean isOutOfRange(PartitionLog log, FetchPartition requested) {
        long offset = requested.fetchOffset();
        boolean epochIsUnknown = requested.lastFetchedEpoch() >= 0
                && log.endOf(requested.lastFetchedEpoch()).endOffset() == UNKNOWN;
        return epochIsUnknown || offset < log.startOffset() || (offset > log.endOffset() && !diverges(log, requested));
    }

    /** {@return whether the client has records of its last leader epoch that this log does not have} */
    private static boolean diverges(PartitionLog log, FetchPartition requested) {
        if (requested.lastFetchedEpoch() < 0) {
            return false;
        }
        EpochEnd end = log.endOf(requested.lastFetchedEpoch());
        return end.leaderEpoch() < requested.lastFetchedEpoch() || end.endOffset() < requested.fetchOffset();
    }

    private Errors check(FetchTarget target) {
        TopicPartition partition = target.partition();
        Errors error = leaders.check(partition, RecordBatch.NO_PARTITION_LEADER_EPOCH);
        if (error == Errors.NONE
                && target.key().hasId()
                && !leaders.get(partition).id().topicId().equals(target.key().topicId())) {
            return Errors.INCONSISTENT_TOPIC_ID;
        }
        return error == Errors.UNKNOWN_TOPIC_OR_PARTITION
                ? error
                : leaders.check(partition, target.requested().currentLeaderEpoch());
    }

    private static PartitionData fail(PartitionData data, Errors error) {
        return data.setErrorCode(error.code())
                .setHighWatermark(UNKNOWN)
                .setLastStableOffset(UNKNOWN)
                .setLogStartOffset(UNKNOWN)
                .setAbortedTransactions(null)
                .setRecords(MemoryRecords.EMPTY);
    }

    private static FetchResponseData.AbortedTransaction encode(AbortedTransaction aborted) {
        return new FetchResponseData.AbortedTransaction()
                .setProducerId(aborted.producerId())
                .setFirstOffset(aborted.firstOffset());
    }
}
