package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The result that a producer reports after it has carried out a {@link CommitStep}, such as a commit or an abort. */
public sealed interface CommitFact {
    CommitFact DONE = new Done();

    /** The step has succeeded. */
    record Done() implements CommitFact {}

    /**
     * The brokers have acknowledged all outputs.
     *
     * @param began when the last flush has begun
     * @param partitions about how many partitions the outputs have reached
     * @param throttle the longest recent delay of the producer because of a quota
     */
    record Flushed(long began, int partitions, Duration throttle) implements CommitFact {}

    /**
     * A call has failed.
     *
     * @param permanent whether each retry would fail too, until a person changes something such as a permission
     * @param hasSplit whether the producer has split a record batch that a broker had rejected as too large
     */
    record Failed(TxnError error, boolean permanent, boolean hasSplit) implements CommitFact {}

    /**
     * The coordinator has confirmed the commit.
     *
     * @param hasOwnConnection whether the producer sends offsets on a separate connection, and so can send them while
     *     outputs are still in flight
     */
    record Committed(boolean hasOwnConnection) implements CommitFact {}

    /**
     * The result of an abort, or of the replacement of a producer: whether the producer can now begin a transaction.
     */
    record Usable(boolean usable) implements CommitFact {}

    /**
     * The committed offsets of a consumer group. They are stable: no open transaction had offsets of these partitions.
     */
    record Offsets(Map<TopicPartition, OffsetAndMetadata> committed) implements CommitFact {}

    /**
     * The answer to the question whether a transaction was committed, in a share group. A share group has no committed
     * offsets to compare, so it answers {@code UNKNOWN}. The code that reads the group decides what becomes of the
     * records.
     */
    record Settled(CommitOutcome outcome) implements CommitFact {}

    /**
     * The outputs that the producer could not deliver.
     *
     * @param sentAlone the input record whose outputs have failed. The producer knows it only if it has flushed after
     *     each record, as it does to find the cause of an earlier failure. Otherwise null
     * @param partlyDelivered whether a broker has acknowledged an output of that record
     */
    record Undelivered(List<FailedOutput> outputs, @Nullable BufferedRecord sentAlone, boolean partlyDelivered)
            implements CommitFact {}

    /** The number of partitions of each topic that a broker has described; 0 for a deleted one. */
    record PartitionCounts(Map<String, Integer> counts) implements CommitFact {}

    /**
     * The records that have an output which its topic would reject, for example as too large. Each record maps to the
     * exception that a broker would return.
     */
    record Violations(Map<BufferedRecord, Throwable> violations) implements CommitFact {}

    /** How long the lane waits before its next transaction. */
    record Pause(Duration duration) implements CommitFact {}
}
