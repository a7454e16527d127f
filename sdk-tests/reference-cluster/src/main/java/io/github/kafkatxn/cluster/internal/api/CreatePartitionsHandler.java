package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.Controller;
import io.github.kafkatxn.cluster.internal.metadata.NodeInfo;
import io.github.kafkatxn.cluster.internal.metadata.TopicInfo;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.resource.ResourceType;

/**
 * CreatePartitions (key 37).
 *
 * <p><b>Versions</b>: 0-3.
 *
 * <p><b>Behaviour</b>: returns a result for each topic. The requested count includes the existing partitions. A new
 * partition gets as many replicas as the first partition, on the requested nodes or spread over the nodes that are up.
 * Needs ALTER on the topic.
 *
 * <p><b>Left out</b>: quotas for controller mutations.
 */
final class CreatePartitionsHandler implements ApiHandler<CreatePartitionsRequestData> {
    private final NodeContext node;
    private final Rights rights;

    CreatePartitionsHandler(NodeContext node, Rights rights) {
        this.node = node;
        this.rights = rights;
    }

    @Override
    public short key() {
        return ApiMessageType.CREATE_PARTITIONS.apiKey();
    }

    @Override
    public VersionRange versions() {
        return VersionRange.allOf(ApiMessageType.CREATE_PARTITIONS);
    }

    @Override
    public void handle(Call<CreatePartitionsRequestData> call) {
        CreatePartitionsRequestData request = call.request();
        Map<String, ApiError> errors = new LinkedHashMap<>();
        List<CreatePartitionsTopic> valid = new ArrayList<>();
        for (CreatePartitionsTopic topic : request.topics()) {
            if (request.topics().findAll(topic.name()).size() > 1) {
                errors.put(topic.name(), new ApiError(Errors.INVALID_REQUEST, "Duplicate topic name."));
            } else if (!rights.allows(call, AclOperation.ALTER, ResourceType.TOPIC, topic.name())) {
                errors.put(topic.name(), new ApiError(Errors.TOPIC_AUTHORIZATION_FAILED));
            } else {
                valid.add(topic);
            }
        }
        CreatePartitionsResponseData response = new CreatePartitionsResponseData();
        errors.forEach((name, error) -> response.results().add(result(name, error)));
        node.controller()
                .submit(
                        controller -> valid.stream()
                                .map(topic -> result(topic.name(), add(controller, topic, request.validateOnly())))
                                .toList(),
                        call.guarded(results -> {
                            response.results().addAll(results);
                            call.answer(response);
                        }));
    }

    /** Runs on the controller's thread. */
    private static ApiError add(Controller controller, CreatePartitionsTopic requested, boolean validateOnly) {
        Optional<TopicInfo> topic = controller.image().topic(requested.name());
        if (topic.isEmpty()) {
            return new ApiError(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        }
        int current = topic.get().partitions().size();
        int added = requested.count() - current;
        if (added == 0) {
            return new ApiError(Errors.INVALID_PARTITIONS, "Topic already has " + current + " partition(s).");
        }
        if (added < 0) {
            return new ApiError(
                    Errors.INVALID_PARTITIONS,
                    "The topic " + requested.name() + " currently has " + current + " partition(s); "
                            + requested.count() + " would not be an increase.");
        }
        int factor = topic.get().partitions().getFirst().replicas().size();
        List<List<Integer>> replicas = new ArrayList<>();
        ApiError error = requested.assignments() == null
                ? spread(controller, added, factor, replicas)
                : assign(controller.image(), requested.assignments(), current, added, factor, replicas);
        if (error.isSuccess() && !validateOnly) {
            controller.addPartitions(requested.name(), replicas);
        }
        return error;
    }

    private static ApiError spread(Controller controller, int added, int factor, List<List<Integer>> replicas) {
        long alive = controller.image().nodes().stream().filter(NodeInfo::alive).count();
        if (factor > alive) {
            return new ApiError(
                    Errors.INVALID_REPLICATION_FACTOR,
                    "Unable to replicate the partition " + factor + " time(s): only " + alive + " node(s) are up.");
        }
        for (int i = 0; i < added; i++) {
            replicas.add(controller.spread(factor));
        }
        return ApiError.NONE;
    }

    private static ApiError assign(
            ClusterImage image,
            List<CreatePartitionsAssignment> assignments,
            int first,
            int added,
            int factor,
            List<List<Integer>> replicas) {
        if (assignments.size() != added) {
            return new ApiError(
                    Errors.INVALID_REPLICA_ASSIGNMENT,
                    "Attempted to add " + added + " additional partition(s), but only " + assignments.size()
                            + " assignment(s) were specified.");
        }
        for (CreatePartitionsAssignment assignment : assignments) {
            Optional<String> problem =
                    ReplicaAssignment.refusal(image, first + replicas.size(), assignment.brokerIds(), factor);
            if (problem.isPresent()) {
                return new ApiError(Errors.INVALID_REPLICA_ASSIGNMENT, problem.get());
            }
            replicas.add(assignment.brokerIds());
        }
        return ApiError.NONE;
    }

    private static CreatePartitionsTopicResult result(String name, ApiError error) {
        return new CreatePartitionsTopicResult()
                .setName(name)
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }
}
