package io.github.kafkatxn.cluster.internal.txn;

import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.PartitionInfo;
import io.github.kafkatxn.cluster.internal.node.EventLoop;
import io.github.kafkatxn.cluster.internal.node.Peers;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the markers of decided transactions to the partition leaders until every partition has its marker. Markers for
 * the same node share a request. WriteTxnMarkers v2 is used if both nodes support it (KIP-1228). Confined to the node's
 * thread.
 */
final class MarkerSender {
    private static final Logger LOG = LoggerFactory.getLogger(MarkerSender.class);
    private static final VersionRange VERSIONS = VersionRange.of(1, 2);
    private static final long BACKOFF_MS = 20;

    private final Map<Integer, List<NodeMarker>> queues = new HashMap<>();
    private final EventLoop loop;
    private final Supplier<ClusterImage> image;
    private final Peers peers;
    private boolean closed;

    MarkerSender(EventLoop loop, Supplier<ClusterImage> image, Peers peers) {
        this.loop = loop;
        this.image = image;
        this.peers = peers;
    }

    /** A transaction whose markers are being written. */
    private static final class PreparedTransaction {
        private final Set<TopicPartition> remaining;
        private final TransactionMetadata prepared;
        private final int coordinatorEpoch;
        private final BooleanSupplier isCurrent;
        private final Consumer<TopicPartition> onWritten;
        private final Runnable onAllWritten;
        private boolean finished;

        PreparedTransaction(
                TransactionMetadata prepared,
                int coordinatorEpoch,
                BooleanSupplier isCurrent,
                Consumer<TopicPartition> onWritten,
                Runnable onAllWritten) {
            this.remaining = new HashSet<>(prepared.partitions());
            this.prepared = prepared;
            this.coordinatorEpoch = coordinatorEpoch;
            this.isCurrent = isCurrent;
            this.onWritten = onWritten;
            this.onAllWritten = onAllWritten;
        }

        void written(TopicPartition partition) {
            if (remaining.remove(partition)) {
                onWritten.accept(partition);
            }
        }

        void finishIfWritten() {
            if (remaining.isEmpty() && !finished) {
                finished = true;
                onAllWritten.run();
            }
        }
    }

    /** The marker of one transaction for the partitions that one node leads. */
    private record NodeMarker(PreparedTransaction transaction, List<TopicPartition> partitions) {
        WritableTxnMarker marker() {
            TransactionMetadata prepared = transaction.prepared;
            List<WritableTxnMarkerTopic> topics = new ArrayList<>();
            PartitionsByTopic.group(partitions)
                    .forEach((name, indexes) -> topics.add(
                            new WritableTxnMarkerTopic().setName(name).setPartitionIndexes(indexes)));
            return new WritableTxnMarker()
                    .setProducerId(prepared.producerId())
                    .setProducerEpoch(prepared.epoch())
                    .setTransactionResult(prepared.state() == TransactionState.PREPARE_COMMIT)
                    .setCoordinatorEpoch(transaction.coordinatorEpoch)
                    .setTransactionVersion(prepared.clientVersion())
                    .setTopics(topics);
        }
    }

    /**
     * Sends the markers of a transaction.
     *
     * @param prepared the transaction in state PREPARE_COMMIT or PREPARE_ABORT
     * @param coordinatorEpoch the leader epoch of the coordinator's partition of {@code __transaction_state}
     * @param isCurrent checked before each attempt; false stops the sending
     * @param onWritten called for each partition that has its marker or was deleted
     * @param onAllWritten called once, after the last partition
     */
    void send(
            TransactionMetadata prepared,
            int coordinatorEpoch,
            BooleanSupplier isCurrent,
            Consumer<TopicPartition> onWritten,
            Runnable onAllWritten) {
        PreparedTransaction transaction =
                new PreparedTransaction(prepared, coordinatorEpoch, isCurrent, onWritten, onAllWritten);
        dispatch(transaction, List.copyOf(transaction.remaining));
    }

    void close() {
        closed = true;
        queues.clear();
    }

