package io.github.kafkatxn.cluster.internal.share;

import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.InternalTopics;
import io.github.kafkatxn.cluster.internal.metadata.NodeInfo;
import io.github.kafkatxn.cluster.internal.node.EventLoop;
import io.github.kafkatxn.cluster.internal.node.Peers;
import io.github.kafkatxn.cluster.internal.share.ShareStateShard.Stored;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.DeleteShareGroupStateResponseData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryResponseData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes share-partition states on the share coordinators of all nodes, its own included. Retries if a
 * coordinator moves or cannot be reached. Only the node's thread may use this class.
 */
public final class ShareStatePersister {
    private static final long BACKOFF_MS = 20;
    private static final int MAX_ATTEMPTS = 250;

    private final EventLoop loop;
    private final Supplier<ClusterImage> image;
    private final Peers peers;
    private final Consumer<String> createTopic;

    /**
     * Creates a persister.
     *
     * @param loop the event loop of the node
     * @param image returns the current cluster metadata of the node
     * @param peers the connections to the share coordinators
     * @param createTopic creates a missing internal topic
     */
    public ShareStatePersister(
            EventLoop loop, Supplier<ClusterImage> image, Peers peers, Consumer<String> createTopic) {
        this.loop = loop;
        this.image = image;
        this.peers = peers;
        this.createTopic = createTopic;
    }

    /**
     * Initialises the state of a share partition.
     *
     * @param key the share partition
     * @param stateEpoch the new state epoch
     * @param startOffset the start offset, -1 if the group's configuration decides it
     * @param done receives NONE or the error
     */
    public void initialise(SharePartitionKey key, int stateEpoch, long startOffset, Consumer<Errors> done) {
        InitializeShareGroupStateRequestData request = new InitializeShareGroupStateRequestData()
                .setGroupId(key.group())
                .setTopics(List.of(new InitializeShareGroupStateRequestData.InitializeStateData()
                        .setTopicId(key.topicId())
                        .setPartitions(List.of(new InitializeShareGroupStateRequestData.PartitionData()
                                .setPartition(key.partition())
                                .setStateEpoch(stateEpoch)
                                .setStartOffset(startOffset)))));
        send(new Query<>(
                key,
                request,
                InitializeShareGroupStateResponseData.class,
                response -> response.results().getFirst().partitions().getFirst(),
                InitializeShareGroupStateResponseData.PartitionResult::errorCode,
                (error, _) -> done.accept(error)));
    }

    /**
     * Reads the state of a share partition.
     *
     * @param key the share partition
     * @param leaderEpoch the epoch of its leader, which sends the request
     * @param done receives NONE and the stored state, or the error and null
     */
    public void read(SharePartitionKey key, int leaderEpoch, BiConsumer<Errors, @Nullable Stored> done) {
        ReadShareGroupStateRequestData request = new ReadShareGroupStateRequestData()
                .setGroupId(key.group())
                .setTopics(List.of(new ReadShareGroupStateRequestData.ReadStateData()
                        .setTopicId(key.topicId())
                        .setPartitions(List.of(new ReadShareGroupStateRequestData.PartitionData()
                                .setPartition(key.partition())
                                .setLeaderEpoch(leaderEpoch)))));
        send(new Query<>(
                key,
                request,
                ReadShareGroupStateResponseData.class,
                response -> response.results().getFirst().partitions().getFirst(),
                ReadShareGroupStateResponseData.PartitionResult::errorCode,
                (error, result) -> done.accept(
                        error, result == null ? null : ShareTaggedFields.fromReadResult(result, leaderEpoch))));
    }

    /**
     * Writes a change.
     *
     * @param key the share partition
     * @param change the change
     * @param producer the producer of the transaction, null for none
     * @param done receives NONE or the error
     */
    void write(SharePartitionKey key, StateChange change, @Nullable TxnProducer producer, Consumer<Errors> done) {
        WriteShareGroupStateRequestData request = new WriteShareGroupStateRequestData()
                .setGroupId(key.group())
                .setTopics(List.of(new WriteShareGroupStateRequestData.WriteStateData()
                        .setTopicId(key.topicId())
                        .setPartitions(List.of(new WriteShareGroupStateRequestData.PartitionData()
                                .setPartition(key.partition())
                                .setStateEpoch(change.stateEpoch())
                                .setLeaderEpoch(change.leaderEpoch())
                                .setStartOffset(change.startOffset())
                                .setDeliveryCompleteCount(change.completeCount())
                                .setStateBatches(change.batches().stream()
                                        .map(ShareTaggedFields::writeBatch)
                                        .toList())))));
        if (producer != null) {
            ShareTaggedFields.setProducer(request, producer);
        }
        send(new Query<>(
                key,
                request,
                WriteShareGroupStateResponseData.class,
                response -> response.results().getFirst().partitions().getFirst(),
                WriteShareGroupStateResponseData.PartitionResult::errorCode,
                (error, _) -> done.accept(error)));
    }

