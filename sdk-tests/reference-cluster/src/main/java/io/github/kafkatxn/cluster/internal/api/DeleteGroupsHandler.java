package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.group.AssignedPartition;
import io.github.kafkatxn.cluster.internal.group.GroupShard;
import io.github.kafkatxn.cluster.internal.share.SharePartitionKey;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.LinkedHashSet;
import java.util.Set;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResult;
import org.apache.kafka.common.protocol.Errors;

/**
 * DeleteGroups (key 42).
 *
 * <p><b>Versions</b>: 0-3.
 *
 * <p><b>Behaviour</b>: returns a result for each group. Deletes the group with its committed and pending offsets and
 * the share state of its partitions. Needs DELETE on the group. GROUP_ID_NOT_FOUND if the group does not exist,
 * NON_EMPTY_GROUP if it has members.
 *
 * <p><b>Left out</b>: the error message of version 3, which a broker sets for streams groups.
 */
final class DeleteGroupsHandler implements ApiHandler<DeleteGroupsRequestData> {
    private final NodeContext node;

    DeleteGroupsHandler(NodeContext node) {
        this.node = node;
    }

    @Override
    public short key() {
        return ApiMessageType.DELETE_GROUPS.apiKey();
    }

    @Override
    public VersionRange versions() {
        return VersionRange.allOf(ApiMessageType.DELETE_GROUPS);
    }

    @Override
    public void handle(Call<DeleteGroupsRequestData> call) {
        DeleteGroupsResponseData response = new DeleteGroupsResponseData();
        PendingOperations pending = new PendingOperations(() -> call.answer(response));
        for (String id : new LinkedHashSet<>(call.request().groupsNames())) {
            response.results()
                    .add(new DeletableGroupResult()
                            .setGroupId(id)
                            .setErrorCode(delete(call, id, pending).code()));
        }
        pending.complete();
    }

    private Errors delete(Call<?> call, String id, PendingOperations pending) {
        if (!GroupChecks.allowsGroup(node, call, AclOperation.DELETE, id)) {
            return Errors.GROUP_AUTHORIZATION_FAILED;
        }
        try {
            GroupShard shard = node.groups().shardOf(id);
            Set<AssignedPartition> shared = shard.share().partitions(id);
            shard.admin().delete(id);
            for (AssignedPartition partition : shared) {
                pending.add();
                SharePartitionKey key = new SharePartitionKey(id, partition.topicId(), partition.partition());
                node.share().persister().delete(key, _ -> pending.complete());
            }
            return Errors.NONE;
        } catch (ApiException e) {
            return Errors.forException(e);
        }
    }
}
