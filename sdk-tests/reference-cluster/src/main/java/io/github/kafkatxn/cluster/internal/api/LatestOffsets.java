package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.metadata.PartitionInfo;
import io.github.kafkatxn.cluster.internal.node.Peers;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Finds the end offsets of partitions, even if another node leads them. */
final class LatestOffsets {
    static final long UNKNOWN = -1;

    private final NodeContext node;

    LatestOffsets(NodeContext node) {
        this.node = node;
    }

    /** Passes the end offset of a partition to the callback, or {@link #UNKNOWN} if the leader does not return it. */
    void fetch(TopicPartition partition, LongConsumer callback) {
        Optional<Integer> leader = node.image().get().partition(partition).map(PartitionInfo::leader);
        if (leader.isEmpty()) {
            callback.accept(UNKNOWN);
            return;
        }
        ListOffsetsRequestData request = new ListOffsetsRequestData()
                .setReplicaId(ListOffsetsRequest.CONSUMER_REPLICA_ID)
                .setTopics(List.of(new ListOffsetsTopic()
                        .setName(partition.topic())
                        .setPartitions(List.of(new ListOffsetsPartition()
                                .setPartitionIndex(partition.partition())
                                .setTimestamp(ListOffsetsRequest.LATEST_TIMESTAMP)))));
        VersionRange versions = VersionRange.allOf(ApiMessageType.LIST_OFFSETS);
        node.peers().send(leader.get(), request, versions, new Peers.Reply() {
            @Override
            public void answered(short version, ApiMessage response) {
                ListOffsetsPartitionResponse partitionResponse = ((ListOffsetsResponseData) response)
                        .topics()
                        .getFirst()
                        .partitions()
                        .getFirst();
                callback.accept(partitionResponse.errorCode() == 0 ? partitionResponse.offset() : UNKNOWN);
            }

            @Override
            public void failed(Peers.Failure failure) {
                callback.accept(UNKNOWN);
            }
        });
    }
}