    /**
     * Reads the start offset of a share partition and the number of later records whose state is final.
     *
     * @param key the share partition
     * @param leaderEpoch the latest known leader epoch
     * @param done receives NONE and the result, or the error and null
     */
    public void readSummary(
            SharePartitionKey key,
            int leaderEpoch,
            BiConsumer<Errors, ReadShareGroupStateSummaryResponseData.@Nullable PartitionResult> done) {
        ReadShareGroupStateSummaryRequestData request = new ReadShareGroupStateSummaryRequestData()
                .setGroupId(key.group())
                .setTopics(List.of(new ReadShareGroupStateSummaryRequestData.ReadStateSummaryData()
                        .setTopicId(key.topicId())
                        .setPartitions(List.of(new ReadShareGroupStateSummaryRequestData.PartitionData()
                                .setPartition(key.partition())
                                .setLeaderEpoch(leaderEpoch)))));
        send(new Query<>(
                key,
                request,
                ReadShareGroupStateSummaryResponseData.class,
                response -> response.results().getFirst().partitions().getFirst(),
                ReadShareGroupStateSummaryResponseData.PartitionResult::errorCode,
                done));
    }

    /**
     * Deletes the state of a share partition.
     *
     * @param key the share partition
     * @param done receives NONE or the error
     */
    public void delete(SharePartitionKey key, Consumer<Errors> done) {
        DeleteShareGroupStateRequestData request = new DeleteShareGroupStateRequestData()
                .setGroupId(key.group())
                .setTopics(List.of(new DeleteShareGroupStateRequestData.DeleteStateData()
                        .setTopicId(key.topicId())
                        .setPartitions(List.of(
                                new DeleteShareGroupStateRequestData.PartitionData().setPartition(key.partition())))));
        send(new Query<>(
                key,
                request,
                DeleteShareGroupStateResponseData.class,
                response -> response.results().getFirst().partitions().getFirst(),
                DeleteShareGroupStateResponseData.PartitionResult::errorCode,
                (error, _) -> done.accept(error)));
    }

    /** A request for one share partition, whose response has exactly one result. */
    private record Query<R extends ApiMessage, P>(
            SharePartitionKey key,
            ApiMessage request,
            Class<R> type,
            Function<R, P> result,
            Function<P, Short> error,
            BiConsumer<Errors, @Nullable P> done) {

        P resultOf(ApiMessage response) {
            return result.apply(type.cast(response));
        }
    }

    private void send(Query<?, ?> query) {
        send(query, MAX_ATTEMPTS);
    }

    private <P> void send(Query<?, P> query, int attemptsLeft) {
        if (attemptsLeft == 0) {
            query.done().accept(Errors.COORDINATOR_NOT_AVAILABLE, null);
            return;
        }
        ClusterImage now = image.get();
        if (now.topic(InternalTopics.SHARE_STATE).isEmpty()) {
            createTopic.accept(InternalTopics.SHARE_STATE);
        }
        Optional<NodeInfo> coordinator =
                now.coordinator(InternalTopics.SHARE_STATE, query.key().coordinatorKey());
        if (coordinator.isEmpty()) {
            retry(query, attemptsLeft);
            return;
        }
        ApiMessage request = query.request();
        VersionRange versions = new VersionRange(request.lowestSupportedVersion(), request.highestSupportedVersion());
        peers.send(coordinator.get().id(), request, versions, new Peers.Reply() {
            @Override
            public void answered(short version, ApiMessage response) {
                P result = query.resultOf(response);
                Errors error = Errors.forCode(query.error().apply(result));
                switch (error) {
                    case NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NETWORK_EXCEPTION ->
                        retry(query, attemptsLeft);
                    default -> query.done().accept(error, error == Errors.NONE ? result : null);
                }
            }

            @Override
            public void failed(Peers.Failure failure) {
                retry(query, attemptsLeft);
            }
        });
    }

    private void retry(Query<?, ?> query, int attemptsLeft) {
        loop.afterRealTime(BACKOFF_MS, () -> send(query, attemptsLeft - 1));
    }
}
