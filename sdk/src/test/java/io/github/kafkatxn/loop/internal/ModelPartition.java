package io.github.kafkatxn.loop.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** The log of one input partition, the offset of the group, and the committed outputs. It checks each commit. */
final class ModelPartition {
    final TopicPartition name;

    /** The other offsets before the end are transaction markers. */
    final TreeSet<Long> records = new TreeSet<>();

    long start;
    long end;
    OffsetAndMetadata committed;

    /** What a former coordinator reports. It has missed a commit in doubt, and answers until the member probes. */
    OffsetAndMetadata stale;

    /** Whether a former owner has sent offsets, and its transaction is still open. */
    boolean unstable;

    /** The number of committed outputs. Each has the next number. */
    int outputs;

    /** The code always fails for this record, until the end of the run. */
    long bad = -1;

    ModelPartition(int number) {
        this.name = new TopicPartition("in", number);
    }

    void append(boolean isRecord) {
        if (isRecord) {
            records.add(end);
        }
        end++;
    }

    long offset() {
        return committed == null ? 0 : committed.offset();
    }

    /** Commits an offset with the outputs of these records. */
    void commit(List<Long> inputs, OffsetAndMetadata offset) {
        assertThat(unstable).as("an open transaction has offsets of %s", name).isFalse();
        assertThat(offset.offset()).as("the offset of %s never falls", name).isBetween(offset(), end);
        assertThat(inputs)
                .as("the records before offset %d of %s", offset.offset(), name)
                .isEqualTo(records.subSet(offset(), offset.offset()).stream()
                        .filter(each -> each >= start || inputs.contains(each))
                        .toList());
        committed = offset;
        outputs += inputs.size();
    }

    /** Another member processes the next records. */
    void processElsewhere(int offsets) {
        long from = Math.max(start, offset());
        long to = Math.min(end, from + offsets);
        commit(List.copyOf(records.subSet(from, to)), new OffsetAndMetadata(to, "of another member"));
    }

    void endOpenTransaction(boolean commits) {
        if (unstable) {
            unstable = false;
            if (commits) {
                processElsewhere(3);
            }
        }
    }

    boolean isDone() {
        return Math.max(start, offset()) == end;
    }
}
