package io.github.kafkatxn.internal.stored;

import static io.github.kafkatxn.internal.stored.FieldReader.ABSENT;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/** Converts a serialized record to the bytes that a database stores, and back. Later versions must read this format. */
public final class RecordCodec {
    private static final byte VERSION = 0;

    private RecordCodec() {}

    /**
     * {@return all parts of the record in one array}
     *
     * @param record the record
     */
    public static byte[] encode(ProducerRecord<byte[], byte[]> record) {
        List<byte @Nullable []> fields = new ArrayList<>();
        fields.add(record.topic().getBytes(UTF_8));
        fields.add(record.key());
        fields.add(record.value());
        for (Header header : record.headers()) {
            fields.add(header.key().getBytes(UTF_8));
            fields.add(header.value());
        }
        int size = Byte.BYTES + Integer.BYTES + Long.BYTES;
        for (byte[] field : fields) {
            size += Integer.BYTES + (field == null ? 0 : field.length);
        }
        ByteBuffer buffer = ByteBuffer.allocate(size)
                .put(VERSION)
                .putInt(record.partition() == null ? ABSENT : record.partition())
                .putLong(record.timestamp() == null ? ABSENT : record.timestamp());
        for (byte[] field : fields) {
            if (field == null) {
                buffer.putInt(ABSENT);
            } else {
                buffer.putInt(field.length).put(field);
            }
        }
        return buffer.array();
    }

    /**
     * {@return the record in a row of an outbox}
     *
     * @param bytes the result of {@link #encode}
     * @param table the name of the table
     * @param id the id of the row
     * @throws DamagedDataException if the bytes do not have this format
     */
    public static ProducerRecord<byte[], byte[]> decode(byte[] bytes, String table, long id) {
        return read(new FieldReader(
                ByteBuffer.wrap(bytes),
                defect -> new DamagedDataException(
                        "the row with id " + id + " of " + table,
                        defect,
                        "Later rows wait. Restore the column 'content', or save a copy of the row and delete it")));
    }

    static ProducerRecord<byte[], byte[]> read(FieldReader fields) {
        fields.readByte("format version", VERSION, VERSION);
        int partition = fields.readInt("partition", ABSENT);
        long timestamp = fields.readLong("timestamp", ABSENT, Long.MAX_VALUE);
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(
                fields.readText("topic"),
                partition == ABSENT ? null : partition,
                timestamp == ABSENT ? null : timestamp,
                fields.readNullableBytes("key"),
                fields.readNullableBytes("value"));
        while (fields.hasRemaining()) {
            record.headers().add(fields.readText("header key"), fields.readNullableBytes("header value"));
        }
        return record;
    }
}
