package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.NodeInfo;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Listener;
import org.apache.kafka.common.message.DescribeQuorumResponseData.Node;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.resource.ResourceType;

/**
 * DescribeQuorum (key 55).
 *
 * <p><b>Versions</b>: 0-2.
 *
 * <p><b>Behaviour</b>: describes the first running node as the leader and only voter, because Metadata names it as the
 * controller. The other running nodes are observers without lag. The high watermark is the number of metadata changes.
 * Needs DESCRIBE on the cluster.
 *
 * <p><b>Left out</b>: there is no Raft log, so the leader epoch is always 1 and replicas have no directory id.
 */
final class DescribeQuorumHandler implements ApiHandler<DescribeQuorumRequestData> {
    private static final TopicPartition METADATA = Topic.CLUSTER_METADATA_TOPIC_PARTITION;

    private final NodeContext node;
    private final Rights rights;

    DescribeQuorumHandler(NodeContext node, Rights rights) {
        this.node = node;
        this.rights = rights;
    }

    @Override
    public short key() {
        return ApiMessageType.DESCRIBE_QUORUM.apiKey();
    }

    @Override
    public VersionRange versions() {
        return VersionRange.allOf(ApiMessageType.DESCRIBE_QUORUM);
    }

    @Override
    public void handle(Call<DescribeQuorumRequestData> call) {
        DescribeQuorumRequestData request = call.request();
        if (!rights.allows(call, AclOperation.DESCRIBE, ResourceType.CLUSTER, Rights.CLUSTER_NAME)) {
            call.answer(DescribeQuorumRequest.getTopLevelErrorResponse(Errors.CLUSTER_AUTHORIZATION_FAILED));
        } else if (!request.equals(DescribeQuorumRequest.singletonRequest(METADATA))) {
            call.answer(
                    DescribeQuorumRequest.getPartitionLevelErrorResponse(request, Errors.UNKNOWN_TOPIC_OR_PARTITION));
        } else {
            call.answer(describe(node.image().get(), call.version()));
        }
    }

    private DescribeQuorumResponseData describe(ClusterImage image, short version) {
        List<NodeInfo> running = image.nodes().stream().filter(NodeInfo::alive).toList();
        if (running.isEmpty()) { // This node is starting or stopping.
            return DescribeQuorumRequest.getTopLevelErrorResponse(Errors.REQUEST_TIMED_OUT);
        }
        NodeInfo leader = running.getFirst();
        long now = node.loop().millis();
        List<ReplicaState> replicas = running.stream()
                .map(replica -> new ReplicaState()
                        .setReplicaId(replica.id())
                        .setLogEndOffset(image.version())
                        .setLastFetchTimestamp(now)
                        .setLastCaughtUpTimestamp(now))
                .toList();
        PartitionData quorum = new PartitionData()
                .setLeaderId(leader.id())
                .setLeaderEpoch(1)
                .setHighWatermark(image.version())
                .setCurrentVoters(replicas.subList(0, 1))
                .setObservers(replicas.subList(1, replicas.size()));
        DescribeQuorumResponseData response = new DescribeQuorumResponseData();
        response.topics().add(new TopicData().setTopicName(METADATA.topic()).setPartitions(List.of(quorum)));
        if (version >= 2) {
            Node voter = new Node().setNodeId(leader.id());
            voter.listeners()
                    .add(new Listener()
                            .setName("CONTROLLER")
                            .setHost(leader.host())
                            .setPort(leader.port()));
            response.nodes().add(voter);
        }
        return response;
    }
}
