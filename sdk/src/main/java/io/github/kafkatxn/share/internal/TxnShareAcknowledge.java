package io.github.kafkatxn.share.internal;

import io.github.kafkatxn.internal.wire.TransactionalIdentity;
import io.github.kafkatxn.share.ShareGroupMetadata;
import io.github.kafkatxn.share.internal.consumer.AcknowledgementBatch;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.DataOutputStreamWritable;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.common.requests.CorrelationIdMismatchException;

/**
 * The request TxnShareAcknowledge of KIP-1289 (a draft), with its API key, version and schema. kafka-clients does not
 * have it. Version 0 is a flexible version, with request header 2 and response header 1.
 *
 * @param producer the producer and its transaction
 * @param member the member that acknowledges records
 * @param batches the acknowledgements of each partition
 */
record TxnShareAcknowledge(
        TransactionalIdentity producer,
        ShareGroupMetadata member,
        Map<TopicIdPartition, List<AcknowledgementBatch>> batches) {
    /** The API key. The first draft had 93, but Apache Kafka 4.4.0 uses 93 for another API. */
    static final short KEY = 95;

    static final String NAME = "TxnShareAcknowledge";
    static final short VERSION = 0;

    private static final short REQUEST_HEADER = 2;
    private static final short RESPONSE_HEADER = 1;

    /** {@return the request with its header, without the size prefix} */
    ByteBuffer toBytes(int correlationId, String clientId) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStreamWritable to = new DataOutputStreamWritable(new DataOutputStream(bytes));
        RequestHeaderData header = new RequestHeaderData()
                .setRequestApiKey(KEY)
                .setRequestApiVersion(VERSION)
                .setCorrelationId(correlationId)
                .setClientId(clientId);
        ObjectSerializationCache cache = new ObjectSerializationCache();
        header.size(cache, REQUEST_HEADER); // Fills the cache for write().
        header.write(to, cache, REQUEST_HEADER);
        writeString(to, producer.transactionalId());
        writeString(to, member.groupId());
        to.writeLong(producer.producerId());
        to.writeShort(producer.epoch());
        writeString(to, member.memberId());
        to.writeInt(member.memberEpoch());
        writeArray(to, topics().entrySet(), topic -> {
            to.writeUuid(topic.getKey());
            writeArray(to, topic.getValue(), partition -> {
                to.writeInt(partition.partition());
                writeArray(to, batches.getOrDefault(partition, List.of()), batch -> {
                    to.writeLong(batch.firstOffset());
                    to.writeLong(batch.lastOffset());
                    to.writeUnsignedVarint(batch.types().size() + 1);
                    batch.types().forEach(to::writeByte);
                });
            });
        });
        writeNoTags(to);
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    /**
     * Reads a response.
     *
     * @param bytes the response with its header
     * @param correlationId the correlation id of the request
     * @return the error code of each partition in this request. A partition that is missing in the response has
     *     {@link Errors#UNKNOWN_SERVER_ERROR}, because it is unknown whether the leader accepted its acknowledgements
     * @throws RuntimeException if the response is malformed
     */
    Map<TopicIdPartition, Errors> read(ByteBuffer bytes, int correlationId) {
        ByteBufferAccessor from = new ByteBufferAccessor(bytes);
        int responseId = new ResponseHeaderData(from, RESPONSE_HEADER).correlationId();
        if (responseId != correlationId) {
            throw new CorrelationIdMismatchException(
                    NAME + " has a response with another correlation id", correlationId, responseId);
        }
        from.readInt(); // throttle time
        Errors requestError = Errors.forCode(from.readShort());
        Map<TopicIdPartition, Errors> errors = new HashMap<>();
        batches.keySet()
                .forEach(partition -> errors.put(
                        partition, requestError == Errors.NONE ? Errors.UNKNOWN_SERVER_ERROR : requestError));
        readArray(from, () -> {
            Uuid topicId = from.readUuid();
            readArray(from, () -> {
                int index = from.readInt();
                Errors error = Errors.forCode(from.readShort());
                from.readArray(Math.max(0, from.readUnsignedVarint() - 1)); // error message
                if (requestError == Errors.NONE) {
                    errors.replaceAll((partition, before) ->
                            partition.topicId().equals(topicId) && partition.partition() == index ? error : before);
                }
            });
        });
        skipTags(from);
        return errors;
    }

    private Map<Uuid, List<TopicIdPartition>> topics() {
        Map<Uuid, List<TopicIdPartition>> topics = new LinkedHashMap<>();
        batches.keySet()
                .forEach(partition -> topics.computeIfAbsent(partition.topicId(), _ -> new ArrayList<>())
                        .add(partition));
        return topics;
    }

    private static void writeString(Writable to, String value) {
        byte[] bytes = value.getBytes(StandardCharsets.UTF_8);
        to.writeUnsignedVarint(bytes.length + 1);
        to.writeByteArray(bytes);
    }

    private static <T> void writeArray(Writable to, Collection<T> elements, Consumer<T> each) {
        to.writeUnsignedVarint(elements.size() + 1);
        for (T element : elements) {
            each.accept(element);
            writeNoTags(to);
        }
    }

    private static void writeNoTags(Writable to) {
        to.writeUnsignedVarint(0);
    }

    private static void readArray(Readable from, Runnable each) {
        for (int left = from.readUnsignedVarint() - 1; left > 0; left--) {
            each.run();
            skipTags(from);
        }
    }

    private static void skipTags(Readable from) {
        for (int tags = from.readUnsignedVarint(); tags > 0; tags--) {
            from.readUnsignedVarint();
            from.readArray(from.readUnsignedVarint());
        }
    }
}
