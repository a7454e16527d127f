package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.internal.core.failure.Fate;
import java.util.List;

/** A problem with the outputs of a failed transaction, which the lane logs for the operator. */
public sealed interface OutputFinding {
    /**
     * A dead letter, or a record for a retry topic, is too large for its topic. The lane tries another compression or
     * fewer headers ({@link Packing}), or else the next topic for failed records.
     */
    record TooLarge(BufferedRecord record, Fate.Failed fate, String topic) implements OutputFinding {}

    /**
     * An output of a batch transform has failed. The lane discards the outputs of the batch, and transforms its records
     * one by one, to find the cause.
     */
    record SplitBatch(List<BufferedRecord> records, Throwable cause) implements OutputFinding {}

    /** The outputs of one record need more time than a transaction can get. */
    record TooSlow(BufferedRecord record, int outputs) implements OutputFinding {}
}
