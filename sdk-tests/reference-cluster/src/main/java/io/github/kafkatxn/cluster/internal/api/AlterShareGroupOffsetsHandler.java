package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.group.AssignedPartition;
import io.github.kafkatxn.cluster.internal.metadata.TopicInfo;
import io.github.kafkatxn.cluster.internal.share.SharePartitionKey;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData.AlterShareGroupOffsetsRequestTopic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.Errors;

/**
 * AlterShareGroupOffsets (key 91).
 *
 * <p><b>Versions</b>: 0.
 *
 * <p><b>Behaviour</b>: needs READ on the group and the topics. Returns GROUP_ID_NOT_FOUND if the group is not a share
 * group and NON_EMPTY_GROUP if it has members. Creates the group if it does not exist. Resets the share state of each
 * partition to the requested start offset, with the group epoch as state epoch.
 *
 * <p><b>Left out</b>: nothing.
 */
final class AlterShareGroupOffsetsHandler implements ApiHandler<AlterShareGroupOffsetsRequestData> {
    private static final int NO_STATE_EPOCH = -1;

    private final NodeContext node;

    AlterShareGroupOffsetsHandler(NodeContext node) {
        this.node = node;
    }

    @Override
    public short key() {
        return ApiMessageType.ALTER_SHARE_GROUP_OFFSETS.apiKey();
    }

    @Override
    public VersionRange versions() {
        return VersionRange.allOf(ApiMessageType.ALTER_SHARE_GROUP_OFFSETS);
    }

    @Override
    public void handle(Call<AlterShareGroupOffsetsRequestData> call) {
        String group = call.request().groupId();
        Errors error = ShareRequests.checkGroup(node, call, AclOperation.READ, group);
        if (error != Errors.NONE) {
            fail(call, error);
            return;
        }
        int stateEpoch;
        try {
            // Do not create the group if the caller may not alter any of the topics.
            boolean anyAllowed = call.request().topics().stream().anyMatch(topic -> mayAlter(call, topic));
            stateEpoch = anyAllowed ? node.groups().shardOf(group).share().createOrRequireEmpty(group) : NO_STATE_EPOCH;
        } catch (ApiException e) {
            fail(call, Errors.forException(e));
            return;
        }
        AlterShareGroupOffsetsResponseData response = new AlterShareGroupOffsetsResponseData();
        List<AssignedPartition> initialised = new ArrayList<>();
        PendingOperations pending = new PendingOperations(call.guarded(() -> {
            markInitialised(group, initialised);
            call.answer(response);
        }));
        call.request().topics().forEach(topic -> alter(call, topic, stateEpoch, response, initialised, pending));
        pending.complete();
    }

    private static void fail(Call<AlterShareGroupOffsetsRequestData> call, Errors error) {
        call.answer(new AlterShareGroupOffsetsResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(error.message()));
    }

    private void alter(
            Call<AlterShareGroupOffsetsRequestData> call,
            AlterShareGroupOffsetsRequestTopic requested,
            int stateEpoch,
            AlterShareGroupOffsetsResponseData response,
            List<AssignedPartition> initialised,
            PendingOperations pending) {
        Optional<TopicInfo> topic = node.image().get().topic(requested.topicName());
        Uuid topicId = topic.map(TopicInfo::id).orElse(Uuid.ZERO_UUID);
        boolean allowed = mayAlter(call, requested);
        AlterShareGroupOffsetsResponseTopic topicResponse = new AlterShareGroupOffsetsResponseTopic()
                .setTopicName(requested.topicName())
                .setTopicId(topicId);
        response.responses().add(topicResponse);
        for (AlterShareGroupOffsetsRequestPartition partition : requested.partitions()) {
            int index = partition.partitionIndex();
            AlterShareGroupOffsetsResponsePartition result =
                    new AlterShareGroupOffsetsResponsePartition().setPartitionIndex(index);
            topicResponse.partitions().add(result);
            if (!allowed) {
                result.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
            } else if (topic.flatMap(info -> info.partition(index)).isEmpty()) {
                result.setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code())
                        .setErrorMessage(Errors.UNKNOWN_TOPIC_OR_PARTITION.message());
            } else {
                pending.add();
                SharePartitionKey key = new SharePartitionKey(call.request().groupId(), topicId, index);
                node.share().persister().initialise(key, stateEpoch, partition.startOffset(), error -> {
                    result.setErrorCode(error.code());
                    if (error == Errors.NONE) {
                        initialised.add(new AssignedPartition(topicId, index));
                    }
                    pending.complete();
                });
            }
        }
    }

    private boolean mayAlter(Call<?> call, AlterShareGroupOffsetsRequestTopic topic) {
        return GroupChecks.allowsTopic(node, call, AclOperation.READ, topic.topicName());
    }

    private void markInitialised(String group, List<AssignedPartition> initialised) {
        try {
            node.groups().shardOf(group).share().addInitialised(group, initialised);
        } catch (ApiException _) {
            // The group has moved to another coordinator. When a member joins, that coordinator initialises partitions
            // that are new to the group once more. This discards their start offsets.
            initialised.clear();
        }
    }
}
