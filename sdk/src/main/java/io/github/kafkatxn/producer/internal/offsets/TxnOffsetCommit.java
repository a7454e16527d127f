package io.github.kafkatxn.producer.internal.offsets;

import io.github.kafkatxn.internal.client.ClientCompatibility;
import io.github.kafkatxn.internal.wire.TransactionalIdentity;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.TxnOffsetCommitRequest;
import org.apache.kafka.common.requests.TxnOffsetCommitResponse;

/**
 * A TxnOffsetCommit request (API key 28). For transaction version 2 there are two request versions: 5 contains topic
 * names, and 6 contains topic ids (KIP-1319). Version 6 needs kafka-clients 4.4 and an id for every topic.
 */
final class TxnOffsetCommit extends AbstractRequest.Builder<TxnOffsetCommitRequest> {
    static final short BY_NAME = 5;
    static final short BY_ID = 6;

    /** Whether this version of kafka-clients has version 6. Older ones have no field for the ids. */
    static final boolean CLIENT_HAS_IDS = ApiKeys.TXN_OFFSET_COMMIT.latestVersion() >= BY_ID;

    private final TxnOffsetCommitRequestData data;
    private final Map<Uuid, String> names;
    private final Map<TopicPartition, OffsetAndMetadata> offsets;

    private TxnOffsetCommit(
            TxnOffsetCommitRequestData data,
            Map<Uuid, String> names,
            Map<TopicPartition, OffsetAndMetadata> offsets,
            short latest) {
        super(ApiKeys.TXN_OFFSET_COMMIT, BY_NAME, latest);
        this.data = data;
        this.names = names;
        this.offsets = offsets;
    }

    /**
     * Creates a request.
     *
     * @param producer the producer and its transaction
     * @param group the metadata of the consumer group
     * @param offsets the offsets to commit
     * @param ids the topic ids by name, also of topics in other requests; {@link Uuid#ZERO_UUID} if a topic has no id
     */
    static TxnOffsetCommit of(
            TransactionalIdentity producer,
            ConsumerGroupMetadata group,
            Map<TopicPartition, OffsetAndMetadata> offsets,
            Map<String, Uuid> ids) {
        TxnOffsetCommitRequestData data = new TxnOffsetCommitRequestData()
                .setTransactionalId(producer.transactionalId())
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.epoch())
                .setGroupId(group.groupId())
                .setMemberId(group.memberId())
                .setGroupInstanceId(group.groupInstanceId().orElse(null))
                .setTopics(topics(offsets, ids));
        ClientCompatibility.setGeneration(data, group.generationId());
        Map<Uuid, String> names = new HashMap<>();
        ids.forEach((name, id) -> names.put(id, name));
        boolean everyTopicHasAnId = !names.containsKey(Uuid.ZERO_UUID);
        return new TxnOffsetCommit(
                data, names, Map.copyOf(offsets), CLIENT_HAS_IDS && everyTopicHasAnId ? BY_ID : BY_NAME);
    }

    /** {@return whether the request can be sent with topic ids} */
    boolean hasIds() {
        return latestAllowedVersion() == BY_ID;
    }

    @Override
    public TxnOffsetCommitRequest build(short version) {
        return new TxnOffsetCommitRequest(data, version);
    }

    /**
     * {@return the error code of each partition in this request} A partition that is missing in the response has
     * {@link Errors#UNKNOWN_SERVER_ERROR}, because it is unknown whether its offset was accepted.
     */
    Map<TopicPartition, Errors> read(ClientResponse response) {
        TxnOffsetCommitResponse body = (TxnOffsetCommitResponse) response.responseBody();
        boolean byId = response.requestHeader().apiVersion() >= BY_ID;
        Map<TopicPartition, Errors> errors = new HashMap<>();
        offsets.keySet().forEach(partition -> errors.put(partition, Errors.UNKNOWN_SERVER_ERROR));
        for (TxnOffsetCommitResponseTopic topic : body.data().topics()) {
            String name = byId ? names.get(topic.topicId()) : topic.name();
            if (name != null) {
                for (TxnOffsetCommitResponsePartition partition : topic.partitions()) {
                    errors.replace(
                            new TopicPartition(name, partition.partitionIndex()),
                            Errors.forCode(partition.errorCode()));
                }
            }
        }
        return errors;
    }

    /** Sets names and ids. Kafka omits the field that the request version does not have. */
    private static List<TxnOffsetCommitRequestTopic> topics(
            Map<TopicPartition, OffsetAndMetadata> offsets, Map<String, Uuid> ids) {
        Map<String, TxnOffsetCommitRequestTopic> topics = new LinkedHashMap<>();
        offsets.forEach((partition, offset) -> topics.computeIfAbsent(partition.topic(), name -> topic(name, ids))
                .partitions()
                .add(new TxnOffsetCommitRequestPartition()
                        .setPartitionIndex(partition.partition())
                        .setCommittedOffset(offset.offset())
                        .setCommittedLeaderEpoch(offset.leaderEpoch().orElse(-1))
                        .setCommittedMetadata(offset.metadata())));
        return new ArrayList<>(topics.values());
    }

    private static TxnOffsetCommitRequestTopic topic(String name, Map<String, Uuid> ids) {
        TxnOffsetCommitRequestTopic topic =
                new TxnOffsetCommitRequestTopic().setName(name).setPartitions(new ArrayList<>());
        return CLIENT_HAS_IDS ? topic.setTopicId(ids.getOrDefault(name, Uuid.ZERO_UUID)) : topic;
    }

    @Override
    public String toString() {
        return data.toString();
    }
}
