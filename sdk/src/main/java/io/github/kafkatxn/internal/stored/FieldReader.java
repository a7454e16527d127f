package io.github.kafkatxn.internal.stored;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the fields of stored bytes. It checks each length before it allocates memory, and names the field and its
 * position if a check fails. Only one thread uses it.
 */
public final class FieldReader {
    /** Stands for null, as a length or as a number. */
    static final int ABSENT = -1;

    private final ByteBuffer buffer;
    private final Function<String, DamagedDataException> failure;

    /** @param failure creates the exception for the description of a defect */
    public FieldReader(ByteBuffer buffer, Function<String, DamagedDataException> failure) {
        this.buffer = buffer;
        this.failure = failure;
    }

    public boolean hasRemaining() {
        return buffer.hasRemaining();
    }

    public int readByte(String field, int min, int max) {
        return (int) number(field, Byte.BYTES, min, max);
    }

    public int readInt(String field, int min) {
        return (int) number(field, Integer.BYTES, min, Integer.MAX_VALUE);
    }

    public long readLong(String field, long min, long max) {
        return number(field, Long.BYTES, min, max);
    }

    byte @Nullable [] readNullableBytes(String field) {
        int length = length(field, ABSENT);
        if (length == ABSENT) {
            return null;
        }
        byte[] bytes = new byte[length];
        buffer.get(bytes);
        return bytes;
    }

    public String readText(String field) {
        int start = buffer.position();
        try {
            return StandardCharsets.UTF_8.newDecoder().decode(part(field)).toString();
        } catch (CharacterCodingException _) {
            throw damaged(field, start, "is not UTF-8");
        }
    }

    /** {@return a reader for a field that contains other fields} */
    FieldReader readNested(String field) {
        return new FieldReader(part(field), failure);
    }

    private ByteBuffer part(String field) {
        int length = length(field, 0);
        ByteBuffer part = buffer.duplicate().limit(buffer.position() + length);
        buffer.position(part.limit());
        return part;
    }

    private int length(String field, int min) {
        int start = buffer.position();
        int length = (int) number(field, Integer.BYTES, Integer.MIN_VALUE, Integer.MAX_VALUE);
        if (length < min || length > buffer.remaining()) {
            throw damaged(field, start, "has the length " + length + ", but " + buffer.remaining() + " bytes follow");
        }
        return length;
    }

    private long number(String field, int size, long min, long max) {
        int start = buffer.position();
        if (buffer.remaining() < size) {
            throw damaged(field, start, "is incomplete");
        }
        long value = switch (size) {
            case Byte.BYTES -> buffer.get();
            case Integer.BYTES -> buffer.getInt();
            default -> buffer.getLong();
        };
        if (value < min || value > max) {
            throw damaged(
                    field,
                    start,
                    "is " + value + ", but must be " + (value < min ? "at least " + min : "at most " + max));
        }
        return value;
    }

    private DamagedDataException damaged(String field, int position, String defect) {
        return failure.apply("the " + field + " at byte " + position + " " + defect);
    }
}
