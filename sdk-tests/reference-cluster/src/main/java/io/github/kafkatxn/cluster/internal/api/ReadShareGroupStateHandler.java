package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.share.SharePartitionKey;
import io.github.kafkatxn.cluster.internal.share.ShareStateShard;
import io.github.kafkatxn.cluster.internal.share.ShareStateShard.Stored;
import io.github.kafkatxn.cluster.internal.share.ShareTaggedFields;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData.PartitionData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData.ReadStateData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData.PartitionResult;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData.ReadStateResult;
import org.apache.kafka.common.protocol.Errors;

/**
 * ReadShareGroupState (key 84), sent by the leaders of share partitions to the share coordinator.
 *
 * <p><b>Versions</b>: 0.
 *
 * <p><b>Behaviour</b>: returns the stored state of a share partition. One that is not initialised gets INVALID_REQUEST,
 * and a leader epoch below the highest one seen FENCED_LEADER_EPOCH. Needs CLUSTER_ACTION on the cluster.
 *
 * <p><b>Left out</b>: nothing.
 */
final class ReadShareGroupStateHandler implements ApiHandler<ReadShareGroupStateRequestData> {
    private final NodeContext node;

    ReadShareGroupStateHandler(NodeContext node) {
        this.node = node;
    }

    @Override
    public short key() {
        return ApiMessageType.READ_SHARE_GROUP_STATE.apiKey();
    }

    @Override
    public VersionRange versions() {
        return VersionRange.allOf(ApiMessageType.READ_SHARE_GROUP_STATE);
    }

    @Override
    public void handle(Call<ReadShareGroupStateRequestData> call) {
        ShareStateRequests states =
                new ShareStateRequests(node, call, call.request().groupId());
        ReadShareGroupStateResponseData response = new ReadShareGroupStateResponseData();
        for (ReadStateData topic : call.request().topics()) {
            response.results()
                    .add(new ReadStateResult()
                            .setTopicId(topic.topicId())
                            .setPartitions(states.answers(
                                    topic.topicId(),
                                    topic.partitions(),
                                    PartitionData::partition,
                                    ReadShareGroupStateHandler::read,
                                    ReadShareGroupStateHandler::refused)));
        }
        call.answer(response);
    }

    private static PartitionResult read(PartitionData requested, SharePartitionKey key, ShareStateShard shard) {
        if (!shard.isInitialised(key)) {
            return refused(key.partition(), Errors.INVALID_REQUEST);
        }
        Stored stored = shard.read(key, requested.leaderEpoch());
        return requested.leaderEpoch() < stored.leaderEpoch()
                ? refused(key.partition(), Errors.FENCED_LEADER_EPOCH)
                : ShareTaggedFields.readResult(stored, key.partition());
    }

    private static PartitionResult refused(int partition, Errors error) {
        return new PartitionResult().setPartition(partition).setErrorCode(error.code());
    }
}
