package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.group.AssignedPartition;
import io.github.kafkatxn.cluster.internal.group.ShareGroupProtocol;
import io.github.kafkatxn.cluster.internal.share.SharePartitionKey;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * ShareGroupHeartbeat (key 76, KIP-932).
 *
 * <p><b>Versions</b>: 1.
 *
 * <p><b>Behaviour</b>: needs READ on the group and DESCRIBE on every subscribed topic. Members join, renew their
 * session and leave with it. After the response, the coordinator initialises the share state of newly subscribed
 * partitions; it assigns them with a later heartbeat.
 *
 * <p><b>Left out</b>: racks.
 */
final class ShareGroupHeartbeatHandler implements ApiHandler<ShareGroupHeartbeatRequestData> {
    /** No start offset: it follows from {@code share.auto.offset.reset} of the group. */
    private static final long NO_OFFSET = -1;

    private final Set<String> initialising = new HashSet<>();
    private final NodeContext node;

    ShareGroupHeartbeatHandler(NodeContext node) {
        this.node = node;
    }

    @Override
    public short key() {
        return ApiMessageType.SHARE_GROUP_HEARTBEAT.apiKey();
    }

    @Override
    public VersionRange versions() {
        return VersionRange.allOf(ApiMessageType.SHARE_GROUP_HEARTBEAT);
    }

    @Override
    public void handle(Call<ShareGroupHeartbeatRequestData> call) {
        ShareGroupHeartbeatRequestData request = call.request();
        if (!ShareRequests.areShareGroupsEnabled(node)) {
            call.answer(failed(Errors.UNSUPPORTED_VERSION, null));
            return;
        }
        if (!GroupChecks.allowsGroup(node, call, AclOperation.READ, request.groupId())) {
            call.answer(failed(Errors.GROUP_AUTHORIZATION_FAILED, null));
            return;
        }
        List<String> topics = request.subscribedTopicNames();
        if (topics != null
                && !topics.stream()
                        .allMatch(topic -> GroupChecks.allowsTopic(node, call, AclOperation.DESCRIBE, topic))) {
            call.answer(failed(Errors.TOPIC_AUTHORIZATION_FAILED, null));
            return;
        }
        try {
            call.answer(node.groups().shardOf(request.groupId()).share().heartbeat(GroupChecks.caller(call), request));
            initialise(request.groupId());
        } catch (ApiException e) {
            call.answer(failed(Errors.forException(e), e.getMessage()));
        }
    }

    private void initialise(String group) {
        ShareGroupProtocol.Uninitialised missing =
                node.groups().shardOf(group).share().uninitialised(group);
        if (missing.partitions().isEmpty() || !initialising.add(group)) {
            return;
        }
        List<AssignedPartition> initialised = new ArrayList<>();
        PendingOperations pending = new PendingOperations(() -> {
            initialising.remove(group);
            onInitialised(group, initialised);
        });
        for (AssignedPartition partition : missing.partitions()) {
            pending.add();
            SharePartitionKey key = new SharePartitionKey(group, partition.topicId(), partition.partition());
            node.share().persister().initialise(key, missing.stateEpoch(), NO_OFFSET, error -> {
                if (error == Errors.NONE) {
                    initialised.add(partition);
                }
                pending.complete();
            });
        }
        pending.complete();
    }

    private void onInitialised(String group, List<AssignedPartition> initialised) {
        try {
            node.groups().shardOf(group).share().addInitialised(group, initialised);
        } catch (ApiException _) {
            // The group has a new coordinator, which initialises the same partitions again. That has no effect.
            initialising.remove(group);
        }
    }

    private static ShareGroupHeartbeatResponseData failed(Errors error, @Nullable String message) {
        return new ShareGroupHeartbeatResponseData().setErrorCode(error.code()).setErrorMessage(message);
    }
}
