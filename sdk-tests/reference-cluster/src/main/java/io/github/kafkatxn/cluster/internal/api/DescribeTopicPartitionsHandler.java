package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.InternalTopics;
import io.github.kafkatxn.cluster.internal.metadata.PartitionInfo;
import io.github.kafkatxn.cluster.internal.metadata.TopicInfo;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * DescribeTopicPartitions (key 75).
 *
 * <p><b>Versions</b>: 0.
 *
 * <p><b>Behaviour</b>: returns topics sorted by name, from the cursor on, with at most as many partitions as requested
 * and never more than 2000. The cursor of the response marks the first partition that did not fit. Needs DESCRIBE on a
 * topic. Without it, the topic gets an error if the request names it, and is omitted if the request asks for all
 * topics.
 *
 * <p><b>Left out</b>: eligible leader replicas (KIP-966), because there are none.
 */
final class DescribeTopicPartitionsHandler implements ApiHandler<DescribeTopicPartitionsRequestData> {
    private static final int MAX_PARTITIONS = 2_000;

    private final NodeContext node;
    private final Rights rights;

    DescribeTopicPartitionsHandler(NodeContext node, Rights rights) {
        this.node = node;
        this.rights = rights;
    }

    @Override
    public short key() {
        return ApiMessageType.DESCRIBE_TOPIC_PARTITIONS.apiKey();
    }

    @Override
    public VersionRange versions() {
        return VersionRange.allOf(ApiMessageType.DESCRIBE_TOPIC_PARTITIONS);
    }

    @Override
    public void handle(Call<DescribeTopicPartitionsRequestData> call) {
        DescribeTopicPartitionsRequestData request = call.request();
        ClusterImage image = node.image().get();
        String firstTopic = request.cursor() == null ? "" : request.cursor().topicName();
        int firstPartition = request.cursor() == null ? 0 : request.cursor().partitionIndex();
        boolean all = request.topics().isEmpty();
        TreeSet<String> names = new TreeSet<>();
        request.topics().stream().map(TopicRequest::name).forEach(names::add);
        if (all) {
            image.topics().stream().map(TopicInfo::name).forEach(names::add);
        }
        DescribeTopicPartitionsResponseData response = new DescribeTopicPartitionsResponseData();
        if (firstPartition < 0 || (request.cursor() != null && !all && !names.contains(firstTopic))) {
            names.forEach(name -> response.topics().add(error(name, Errors.INVALID_REQUEST)));
            call.answer(response);
            return;
        }
        int remaining = Math.clamp(request.responsePartitionLimit(), 1, MAX_PARTITIONS);
        for (String name : names.tailSet(firstTopic)) {
            if (!rights.allows(call, AclOperation.DESCRIBE, ResourceType.TOPIC, name)) {
                if (!all) {
                    response.topics().add(error(name, Errors.TOPIC_AUTHORIZATION_FAILED));
                }
                continue;
            }
            int first = name.equals(firstTopic) ? firstPartition : 0;
            if (remaining == 0) {
                response.setNextCursor(new Cursor().setTopicName(name).setPartitionIndex(first));
                break;
            }
            remaining = add(call, response, image, name, first, remaining);
            if (response.nextCursor() != null) {
                break;
            }
        }
        call.answer(response);
    }

    private int add(
            Call<?> call,
            DescribeTopicPartitionsResponseData response,
            ClusterImage image,
            String name,
            int first,
            int limit) {
        Optional<TopicInfo> topic = image.topic(name);
        if (topic.isEmpty()) {
            response.topics().add(error(name, TopicNames.errorForMissing(name)));
            return limit;
        }
        List<PartitionInfo> partitions = topic.get().partitions();
        int end = Math.min(partitions.size(), first + limit);
        response.topics()
                .add(new DescribeTopicPartitionsResponseTopic()
                        .setName(name)
                        .setTopicId(topic.get().id())
                        .setIsInternal(InternalTopics.contains(name))
                        .setTopicAuthorizedOperations(rights.operations(call, ResourceType.TOPIC, name))
                        .setPartitions(partitions.subList(Math.min(first, end), end).stream()
                                .map(partition -> describe(image, partition))
                                .toList()));
        if (end < partitions.size()) {
            response.setNextCursor(new Cursor().setTopicName(name).setPartitionIndex(end));
        }
        return limit - Math.max(0, end - first);
    }

    private static DescribeTopicPartitionsResponsePartition describe(ClusterImage image, PartitionInfo partition) {
        boolean hasLeader = image.isAlive(partition.leader());
        return new DescribeTopicPartitionsResponsePartition()
                .setPartitionIndex(partition.index())
                .setErrorCode((hasLeader ? Errors.NONE : Errors.LEADER_NOT_AVAILABLE).code())
                .setLeaderId(hasLeader ? partition.leader() : PartitionInfo.NO_LEADER)
                .setLeaderEpoch(partition.leaderEpoch())
                .setReplicaNodes(partition.replicas())
                .setIsrNodes(
                        partition.replicas().stream().filter(image::isAlive).toList())
                .setEligibleLeaderReplicas(List.of())
                .setLastKnownElr(List.of())
                .setOfflineReplicas(partition.replicas().stream()
                        .filter(replica -> !image.isAlive(replica))
                        .toList());
    }

    private static DescribeTopicPartitionsResponseTopic error(String name, Errors error) {
        return new DescribeTopicPartitionsResponseTopic()
                .setName(name)
                .setErrorCode(error.code())
                .setIsInternal(InternalTopics.contains(name));
    }
}
