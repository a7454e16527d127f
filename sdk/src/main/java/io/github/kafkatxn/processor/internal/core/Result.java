package io.github.kafkatxn.processor.internal.core;

import io.github.kafkatxn.processor.internal.core.failure.Fate;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * The complete outputs of a record, or of a batch.
 *
 * @param bytes their size in memory
 */
public record Result(List<ProducerRecord<byte[], byte[]>> outputs, int bytes, Fate fate) {
    static final Result NONE = new Result(List.of(), 0, Fate.PROCESSED);

    public boolean hasFailed() {
        // Test for the class Processed, not for the interface Failed. This runs several times for each record, and the
        // JVM is slow to find that an object does not implement an interface.
        return !(fate instanceof Fate.Processed);
    }

    /**
     * Replaces the last output, which was too large for its retry topic, by the outputs of {@code next}. Any outputs
     * before it stay, because they belong to other input records. That happens only with a database, which stores the
     * outputs of each record that it applies. If compaction deletes such a record before its outputs are committed, the
     * lane sends them with those of the next record.
     */
    Result endingWith(Result next) {
        if (outputs.size() <= 1) {
            return next;
        }
        List<ProducerRecord<byte[], byte[]>> all = new ArrayList<>(outputs.subList(0, outputs.size() - 1));
        all.addAll(next.outputs);
        return new Result(all, Math.max(bytes, next.bytes), next.fate);
    }
}
