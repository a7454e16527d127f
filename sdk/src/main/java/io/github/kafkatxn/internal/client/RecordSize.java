package io.github.kafkatxn.internal.client;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** The size of a record as the producer calculates it to compare it with {@code max.request.size}. */
public final class RecordSize {
    /** Header of a record batch, and the longest attributes, timestamp and offset of a record. */
    private static final int OVERHEAD = 61 + 21;

    private RecordSize() {}

    /** {@return the size in bytes of a record batch with only this record} */
    public static int of(ProducerRecord<byte[], byte[]> record) {
        int size = OVERHEAD + field(record.key()) + field(record.value());
        Header[] all = record.headers().toArray();
        for (Header header : all) {
            size += of(header);
        }
        return size + varint(all.length);
    }

    /** {@return the size of a header in bytes} */
    public static int of(Header header) {
        int name = Utils.utf8Length(header.key());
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
