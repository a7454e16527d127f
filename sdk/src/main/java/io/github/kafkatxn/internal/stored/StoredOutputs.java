package io.github.kafkatxn.internal.stored;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * The outputs of one input record, as a database stores them.
 *
 * @param offset the offset of the input record
 * @param deadLetter whether the record has failed, and its output is a dead letter
 * @param records the outputs
 */
public record StoredOutputs(long offset, boolean deadLetter, List<ProducerRecord<byte[], byte[]>> records) {

    /** {@return the content of one row} The offsets must ascend, and the list must not be empty. */
    public static byte[] encode(List<StoredOutputs> all) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        for (StoredOutputs each : all) {
            out.writeLong(each.offset);
            out.writeBoolean(each.deadLetter);
            out.writeInt(each.records.size());
            for (ProducerRecord<byte[], byte[]> record : each.records) {
                byte[] encoded = RecordCodec.encode(record);
                out.writeInt(encoded.length);
                out.write(encoded);
            }
        }
        return bytes.toByteArray();
    }

    /**
     * {@return the content of a row; not empty}
     *
     * @param bytes the first row whose position is above {@code after}
     * @param group the group of the row
     * @param partition the input partition of the row
     * @param after the row must reach this offset; otherwise a caller would read the same row forever
     * @param position the position of the partition, which is above all stored offsets
     * @throws DamagedDataException if the bytes do not have this format, or their offsets are impossible
     */
    public static List<StoredOutputs> decode(
            byte[] bytes, String group, TopicPartition partition, long after, long position) {
        Function<String, DamagedDataException> failure = defect -> new DamagedDataException(
                "the stored outputs of the group " + group + " for " + partition
                        + " (the first row of the outputs table" + " with next_offset above " + after + ")",
                defect,
                "Restore the column 'content'. To continue without these outputs, save a copy of the row, stop all"
                        + " instances, and move the offset of the group to next_offset of the row");
        FieldReader fields = new FieldReader(ByteBuffer.wrap(bytes), failure);
        List<StoredOutputs> all = new ArrayList<>();
        long offset = -1;
        do {
            offset = fields.readLong("input offset", offset + 1, position - 1);
            boolean deadLetter = fields.readByte("dead-letter flag", 0, 1) == 1;
            List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
            for (int left = fields.readInt("number of outputs", 0); left > 0; left--) {
                records.add(RecordCodec.read(fields.readNested("output")));
            }
            all.add(new StoredOutputs(offset, deadLetter, records));
        } while (fields.hasRemaining());
        if (offset < after) {
            throw failure.apply("the content ends at byte " + bytes.length + ", after the input offset " + offset);
        }
        return all;
    }
}
