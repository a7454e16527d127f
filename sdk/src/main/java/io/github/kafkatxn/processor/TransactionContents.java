package io.github.kafkatxn.processor;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.jspecify.annotations.Nullable;

/** The input records of one transaction, their outputs and the offsets to commit. */
final class TransactionContents {
    final List<BufferedRecord> records = new ArrayList<>();

    /** The topics of the outputs. */
    final Set<String> topics = new HashSet<>();

    /** The outputs that the producer could not deliver. Its I/O thread adds them. */
    final Queue<FailedOutput> failedOutputs = new ConcurrentLinkedQueue<>();

    /**
     * Whether a broker has acknowledged an output of {@link #failedRecord}, if there is one. The I/O thread of the
     * producer sets this.
     */
    volatile boolean hasDeliveredOutput;

    /** The last record of each partition. */
    final Map<PartitionQueue, BufferedRecord> last = new LinkedHashMap<>();

    /** The offset to commit for each partition. Empty until the transaction accepts no more records. */
    final Map<PartitionQueue, OffsetAndMetadata> offsets = new LinkedHashMap<>();

    /** Half of the transaction timeout has passed, so the transaction ends as soon as possible. */
    boolean isOld;

    /**
     * The last flush has used much of its time, for example because of a quota. A larger transaction could time out.
     */
    boolean flushedSlowly;

    /** The record whose outputs have failed, if the producer has sent the records one by one. */
    @Nullable
    BufferedRecord failedRecord;

    /** The transaction has failed, and the lane has discarded the outputs of one of its {@code onBatch} calls. */
    boolean batchOutputsDiscarded;

    /** The transaction accepts no more records. */
    boolean complete;

    record FailedOutput(BufferedRecord input, String topic, Exception cause) {}

    /** {@return whether a partition of this transaction belongs to another member now} */
    boolean hasLostPartition() {
        return offsets.keySet().stream().anyMatch(queue -> queue.lost);
    }

    /** {@return whether this member has lost the partitions of all records or, without records, of all offsets} */
    boolean hasLostAllPartitions() {
        Set<PartitionQueue> queues = records.isEmpty() ? offsets.keySet() : last.keySet();
        return !queues.isEmpty() && queues.stream().allMatch(queue -> queue.lost);
    }
}
