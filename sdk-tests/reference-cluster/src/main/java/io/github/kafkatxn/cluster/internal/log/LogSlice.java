package io.github.kafkatxn.cluster.internal.log;

import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * The result of a read.
 *
 * @param records the records, which may share their bytes with the log; as with a broker, the last batch may be
 *     incomplete
 * @param nextOffset the offset after the last batch, even if that batch is incomplete
 * @param upperBound an offset at or after {@code nextOffset}; a broker gets this inexact value from its index
 */
public record LogSlice(MemoryRecords records, long nextOffset, long upperBound) {

    static LogSlice empty(long offset) {
        return new LogSlice(MemoryRecords.EMPTY, offset, offset);
    }

    /** {@return the size of the records in bytes} */
    public int sizeInBytes() {
        return records.sizeInBytes();
    }
}
