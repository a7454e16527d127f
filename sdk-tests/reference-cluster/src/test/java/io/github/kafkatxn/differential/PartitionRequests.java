package io.github.kafkatxn.differential;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;

/** Requests of producers and consumers to partition leaders. */
final class PartitionRequests {
    private static final int MAX_BYTES = 1_000_000;

    /**
     * All records have nearly the same time. Otherwise the broker could start a new segment, and a fetch ends at the
     * end of a segment.
     */
    private static final long NOW = System.currentTimeMillis();

    private PartitionRequests() {}

    static List<RequestType> all() {
        return List.of(
                new RequestType("Produce", "id pid e topic stale p s n idempotent plain", PartitionRequests::produce),
                new RequestType("EndOffsets", "topic p", PartitionRequests::offsets),
                new RequestType("Fetch", "topic stale p from bytes wait uncommitted records", PartitionRequests::fetch),
                new RequestType("FetchEachOffset", "topic p bytes uncommitted", PartitionRequests::fetchEach));
    }

    /**
     * {@code Produce v12 p0 e0 s0 n1}: one batch of n records for each partition. The batch is transactional, unless it
     * has the word {@code idempotent} or {@code plain}.
     */
    private static String produce(Step step, ScenarioNames names, NodeConnection connection) throws IOException {
        boolean transactional = !step.has("idempotent") && !step.has("plain");
        List<PartitionProduceData> partitions = step.partitions().stream()
                .map(partition -> new PartitionProduceData().setIndex(partition).setRecords(records(step, names)))
                .toList();
        ProduceRequestData request = new ProduceRequestData()
                .setAcks((short) -1)
                .setTimeoutMs(60_000)
                .setTransactionalId(transactional ? names.transactionalId(step) : null);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(names.topic(step))
                        .setTopicId(names.topicId(step))
                        .setPartitionData(partitions));
        Map<Integer, String> words = new TreeMap<>();
        connection
                .send(request, step.version(), ProduceResponseData.class)
                .responses()
                .forEach(topic -> topic.partitionResponses()
                        .forEach(response -> words.put(
                                response.index(),
                                Errors.forCode(response.errorCode())
                                        + (response.errorCode() == 0 ? " @" + response.baseOffset() : ""))));
        return ResponseText.of(words);
    }

    private static MemoryRecords records(Step step, ScenarioNames names) {
        SimpleRecord[] records = IntStream.range(0, step.number("n", 1))
                .mapToObj(i -> new SimpleRecord(NOW + i, "value".getBytes(StandardCharsets.UTF_8)))
                .toArray(SimpleRecord[]::new);
        if (step.has("plain")) {
            return MemoryRecords.withRecords(Compression.NONE, records);
        }
        long producerId = names.producerId(step);
        short epoch = names.epoch(step);
        int sequence = step.number("s", 0);
        return step.has("idempotent")
                ? MemoryRecords.withIdempotentRecords(Compression.NONE, producerId, epoch, sequence, records)
                : MemoryRecords.withTransactionalRecords(Compression.NONE, producerId, epoch, sequence, records);
    }

    /** {@code EndOffsets v8 p0}: high watermark and last stable offset, from two ListOffsets requests. */
    private static String offsets(Step step, ScenarioNames names, NodeConnection connection) throws IOException {
        ListOffsetsPartitionResponse high = latest(step, names, connection, 0);
        ListOffsetsPartitionResponse stable = latest(step, names, connection, 1);
        String error = Errors.forCode(high.errorCode()).name();
        return high.errorCode() == 0 ? error + " hw=" + high.offset() + " lso=" + stable.offset() : error;
    }

    private static ListOffsetsPartitionResponse latest(
            Step step, ScenarioNames names, NodeConnection connection, int isolation) throws IOException {
        ListOffsetsRequestData request = new ListOffsetsRequestData()
                .setReplicaId(-1)
                .setIsolationLevel((byte) isolation)
                .setTopics(List.of(new ListOffsetsTopic()
                        .setName(names.topic(step))
                        .setPartitions(List.of(new ListOffsetsPartition()
                                .setPartitionIndex(step.partitions().get(0))
                                .setTimestamp(-1)))));
        return connection
                .send(request, step.version(), ListOffsetsResponseData.class)
                .topics()
                .get(0)
                .partitions()
                .get(0);
    }

    /**
     * {@code Fetch v12 p0 from=0}: returns the batches and the aborted transactions. Reads committed records, unless it
     * has the word {@code uncommitted}. {@code wait=100} waits up to 100 ms for records. The word {@code records} adds
     * their number, their size and a checksum.
     */
    private static String fetch(Step step, ScenarioNames names, NodeConnection connection) throws IOException {
        FetchResponseData response = fetch(step, step.number("from", 0), names, connection);
        if (response.errorCode() != 0) {
            return "top:" + Errors.forCode(response.errorCode());
        }
        PartitionData data = only(response);
        return partition(data, names) + (step.has("records") ? contents(data) : "");
    }

    private static String contents(PartitionData data) {
        List<String> records = new ArrayList<>();
        for (RecordBatch batch : FetchResponse.recordsOrFail(data).batches()) {
            batch.ensureValid();
            if (!batch.isControlBatch()) {
                batch.forEach(record -> records.add(record.offset() + " " + (record.timestamp() - NOW) + " "
                        + StandardCharsets.UTF_8.decode(record.value())));
            }
        }
        return " records=" + records.size() + " bytes=" + FetchResponse.recordsSize(data) + " checksum="
                + records.hashCode();
    }

    /**
     * {@code FetchEachOffset v12 p0 bytes=100}: one fetch from each offset up to the high watermark + 1. Also returns
     * the number of bytes, which shows whether the last batch is cut off.
     */
    private static String fetchEach(Step step, ScenarioNames names, NodeConnection connection) throws IOException {
        StringBuilder words = new StringBuilder();
        long end = only(fetch(step, 0, names, connection)).highWatermark() + 1;
        for (long from = 0; from <= end; from++) {
            PartitionData data = only(fetch(step, from, names, connection));
            words.append(from == 0 ? "" : " | ").append("from=").append(from).append(' ');
            words.append(partition(data, names)).append(" bytes=");
            words.append(data.records() instanceof MemoryRecords records ? records.sizeInBytes() : 0);
        }
        return words.toString();
    }

    private static FetchResponseData fetch(Step step, long from, ScenarioNames names, NodeConnection connection)
            throws IOException {
        int bytes = step.number("bytes", MAX_BYTES);
        FetchRequestData request = new FetchRequestData()
                .setMaxWaitMs(step.number("wait", 0))
                .setMinBytes(step.value("wait").isPresent() ? 1 : 0)
                .setMaxBytes(bytes)
                .setIsolationLevel((byte) (step.has("uncommitted") ? 0 : 1))
                .setTopics(List.of(new FetchTopic()
                        .setTopic(names.topic(step))
                        .setTopicId(names.topicId(step))
                        .setPartitions(List.of(new FetchPartition()
                                .setPartition(step.partitions().get(0))
                                .setFetchOffset(from)
                                .setPartitionMaxBytes(bytes)))));
        return connection.send(request, step.version(), FetchResponseData.class);
    }

    private static PartitionData only(FetchResponseData response) {
        return response.responses().get(0).partitions().get(0);
    }

    private static String partition(PartitionData data, ScenarioNames names) {
        StringBuilder words = new StringBuilder(Errors.forCode(data.errorCode()).name());
        words.append(" hw=").append(data.highWatermark()).append(" lso=").append(data.lastStableOffset());
        if (data.records() instanceof MemoryRecords records) {
            records.batches().forEach(batch -> words.append(' ').append(batch(batch, names)));
        }
        if (data.abortedTransactions() != null) {
            data.abortedTransactions()
                    .forEach(aborted -> words.append(" aborted:")
                            .append(names.producerName(aborted.producerId()))
                            .append('@')
                            .append(aborted.firstOffset()));
        }
        return words.toString();
    }

    private static String batch(RecordBatch batch, ScenarioNames names) {
        String kind = batch.isControlBatch()
                ? ControlRecordType.parse(batch.iterator().next().key()).name()
                : batch.isTransactional() ? "s" + batch.baseSequence() : "plain";
        return batch.baseOffset() + ":" + names.producerName(batch.producerId()) + ":e" + batch.producerEpoch() + ":"
                + kind;
    }
}
