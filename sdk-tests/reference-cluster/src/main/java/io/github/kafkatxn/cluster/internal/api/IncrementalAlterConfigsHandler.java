package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.metadata.ConfigTable;
import io.github.kafkatxn.cluster.internal.metadata.Controller;
import io.github.kafkatxn.cluster.internal.metadata.TopicInfo;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.resource.ResourceType;

/**
 * IncrementalAlterConfigs (key 44).
 *
 * <p><b>Versions</b>: 0-1.
 *
 * <p><b>Behaviour</b>: sets and deletes settings of topics and groups, and appends to and subtracts from lists. Applies
 * all changes of a resource or none. Returns INVALID_CONFIG for names and values that a broker does not accept. Needs
 * ALTER_CONFIGS on the topic, the group or the cluster. Returns INVALID_REQUEST for broker settings, as a broker does
 * for settings that need a restart.
 *
 * <p><b>Left out</b>: loggers and client metrics (INVALID_REQUEST); the bounds that brokers set for group settings,
 * such as {@code group.consumer.min.session.timeout.ms}: this handler accepts every value from 1 on.
 */
final class IncrementalAlterConfigsHandler implements ApiHandler<IncrementalAlterConfigsRequestData> {
    private final NodeContext node;
    private final Rights rights;

    IncrementalAlterConfigsHandler(NodeContext node, Rights rights) {
        this.node = node;
        this.rights = rights;
    }

    @Override
    public short key() {
        return ApiMessageType.INCREMENTAL_ALTER_CONFIGS.apiKey();
    }

    @Override
    public VersionRange versions() {
        return VersionRange.allOf(ApiMessageType.INCREMENTAL_ALTER_CONFIGS);
    }

    @Override
    public void handle(Call<IncrementalAlterConfigsRequestData> call) {
        alter(
                call,
                call.request(),
                false,
                answers -> call.answer(new IncrementalAlterConfigsResponseData().setResponses(answers)));
    }

    /**
     * Changes configurations.
     *
     * @param call the request of the client, for its rights
     * @param request the changes
     * @param replace whether settings that the request does not contain are deleted
     * @param then gets the results
     */
    void alter(
            Call<?> call,
            IncrementalAlterConfigsRequestData request,
            boolean replace,
            Consumer<List<AlterConfigsResourceResponse>> then) {
        Map<AlterConfigsResource, ApiError> errors = new HashMap<>();
        request.resources().forEach(resource -> errors.put(resource, check(call, request, resource)));
        node.controller()
                .submit(
                        controller -> request.resources().stream()
                                .map(resource -> answer(
                                        resource,
                                        errors.getOrDefault(resource, ApiError.NONE)
                                                        .isFailure()
                                                ? errors.getOrDefault(resource, ApiError.NONE)
                                                : alter(controller, resource, replace, request.validateOnly())))
                                .toList(),
                        then);
    }

    private ApiError check(Call<?> call, IncrementalAlterConfigsRequestData request, AlterConfigsResource resource) {
        long occurrences = request.resources().stream()
                .filter(other -> other.resourceType() == resource.resourceType()
                        && other.resourceName().equals(resource.resourceName()))
                .count();
        if (occurrences > 1) {
            return new ApiError(Errors.INVALID_REQUEST, "Each resource must appear at most once.");
        }
        List<AlterableConfig> configs = List.copyOf(resource.configs());
        if (configs.stream().map(AlterableConfig::name).distinct().count() < configs.size()) {
            return new ApiError(Errors.INVALID_REQUEST, "Error due to duplicate config keys");
        }
        String withoutValue = configs.stream()
                .filter(config -> config.value() == null && config.configOperation() != OpType.DELETE.id())
                .map(AlterableConfig::name)
                .collect(Collectors.joining(", "));
        if (!withoutValue.isEmpty()) {
            return new ApiError(Errors.INVALID_REQUEST, "Null value not supported for : " + withoutValue);
        }
        String name = resource.resourceName();
        return switch (ConfigResource.Type.forId(resource.resourceType())) {
            case TOPIC -> authorize(call, ResourceType.TOPIC, name, Errors.TOPIC_AUTHORIZATION_FAILED);
            case GROUP -> authorize(call, ResourceType.GROUP, name, Errors.GROUP_AUTHORIZATION_FAILED);
            case BROKER -> {
                ApiError denied =
                        authorize(call, ResourceType.CLUSTER, Rights.CLUSTER_NAME, Errors.CLUSTER_AUTHORIZATION_FAILED);
                yield denied.isFailure()
                        ? denied
                        : new ApiError(
                                Errors.INVALID_REQUEST,
                                "Cannot update these configs dynamically: "
                                        + configs.stream()
                                                .map(AlterableConfig::name)
                                                .toList());
            }
            default -> new ApiError(Errors.INVALID_REQUEST, "Unknown resource type " + resource.resourceType());
        };
    }