    private void dispatch(PreparedTransaction transaction, List<TopicPartition> partitions) {
        if (closed || transaction.finished || !transaction.isCurrent.getAsBoolean()) {
            return;
        }
        Map<Integer, List<TopicPartition>> byNode = new HashMap<>();
        List<TopicPartition> toRetry = new ArrayList<>();
        ClusterImage now = image.get();
        for (TopicPartition partition : partitions) {
            Optional<PartitionInfo> info = now.partition(partition);
            if (info.isEmpty()) {
                transaction.written(partition); // deleted
            } else if (now.isAlive(info.get().leader())) {
                byNode.computeIfAbsent(info.get().leader(), _ -> new ArrayList<>())
                        .add(partition);
            } else {
                toRetry.add(partition);
            }
        }
        byNode.forEach((node, led) -> enqueue(node, new NodeMarker(transaction, led)));
        retryLater(transaction, toRetry);
        transaction.finishIfWritten();
    }

    private void enqueue(int node, NodeMarker nodeMarker) {
        List<NodeMarker> queue = queues.computeIfAbsent(node, _ -> new ArrayList<>());
        queue.add(nodeMarker);
        if (queue.size() == 1) {
            // Markers that are queued before the loop runs this task share the request.
            loop.execute(() -> flush(node));
        }
    }

    private void flush(int node) {
        List<NodeMarker> nodeMarkers = queues.remove(node);
        if (closed || nodeMarkers == null) {
            return;
        }
        WriteTxnMarkersRequestData request = new WriteTxnMarkersRequestData();
        nodeMarkers.forEach(nodeMarker -> request.markers().add(nodeMarker.marker()));
        peers.send(node, request, VERSIONS, new Peers.Reply() {
            @Override
            public void answered(short version, ApiMessage response) {
                handle(nodeMarkers, (WriteTxnMarkersResponseData) response);
            }

            @Override
            public void failed(Peers.Failure failure) {
                nodeMarkers.forEach(nodeMarker -> retryLater(nodeMarker.transaction(), nodeMarker.partitions()));
            }
        });
    }

    private void handle(List<NodeMarker> nodeMarkers, WriteTxnMarkersResponseData response) {
        for (NodeMarker nodeMarker : nodeMarkers) {
            List<TopicPartition> toRetry = new ArrayList<>(nodeMarker.partitions());
            response.markers().stream()
                    .filter(result -> result.producerId()
                            == nodeMarker.transaction().prepared.producerId())
                    .forEach(result -> handle(nodeMarker, result, toRetry));
            retryLater(nodeMarker.transaction(), toRetry);
            nodeMarker.transaction().finishIfWritten();
        }
    }

    private void handle(NodeMarker nodeMarker, WritableTxnMarkerResult result, List<TopicPartition> toRetry) {
        PreparedTransaction transaction = nodeMarker.transaction();
        result.topics()
                .forEach(topic -> topic.partitions().forEach(answer -> {
                    TopicPartition partition = new TopicPartition(topic.name(), answer.partitionIndex());
                    Errors error = Errors.forCode(answer.errorCode());
                    switch (error) {
                        case NONE, UNSUPPORTED_FOR_MESSAGE_FORMAT, UNSUPPORTED_VERSION -> {
                            transaction.written(partition);
                            toRetry.remove(partition);
                        }
                        case INVALID_PRODUCER_EPOCH, TRANSACTION_COORDINATOR_FENCED -> {
                            LOG.info(
                                    "Stopped sending the markers of transactional id {}: the leader of {} answered {},"
                                            + " so a newer coordinator or producer has taken over",
                                    transaction.prepared.transactionalId(),
                                    partition,
                                    error);
                            transaction.finished = true;
                        }
                        case UNKNOWN_TOPIC_OR_PARTITION,
                                NOT_LEADER_OR_FOLLOWER,
                                NOT_ENOUGH_REPLICAS,
                                NOT_ENOUGH_REPLICAS_AFTER_APPEND,
                                REQUEST_TIMED_OUT,
                                KAFKA_STORAGE_ERROR ->
                            LOG.debug("Marker for {} not written yet, retrying: {}", partition, error);
                        default -> {
                            // As in Kafka, the transaction keeps its state until another node becomes its coordinator.
                            LOG.error(
                                    "Stopped sending the markers of transactional id {}: the leader of {} answered with"
                                            + " the unexpected error {}",
                                    transaction.prepared.transactionalId(),
                                    partition,
                                    error);
                            transaction.finished = true;
                        }
                    }
                }));
    }

    private void retryLater(PreparedTransaction transaction, List<TopicPartition> partitions) {
        if (!partitions.isEmpty() && !closed) {
            loop.afterRealTime(BACKOFF_MS, () -> dispatch(transaction, partitions));
        }
    }
}
