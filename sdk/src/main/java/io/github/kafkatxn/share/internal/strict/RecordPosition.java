package io.github.kafkatxn.share.internal.strict;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/** Identifies a record of a share consumer. */
public record RecordPosition(String topic, int partition, long offset) {
    private static final int MAX_NAMED_RANGES = 10;
    private static final Comparator<RecordPosition> ORDER = Comparator.comparing(RecordPosition::topic)
            .thenComparingInt(RecordPosition::partition)
            .thenComparingLong(RecordPosition::offset);

    public static RecordPosition of(ConsumerRecord<?, ?> record) {
        return new RecordPosition(record.topic(), record.partition(), record.offset());
    }

    /** {@return a text such as "offsets 0 to 6 of jobs-0, offset 9 of jobs-0"} */
    public static String describe(Collection<RecordPosition> positions) {
        List<RecordPosition> sorted = positions.stream().sorted(ORDER).toList();
        List<String> ranges = new ArrayList<>();
        int named = 0;
        while (named < sorted.size() && ranges.size() < MAX_NAMED_RANGES) {
            RecordPosition first = sorted.get(named++);
            RecordPosition last = first;
            while (named < sorted.size() && sorted.get(named).equals(last.next())) {
                last = sorted.get(named++);
            }
            ranges.add((first.equals(last) ? "offset " : "offsets " + first.offset + " to ") + last.offset + " of "
                    + first.topic + "-" + first.partition);
        }
        return String.join(", ", ranges) + (named < sorted.size() ? " and " + (sorted.size() - named) + " more" : "");
    }

    private RecordPosition next() {
        return new RecordPosition(topic, partition, offset + 1);
    }
}