    private ApiError authorize(Call<?> call, ResourceType type, String name, Errors error) {
        return rights.allows(call, AclOperation.ALTER_CONFIGS, type, name) ? ApiError.NONE : new ApiError(error);
    }

    /** Runs on the controller's thread. */
    private ApiError alter(
            Controller controller, AlterConfigsResource resource, boolean replace, boolean validateOnly) {
        String name = resource.resourceName();
        boolean isTopic = resource.resourceType() == ConfigResource.Type.TOPIC.id();
        ConfigTable table = isTopic ? ConfigTable.TOPIC : ConfigTable.GROUP;
        if (name.isEmpty()) {
            return new ApiError(
                    Errors.INVALID_REQUEST, "Default " + (isTopic ? "topic" : "group") + " resources are not allowed.");
        }
        Optional<TopicInfo> topic = controller.image().topic(name);
        if (isTopic && topic.isEmpty()) {
            return new ApiError(TopicNames.errorForMissing(name));
        }
        Map<String, String> configs = new HashMap<>();
        if (!replace) {
            configs.putAll(topic.filter(_ -> isTopic)
                    .map(TopicInfo::configs)
                    .orElseGet(() -> controller.image().groupConfigs(name)));
        }
        for (AlterableConfig config : resource.configs()) {
            ApiError error = change(table, configs, config);
            if (error.isFailure()) {
                return error;
            }
        }
        Optional<String> invalid = table.refusal(configs);
        if (invalid.isPresent()) {
            return new ApiError(Errors.INVALID_CONFIG, invalid.get());
        }
        if (!validateOnly && isTopic) {
            controller.setTopicConfigs(name, configs);
        } else if (!validateOnly) {
            controller.setGroupConfigs(name, configs);
        }
        return ApiError.NONE;
    }

    private ApiError change(ConfigTable table, Map<String, String> configs, AlterableConfig config) {
        String name = config.name();
        OpType operation = OpType.forId(config.configOperation());
        if (operation == null) {
            // Apache Kafka returns this error for an unknown operation.
            return new ApiError(Errors.UNKNOWN_SERVER_ERROR);
        }
        if (operation == OpType.SET) {
            configs.put(name, config.value());
        } else if (operation == OpType.DELETE) {
            configs.remove(name);
        } else if (!table.knows(name) || table.type(name) != ConfigDef.Type.LIST) {
            return new ApiError(
                    Errors.INVALID_CONFIG, "Can't " + operation + " to key " + name + " because its type is not LIST.");
        } else {
            String current = configs.getOrDefault(name, table.fallback(name, node.settings()));
            configs.put(
                    name,
                    operation == OpType.APPEND
                            ? ConfigTable.append(current, config.value())
                            : ConfigTable.subtract(current, config.value()));
        }
        return ApiError.NONE;
    }

    private static AlterConfigsResourceResponse answer(AlterConfigsResource resource, ApiError error) {
        return new AlterConfigsResourceResponse()
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }
}
