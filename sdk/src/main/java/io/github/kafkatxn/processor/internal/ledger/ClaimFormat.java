package io.github.kafkatxn.processor.internal.ledger;

import io.github.kafkatxn.internal.stored.DamagedDataException;
import io.github.kafkatxn.internal.stored.FieldReader;
import io.github.kafkatxn.processor.internal.ledger.core.Claim;
import io.github.kafkatxn.processor.internal.ledger.core.OffsetRanges;
import io.github.kafkatxn.processor.internal.ledger.core.OffsetRanges.Range;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;

/**
 * Converts between claims and the records of one ledger topic. Every later version must read this format.
 *
 * <p>With a claim, a transaction names the offsets of its records in one input partition. The key of the record is the
 * id of the claim, as the UTF-8 text of {@link Uuid#toString()}. The value has these fields in this order, and its
 * numbers are big-endian:
 *
 * <ol>
 *   <li>The version, an int8, is 1. A processor stops at a version that it does not know.
 *   <li>The group is an int32 with the length of the group id in bytes, followed by its UTF-8.
 *   <li>The topic id has 16 bytes, and is the id of the input topic.
 *   <li>The claim id has 16 bytes. It is random, and the same for all claims of a transaction.
 *   <li>The floor, an int64, is an offset of the input partition: the highest start offset of the group that the writer
 *       has seen. The group has finished all records below it.
 *   <li>The cut, an int64, is an offset of the ledger partition. Each claim before it is aborted, or has only records
 *       below the floor.
 *   <li>The ranges begin with their number, an int32. Each range then has two int64: its first and its last input
 *       offset. The ranges ascend.
 * </ol>
 *
 * @param group the share group that owns the ledger
 * @param inputId the id of the input topic
 */
record ClaimFormat(String group, Uuid inputId) {
    private static final byte VERSION = 1;
    private static final int UUID_BYTES = 2 * Long.BYTES;

    /** The key is unique, so that a compaction cannot remove a committed claim. */
    ProducerRecord<byte[], byte[]> encode(TopicPartition ledger, Claim claim) {
        byte[] groupBytes = group.getBytes(StandardCharsets.UTF_8);
        List<Range> ranges = claim.records().ranges();
        ByteBuffer value = ByteBuffer.allocate(
                1 + 2 * Integer.BYTES + groupBytes.length + 2 * UUID_BYTES + 2 * Long.BYTES * (1 + ranges.size()));
        value.put(VERSION).putInt(groupBytes.length).put(groupBytes);
        for (Uuid id : List.of(inputId, claim.id())) {
            value.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
        }
        value.putLong(claim.floor()).putLong(claim.cut()).putInt(ranges.size());
        ranges.forEach(range -> value.putLong(range.first()).putLong(range.last()));
        byte[] key = claim.id().toString().getBytes(StandardCharsets.UTF_8);
        return new ProducerRecord<>(ledger.topic(), ledger.partition(), key, value.array());
    }

    /** @throws ConfigException if the record is no claim, or belongs to another group or input topic */
    Claim decode(ConsumerRecord<byte[], byte[]> record) {
        Function<String, DamagedDataException> damage = defect -> new DamagedDataException(
                "the ledger record at " + place(record),
                defect,
                "No other application may write to a ledger, and a producer interceptor must not change its records. "
                        + Remedies.NEW_LEDGER);
        if (record.value() == null) {
            throw damage.apply("it has no value");
        }
        FieldReader fields = new FieldReader(ByteBuffer.wrap(record.value()), damage);
        fields.readByte("version", VERSION, VERSION);
        String claimedGroup = fields.readText("group id");
        Uuid claimedInput = readUuid(fields, "topic id");
        Uuid id = readUuid(fields, "record id");
        long floor = fields.readLong("floor", 0, Long.MAX_VALUE);
        long cut = fields.readLong("cut", 0, record.offset());
        List<Range> ranges = new ArrayList<>();
        long last = -1;
        for (int left = fields.readInt("number of ranges", 1); left > 0; left--) {
            long first = fields.readLong("first offset", last + 1, Long.MAX_VALUE - 1);
            last = fields.readLong("last offset", first, Long.MAX_VALUE - 1);
            ranges.add(new Range(first, last));
        }
        if (fields.hasRemaining()) {
            throw damage.apply("bytes follow its last range");
        }
        requireOwner(record, claimedGroup, claimedInput);
        return new Claim(id, new OffsetRanges(ranges), floor, cut);
    }

    private void requireOwner(ConsumerRecord<?, ?> record, String claimedGroup, Uuid claimedInput) {
        if (!claimedGroup.equals(group)) {
            throw new ConfigException("The ledger record at " + place(record) + " belongs to the group " + claimedGroup
                    + ", not to " + group + ". Give each group its own " + Remedies.SETTING);
        }
        if (!claimedInput.equals(inputId)) {
            throw new ConfigException("The ledger record at " + place(record)
                    + " belongs to an input topic with the id "
                    + claimedInput + ", not " + inputId + ". The input topic was probably deleted and created again. "
                    + Remedies.NEW_LEDGER);
        }
    }

    private static Uuid readUuid(FieldReader fields, String name) {
        return new Uuid(
                fields.readLong(name, Long.MIN_VALUE, Long.MAX_VALUE),
                fields.readLong(name, Long.MIN_VALUE, Long.MAX_VALUE));
    }

    private static String place(ConsumerRecord<?, ?> record) {
        return "offset " + record.offset() + " of the ledger " + record.topic() + "-" + record.partition();
    }
}
