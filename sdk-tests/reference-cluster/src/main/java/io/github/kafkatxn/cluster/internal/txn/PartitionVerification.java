package io.github.kafkatxn.cluster.internal.txn;

import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.InternalTopics;
import io.github.kafkatxn.cluster.internal.metadata.NodeInfo;
import io.github.kafkatxn.cluster.internal.node.Peers;
import io.github.kafkatxn.cluster.internal.wire.VersionRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Asks transaction coordinators on behalf of partition leaders (KIP-890). Before a transactional producer's first batch
 * in a partition is appended, the coordinator confirms that the partition belongs to the transaction, or adds it. Each
 * coordinator node gets one request at a time; verifications that arrive meanwhile share the next request. Confined to
 * the node's thread.
 */
public final class PartitionVerification {
    private static final VersionRange BATCHED_VERSIONS = VersionRange.of(4, 5);

    private final Map<Integer, CoordinatorQueue> queues = new HashMap<>();
    private final Supplier<ClusterImage> image;
    private final Peers peers;
    private final boolean enabled;

    /** The request to the coordinator. */
    public enum Mode {
        /**
         * Verify only. If the partition is not in the transaction, the client gets INVALID_TXN_STATE. For clients that
         * do not know TRANSACTION_ABORTABLE.
         */
        VERIFY_OR_INVALID_TXN_STATE,
        /** Verify only. If the partition is not in the transaction, the client gets TRANSACTION_ABORTABLE. */
        VERIFY_OR_ABORTABLE,
        /** Add the partition to the transaction, as transaction version 2 does. */
        ADD
    }

    /** A verification that waits for the answer of the coordinator. */
    private record Pending(
            Mode mode,
            String transactionalId,
            long producerId,
            short producerEpoch,
            List<TopicPartition> partitions,
            Consumer<Map<TopicPartition, Errors>> done) {

        void completeAll(Errors error) {
            Map<TopicPartition, Errors> answers = new HashMap<>();
            partitions.forEach(partition -> answers.put(partition, error));
            done.accept(answers);
        }
    }

    /** The verifications for one coordinator node, by transactional id. */
    private static final class CoordinatorQueue {
        private Map<String, Pending> waiting = new LinkedHashMap<>();
        private boolean inFlight;
    }

    /**
     * Creates the verification of a node.
     *
     * @param image the node's view of the cluster
     * @param peers sends requests to the coordinators
     * @param enabled {@code transaction.partition.verification.enable}; {@link Mode#ADD} works without it
     */
    public PartitionVerification(Supplier<ClusterImage> image, Peers peers, boolean enabled) {
        this.image = image;
        this.peers = peers;
        this.enabled = enabled;
    }

    /**
     * Asks the coordinator of a transactional id about partitions.
     *
     * @param mode verify or add
     * @param transactionalId the id
     * @param producerId the producer id in the client's request
     * @param producerEpoch the producer epoch in the client's request
     * @param partitions the partitions
     * @param done gets NONE for each partition to which the leader may append, else the error for the client
     */
    public void verify(
            Mode mode,
            String transactionalId,
            long producerId,
            short producerEpoch,
            List<TopicPartition> partitions,
            Consumer<Map<TopicPartition, Errors>> done) {
        Pending pending = new Pending(mode, transactionalId, producerId, producerEpoch, partitions, done);
        if (!enabled && mode != Mode.ADD) {
            pending.completeAll(Errors.NONE);
            return;
        }
        Optional<NodeInfo> coordinator = image.get().coordinator(InternalTopics.TRANSACTIONS, transactionalId);
        if (coordinator.isEmpty()) {
            pending.completeAll(Errors.COORDINATOR_NOT_AVAILABLE);
            return;
        }
        int node = coordinator.get().id();
        CoordinatorQueue queue = queues.computeIfAbsent(node, _ -> new CoordinatorQueue());
        enqueue(queue, pending);
        send(node, queue);
    }

    private static void enqueue(CoordinatorQueue queue, Pending pending) {
        Pending older = queue.waiting.get(pending.transactionalId());
        if (older != null && older.producerEpoch() > pending.producerEpoch()) {
            pending.completeAll(Errors.INVALID_PRODUCER_EPOCH);
            return;
        }
        queue.waiting.put(pending.transactionalId(), pending);
        if (older != null) {
            older.completeAll(
                    older.producerEpoch() < pending.producerEpoch()
                            ? Errors.INVALID_PRODUCER_EPOCH
                            : Errors.NETWORK_EXCEPTION);
        }
    }

    private void send(int node, CoordinatorQueue queue) {
        if (queue.inFlight || queue.waiting.isEmpty()) {
            return;
        }
        queue.inFlight = true;
        Map<String, Pending> sent = queue.waiting;
        queue.waiting = new LinkedHashMap<>();
        AddPartitionsToTxnRequestData request = new AddPartitionsToTxnRequestData();
        sent.values()
                .forEach(pending -> request.transactions()
                        .add(new AddPartitionsToTxnTransaction()
                                .setTransactionalId(pending.transactionalId())
                                .setProducerId(pending.producerId())
                                .setProducerEpoch(pending.producerEpoch())
                                .setVerifyOnly(pending.mode() != Mode.ADD)
                                .setTopics(PartitionsByTopic.toAddPartitionsRequest(pending.partitions()))));
        peers.send(node, request, BATCHED_VERSIONS, new Peers.Reply() {
            @Override
            public void answered(short version, ApiMessage response) {
                sendNext(node, queue);
                complete(sent, (AddPartitionsToTxnResponseData) response);
            }

            @Override
            public void failed(Peers.Failure failure) {
                sendNext(node, queue);
                // An old coordinator does not support these versions. As in Kafka, the leader then skips the
                // verification.
                Errors error = failure == Peers.Failure.UNSUPPORTED ? Errors.NONE : Errors.NETWORK_EXCEPTION;
                List.copyOf(sent.values()).forEach(pending -> pending.completeAll(error));
            }
        });
    }

    private void sendNext(int node, CoordinatorQueue queue) {
        queue.inFlight = false;
        send(node, queue);
    }

    private static void complete(Map<String, Pending> sent, AddPartitionsToTxnResponseData response) {
        Errors top = Errors.forCode(response.errorCode());
        for (Pending pending : new ArrayList<>(sent.values())) {
            if (top != Errors.NONE) {
                pending.completeAll(top == Errors.CLUSTER_AUTHORIZATION_FAILED ? Errors.INVALID_TXN_STATE : top);
                continue;
            }
            AddPartitionsToTxnResult result = response.resultsByTransaction().find(pending.transactionalId());
            Map<TopicPartition, Errors> answers = new HashMap<>();
            pending.partitions().forEach(partition -> answers.put(partition, Errors.UNKNOWN_SERVER_ERROR));
            if (result != null) {
                result.topicResults()
                        .forEach(topic -> topic.resultsByPartition()
                                .forEach(partition -> answers.put(
                                        new TopicPartition(topic.name(), partition.partitionIndex()),
                                        toClient(pending.mode(), Errors.forCode(partition.partitionErrorCode())))));
            }
            pending.done().accept(answers);
        }
    }

    private static Errors toClient(Mode mode, Errors error) {
        return switch (error) {
            case PRODUCER_FENCED -> Errors.INVALID_PRODUCER_EPOCH;
            case TRANSACTION_ABORTABLE -> mode == Mode.VERIFY_OR_INVALID_TXN_STATE ? Errors.INVALID_TXN_STATE : error;
            default -> error;
        };
    }
}
