package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.metadata.Controller;
import io.github.kafkatxn.cluster.internal.metadata.PartitionInfo;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData.TopicPartitions;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;

/**
 * ElectLeaders (key 43).
 *
 * <p><b>Versions</b>: 0-2.
 *
 * <p><b>Behaviour</b>: makes the first replica of each partition its leader, if that node is running. A request for all
 * partitions returns only those that need an election. Needs ALTER on the cluster.
 *
 * <p><b>Left out</b>: an unclean election never changes a leader, because a partition with a running replica always has
 * one.
 */
final class ElectLeadersHandler implements ApiHandler<ElectLeadersRequestData> {
    private final NodeContext node;
    private final Rights rights;

    ElectLeadersHandler(NodeContext node, Rights rights) {
        this.node = node;
        this.rights = rights;
    }

    @Override
    public short key() {
        return ApiMessageType.ELECT_LEADERS.apiKey();
    }

    @Override
    public VersionRange versions() {
        return VersionRange.allOf(ApiMessageType.ELECT_LEADERS);
    }

    @Override
    public void handle(Call<ElectLeadersRequestData> call) {
        ElectLeadersRequestData request = call.request();
        if (!rights.allows(call, AclOperation.ALTER, ResourceType.CLUSTER, Rights.CLUSTER_NAME)) {
            call.answer(failed(call, Errors.CLUSTER_AUTHORIZATION_FAILED));
        } else if (request.electionType() != ElectionType.PREFERRED.value
                && request.electionType() != ElectionType.UNCLEAN.value) {
            call.answer(failed(call, Errors.INVALID_REQUEST));
        } else {
            node.controller().submit(controller -> electAll(controller, request), call::answer);
        }
    }

    private static ElectLeadersResponseData failed(Call<ElectLeadersRequestData> call, Errors error) {
        Collection<TopicPartitions> topics = call.request().topicPartitions();
        ElectLeadersResponseData response = response(topics == null ? List.of() : topics, _ -> error);
        return call.version() == 0 ? response : response.setErrorCode(error.code());
    }

    /** Runs on the controller's thread. */
    private static ElectLeadersResponseData electAll(Controller controller, ElectLeadersRequestData request) {
        Function<TopicPartition, Errors> election = partition -> elect(controller, partition, request.electionType());
        if (request.topicPartitions() != null) {
            return response(request.topicPartitions(), election);
        }
        List<TopicPartitions> all = controller.image().topics().stream()
                .map(topic -> new TopicPartitions()
                        .setTopic(topic.name())
                        .setPartitions(topic.partitions().stream()
                                .map(PartitionInfo::index)
                                .toList()))
                .toList();
        ElectLeadersResponseData response = response(all, election);
        for (ReplicaElectionResult topic : response.replicaElectionResults()) {
            topic.partitionResult().removeIf(result -> result.errorCode() == Errors.ELECTION_NOT_NEEDED.code());
        }
        return response;
    }

    private static Errors elect(Controller controller, TopicPartition partition, byte type) {
        PartitionInfo info = controller.image().partition(partition).orElse(null);
        if (info == null) {
            return Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }
        if (type == ElectionType.UNCLEAN.value) {
            return info.leader() == PartitionInfo.NO_LEADER
                    ? Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE
                    : Errors.ELECTION_NOT_NEEDED;
        }
        int preferred = info.replicas().getFirst();
        if (info.leader() == preferred) {
            return Errors.ELECTION_NOT_NEEDED;
        }
        if (!controller.image().isAlive(preferred)) {
            return Errors.PREFERRED_LEADER_NOT_AVAILABLE;
        }
        controller.moveLeader(partition, preferred);
        return Errors.NONE;
    }

    private static ElectLeadersResponseData response(
            Collection<TopicPartitions> topics, Function<TopicPartition, Errors> election) {
        ElectLeadersResponseData response = new ElectLeadersResponseData();
        for (TopicPartitions topic : topics) {
            List<PartitionResult> results = new ArrayList<>();
            for (int index : topic.partitions()) {
                Errors error = election.apply(new TopicPartition(topic.topic(), index));
                results.add(new PartitionResult()
                        .setPartitionId(index)
                        .setErrorCode(error.code())
                        .setErrorMessage(null));
            }
            response.replicaElectionResults()
                    .add(new ReplicaElectionResult().setTopic(topic.topic()).setPartitionResult(results));
        }
        return response;
    }
}
