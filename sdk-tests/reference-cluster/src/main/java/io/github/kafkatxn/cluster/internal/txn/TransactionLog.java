package io.github.kafkatxn.cluster.internal.txn;

import static io.github.kafkatxn.cluster.internal.wire.RecordWriter.OWN_TAG;

import io.github.kafkatxn.cluster.internal.log.PartitionLog;
import io.github.kafkatxn.cluster.internal.wire.RecordReader;
import io.github.kafkatxn.cluster.internal.wire.RecordWriter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Encodes and decodes the records of {@code __transaction_state}. The key is the transactional id. The value is its
 * state, or null after the id has expired. Both have the format of Apache Kafka.
 */
public final class TransactionLog {
    private static final short KEY_TYPE = 0;
    private static final short VALUE_VERSION = 1;
    private static final int PREVIOUS_PRODUCER_ID_TAG = 0;
    private static final int NEXT_PRODUCER_ID_TAG = 1;
    private static final int CLIENT_VERSION_TAG = 2;

    private TransactionLog() {}

    static MemoryRecords record(TransactionMetadata metadata, long now) {
        return MemoryRecords.withRecords(
                Compression.NONE, new SimpleRecord(now, key(metadata.transactionalId()), value(metadata)));
    }

    static MemoryRecords tombstone(String transactionalId, long now) {
        return MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(now, key(transactionalId), null));
    }

    /**
     * Reads the latest changes of a partition of {@code __transaction_state}.
     *
     * @param log the log of the partition
     * @param count how many, at most
     * @return the states after the changes, the oldest first
     */
    public static List<TransactionMetadata> latest(PartitionLog log, int count) {
        List<TransactionMetadata> changes = new ArrayList<>();
        for (RecordBatch batch : log.batches(log.endOffset() - count)) {
            for (Record record : batch) {
                if (record.hasValue()) {
                    changes.add(metadata(transactionalId(record), record.value()));
                }
            }
        }
        return changes;
    }

    /** {@return the latest state of every transactional id in the log} */
    static Map<String, TransactionMetadata> read(PartitionLog log) {
        Map<String, TransactionMetadata> states = new LinkedHashMap<>();
        for (RecordBatch batch : log.batches()) {
            // A producer that has tried to write to this topic leaves an abort marker.
            if (batch.isControlBatch()) {
                continue;
            }
            for (Record record : batch) {
                String id = transactionalId(record);
                if (record.hasValue()) {
                    states.put(id, metadata(id, record.value()));
                } else {
                    states.remove(id);
                }
            }
        }
        return states;
    }

    private static byte[] key(String transactionalId) {
        return new RecordWriter().int16(KEY_TYPE).keyText(transactionalId).bytes();
    }

    private static String transactionalId(Record record) {
        RecordReader key = new RecordReader(record.key());
        key.int16(); // type
        return key.keyText();
    }

    private static byte[] value(TransactionMetadata metadata) {
        RecordWriter out = new RecordWriter()
                .int16(VALUE_VERSION)
                .int64(metadata.producerId())
                .int16(metadata.epoch())
                .int32(metadata.timeoutMs())
                .int8(metadata.state().id());
        Map<String, List<TopicPartition>> topics =
                metadata.partitions().stream().collect(Collectors.groupingBy(TopicPartition::topic));
        out.length(topics.isEmpty() && metadata.state() == TransactionState.EMPTY ? -1 : topics.size());
        topics.forEach((topic, partitions) -> {
            out.text(topic).length(partitions.size());
            partitions.forEach(partition -> out.int32(partition.partition()));
            out.tags(Map.of());
        });
        return out.int64(metadata.updatedMs())
                .int64(metadata.startMs())
                .tags(Map.of(
                        PREVIOUS_PRODUCER_ID_TAG, new RecordWriter().int64(metadata.previousProducerId()),
                        NEXT_PRODUCER_ID_TAG, new RecordWriter().int64(metadata.nextProducerId()),
                        CLIENT_VERSION_TAG, new RecordWriter().int16(metadata.clientVersion()),
                        OWN_TAG, new RecordWriter().int16(metadata.lastEpoch())))
                .bytes();
    }

    private static TransactionMetadata metadata(String transactionalId, ByteBuffer value) {
        RecordReader in = new RecordReader(value);
        in.int16(); // version
        long producerId = in.int64();
        short epoch = in.int16();
        int timeoutMs = in.int32();
        TransactionState state = TransactionState.ofId(in.int8());
        Set<TopicPartition> partitions = new HashSet<>();
        for (int topics = in.length(); topics > 0; topics--) {
            String topic = in.text();
            in.list(RecordReader::int32).forEach(index -> partitions.add(new TopicPartition(topic, index)));
            in.tags();
        }
        long updatedMs = in.int64();
        long startMs = in.int64();
        RecordReader.Tags tags = in.tags();
        return new TransactionMetadata(
                transactionalId,
                producerId,
                tags.field(PREVIOUS_PRODUCER_ID_TAG).int64(),
                tags.field(NEXT_PRODUCER_ID_TAG).int64(),
                epoch,
                tags.field(OWN_TAG).int16(),
                timeoutMs,
                state,
                partitions,
                startMs,
                updatedMs,
                (byte) tags.field(CLIENT_VERSION_TAG).int16());
    }
}
