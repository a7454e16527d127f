package io.github.kafkatxn.internal.record;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Map;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/** Calculates the sizes of uncompressed record batches. The size of a record is that of a batch with only that one. */
public final class RecordSize {
    private static final int BATCH_HEADER = 61;

    /** The longest length, attributes, timestamp and offset of a record. */
    private static final int LONGEST_RECORD_HEADER = 21;

    /** Attributes, timestamp and offset of the first record of a batch. */
    private static final int FIRST_RECORD_HEADER = 3;

    private RecordSize() {}

    /** {@return whether a producer with these properties compresses, so that a broker receives other sizes} */
    public static boolean compresses(Map<String, Object> properties) {
        return !properties
                .getOrDefault(ProducerConfig.COMPRESSION_TYPE_CONFIG, "none")
                .equals("none");
    }

    /** {@return the estimated size, in bytes, that the producer compares with {@code max.request.size}} */
    public static int of(ProducerRecord<byte[], byte[]> record) {
        return BATCH_HEADER + LONGEST_RECORD_HEADER + content(record);
    }

    /** {@return the exact size, in bytes, that a broker compares with {@code max.message.bytes}} */
    public static int onBroker(ProducerRecord<byte[], byte[]> record) {
        int size = FIRST_RECORD_HEADER + content(record);
        return BATCH_HEADER + varint(size) + size;
    }

    /**
     * {@return the largest {@code batch.size} for this many output partitions} A producer reserves a whole batch for
     * each. If {@code buffer.memory} were not enough for all of them, it would send the records one by one.
     */
    public static int fittingBatch(long bufferMemory, int partitions, int smallest, int largest) {
        long fitting = Long.highestOneBit(bufferMemory / 2 / Math.max(1, partitions));
        return (int) Math.max(smallest, Math.min(largest, fitting));
    }

    private static int content(ProducerRecord<byte[], byte[]> record) {
        int size = field(record.key()) + field(record.value());
        Header[] all = record.headers().toArray();
        for (Header header : all) {
            size += of(header);
        }
        return size + varint(all.length);
    }

    /** {@return the size of a header in bytes} */
    public static int of(Header header) {
        int name = header.key().getBytes(UTF_8).length;
        return varint(name) + name + field(header.value());
    }

    private static int field(byte @Nullable [] bytes) {
        return bytes == null ? 1 : varint(bytes.length) + bytes.length;
    }

    /** The length of a number in zigzag encoding. */
    private static int varint(int value) {
        int bits = 32 - Integer.numberOfLeadingZeros(value << 1);
        return Math.max(1, (bits + 6) / 7);
    }
}
