package io.github.kafkatxn.internal.record;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.DoubleSupplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;

/**
 * Divides the records of one transaction into parts, which the producer must flush separately. KafkaProducer splits a
 * record batch that is too large for its topic, but cannot separate a tiny record from a large one. It would repeat the
 * split until the delivery timeout. So no part contains a tiny record and one that may be too large for the same topic.
 *
 * <p>Each part waits for the brokers. With too many parts, a transaction of valid records would time out. So this class
 * assumes that a record fits if an earlier part had one at least as large for the same topic. After {@code exactParts}
 * parts, it also assumes this if the record is only a little larger. Not thread-safe.
 */
public final class RecordParts {
    /** KafkaProducer can add a record below this size to the record batch of a large record, even after a split. */
    private static final int TINY_BYTES = 200;

    /** Hardly any topic has a smaller {@code max.message.bytes}. */
    private static final int LARGE_BYTES = 8_000;

    /** The delivery timeout of a record includes its wait behind the earlier ones of its partition. */
    private static final int PART_BYTES = 2 << 20;

    private final int alwaysValidBytes;
    private final int exactParts;
    private final int mostParts;
    private final boolean compressed;

    /** A record within this many bytes of the largest accepted one can exceed the limit together with a tiny one. */
    private final int marginBytes;

    /** The size of the largest record of each topic in the earlier parts. */
    private final Map<String, Integer> accepted = new HashMap<>();

    /** The same for those records of the current part that may be too large. */
    private final Map<String, Integer> large = new HashMap<>();

    private final Set<String> topicsWithTinyRecords = new HashSet<>();
    private int count = 1;

    private RecordParts(int alwaysValidBytes, int exactParts, int mostParts, boolean compressed, int marginBytes) {
        this.alwaysValidBytes = alwaysValidBytes;
        this.exactParts = exactParts;
        this.mostParts = mostParts;
        this.compressed = compressed;
        this.marginBytes = marginBytes;
    }

    /**
     * For records that have not caused a timeout yet. Makes few parts, because each one costs a flush. That is enough
     * to get a prompt rejection of a record that is too large in the usual case: no compression, and a topic that
     * accepts at least {@value #LARGE_BYTES} bytes.
     */
    public static RecordParts forFirstAttempt() {
        return new RecordParts(LARGE_BYTES, 32, 32, false, 0);
    }

    /**
     * Makes more parts, for use after a timeout of a producer that {@link #hasSplitBatches}. It also covers topics with
     * a very low limit, and compression, with which a record can be too large although a larger one is valid.
     *
     * @param properties the properties of the producer
     */
    public static RecordParts afterTimeout(Map<String, Object> properties) {
        return new RecordParts(TINY_BYTES, 64, 128, RecordSize.compresses(properties), TINY_BYTES);
    }

    /**
     * {@return whether a producer has split a record batch} It does so only after a broker has rejected the batch as
     * too large.
     *
     * @param metrics the metrics of the producer
     */
    public static boolean hasSplitBatches(Map<MetricName, ? extends Metric> metrics) {
        return splitCounter(metrics).getAsDouble() > 0;
    }

    /** {@return a counter of the record batches that a producer with these metrics has split since its start} */
    public static DoubleSupplier splitCounter(Map<MetricName, ? extends Metric> metrics) {
        Metric metric = metrics.values().stream()
                .filter(each -> each.metricName().name().equals("batch-split-total"))
                .findAny()
                .orElse(null);
        return () -> metric != null && metric.metricValue() instanceof Double splits ? splits : 0;
    }

    /** {@return the parts of these records} A part also ends as soon as it has 2 MiB. */
    public List<List<ProducerRecord<byte[], byte[]>>> divide(List<ProducerRecord<byte[], byte[]>> records) {
        List<List<ProducerRecord<byte[], byte[]>>> parts = new ArrayList<>();
        int from = 0;
        long bytes = 0;
        for (int i = 0; i < records.size(); i++) {
            if (add(records.get(i)) || bytes >= PART_BYTES) {
                parts.add(records.subList(from, i));
                from = i;
                bytes = 0;
            }
            bytes += RecordSize.of(records.get(i));
        }
        parts.add(records.subList(from, records.size()));
        return parts;
    }

    /** Adds the next record. Returns true if it begins a new part, so that the producer must flush before it. */
    public boolean add(ProducerRecord<byte[], byte[]> record) {
        String topic = record.topic();
        int size = RecordSize.of(record);
        boolean isTiny = size < TINY_BYTES;
        if (size <= alwaysValidBytes && (!isTiny || (large.isEmpty() && topicsWithTinyRecords.contains(topic)))) {
            // Nearly all records change nothing.
            return false;
        }
        boolean isLarge = mayBeTooLarge(size, accepted.getOrDefault(topic, alwaysValidBytes));
        boolean beginsPart = count < mostParts
                && (isTiny ? large.containsKey(topic) : isLarge && topicsWithTinyRecords.contains(topic));
        if (beginsPart) {
            count++;
            large.forEach((name, bytes) -> accepted.merge(name, bytes, Math::max));
            large.clear();
            topicsWithTinyRecords.clear();
        }
        if (isTiny) {
            topicsWithTinyRecords.add(topic);
        } else if (isLarge) {
            large.merge(topic, size, Math::max);
        }
        return beginsPart;
    }

    private boolean mayBeTooLarge(int size, int largestValid) {
        boolean mayExceedLimit = compressed || size + marginBytes > largestValid;
        return count <= exactParts
                ? size > largestValid || (mayExceedLimit && size > LARGE_BYTES)
                : size - largestValid > largestValid / 4;
    }
}
