package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.internal.core.failure.Fate;
import java.util.List;

/** What an operator must learn about the outputs of a failed transaction. */
public sealed interface OutputFinding {
    /** The dead letter or the move of a record is too large. It gets another {@link Packing}, or the next place. */
    record TooLarge(BufferedRecord record, Fate.Failed fate, String topic) implements OutputFinding {}

    /** The outputs of a batch are discarded, and its records run one by one. */
    record SplitBatch(List<BufferedRecord> records, Throwable cause) implements OutputFinding {}

    /** The outputs of one record need more time than a transaction can get. */
    record TooSlow(BufferedRecord record, int outputs) implements OutputFinding {}
}
