package io.github.kafkatxn.producer.internal.offsets;

import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.internal.wire.BrokerConnections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.OffsetFetchResponse;

/**
 * Asks a group coordinator whether topic ids are still valid. It sends an OffsetFetch for one partition of each topic,
 * because a Metadata response would contain all partitions.
 */
final class TopicIdCheck extends AbstractRequest.Builder<AbstractRequest> {
    /** The first version with topic ids (Apache Kafka 4.1). */
    private static final short VERSION = 10;

    private final OffsetFetchRequestData data;

    private TopicIdCheck(OffsetFetchRequestData data) {
        super(ApiKeys.OFFSET_FETCH, VERSION);
        this.data = data;
    }

    /**
     * Compares topic ids with those of a coordinator.
     *
     * @param ids the topic ids by name
     * @return the names of the topics whose id the coordinator does not confirm
     */
    static Set<String> unconfirmed(
            BrokerConnections connections, Node coordinator, String group, Map<String, Uuid> ids, Deadline deadline) {
        OffsetFetchRequestGroup groupData = new OffsetFetchRequestGroup()
                .setGroupId(group)
                .setTopics(ids.values().stream()
                        .map(id -> new OffsetFetchRequestTopics().setTopicId(id).setPartitionIndexes(List.of(0)))
                        .toList());
        Set<String> unconfirmed = new HashSet<>(ids.keySet());
        try {
            TopicIdCheck request = new TopicIdCheck(new OffsetFetchRequestData().setGroups(List.of(groupData)));
            OffsetFetchResponse response = (OffsetFetchResponse)
                    connections.send(coordinator, request, deadline).responseBody();
            response.data().groups().stream()
                    .flatMap(result -> result.topics().stream())
                    .filter(topic -> topic.partitions().stream()
                            .anyMatch(partition -> partition.errorCode() == Errors.NONE.code()))
                    .forEach(topic ->
                            unconfirmed.removeIf(name -> topic.topicId().equals(ids.get(name))));
        } catch (UnsupportedVersionException _) {
            // The broker is too old for topic ids in OffsetFetch, so it confirms none.
        }
        return unconfirmed;
    }

    @Override
    public AbstractRequest build(short version) {
        return new AbstractRequest(ApiKeys.OFFSET_FETCH, version) {
            @Override
            public OffsetFetchRequestData data() {
                return data;
            }

            @Override
            public AbstractResponse getErrorResponse(int throttleTimeMs, Throwable e) {
                throw new UnsupportedOperationException("only brokers create responses");
            }
        };
    }

    @Override
    public String toString() {
        return data.toString();
    }
}
