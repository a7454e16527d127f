package io.github.kafkatxn.cluster.internal.wire;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the key or value of a coordinator's record field by field, with the types of the Kafka protocol. Values use
 * the flexible encoding of KIP-482. Apache Kafka has classes for these records only in the jars of the broker.
 */
public final class RecordWriter {
    /** The tag of state for which Kafka's record has no field. Other readers skip tags that they do not know. */
    public static final int OWN_TAG = 10_000;

    private static final int MAX_VARINT_BYTES = 5;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    /** Writes an INT8. */
    public RecordWriter int8(byte value) {
        out.write(value);
        return this;
    }

    /** Writes an INT16. */
    public RecordWriter int16(short value) {
        return raw(ByteBuffer.allocate(Short.BYTES).putShort(value).array());
    }

    /** Writes an INT32. */
    public RecordWriter int32(int value) {
        return raw(ByteBuffer.allocate(Integer.BYTES).putInt(value).array());
    }

    /** Writes an INT64. */
    public RecordWriter int64(long value) {
        return raw(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
    }

    /** Writes a UUID. */
    public RecordWriter id(Uuid value) {
        return int64(value.getMostSignificantBits()).int64(value.getLeastSignificantBits());
    }

    /** Writes the length of a COMPACT_ARRAY, or -1 for null. The caller then writes the elements. */
    public RecordWriter length(int length) {
        return varint(length + 1);
    }

    /** Writes COMPACT_BYTES. */
    public RecordWriter data(byte[] value) {
        return length(value.length).raw(value);
    }

    /** Writes a COMPACT_STRING. */
    public RecordWriter text(String value) {
        return data(Utils.utf8(value));
    }

    /** Writes a COMPACT_NULLABLE_STRING. */
    public RecordWriter maybeText(@Nullable String value) {
        return value == null ? length(-1) : text(value);
    }

    /** Writes a STRING. Keys do not use the flexible encoding. */
    public RecordWriter keyText(String value) {
        byte[] bytes = Utils.utf8(value);
        if (bytes.length > Short.MAX_VALUE) {
            throw new IllegalArgumentException(
                    "a name has " + bytes.length + " bytes: it must be from 0 to " + Short.MAX_VALUE);
        }
        return int16((short) bytes.length).raw(bytes);
    }

    /** Writes the tagged fields that end a structure. */
    public RecordWriter tags(Map<Integer, RecordWriter> fields) {
        varint(fields.size());
        new TreeMap<>(fields)
                .forEach((tag, field) -> varint(tag).varint(field.out.size()).raw(field.bytes()));
        return this;
    }

    /** {@return all fields so far} */
    public byte[] bytes() {
        return out.toByteArray();
    }

    private RecordWriter varint(int value) {
        ByteBuffer bytes = ByteBuffer.allocate(MAX_VARINT_BYTES);
        new ByteBufferAccessor(bytes).writeUnsignedVarint(value);
        return raw(Utils.toArray(bytes.flip()));
    }

    private RecordWriter raw(byte[] bytes) {
        out.writeBytes(bytes);
        return this;
    }
}
