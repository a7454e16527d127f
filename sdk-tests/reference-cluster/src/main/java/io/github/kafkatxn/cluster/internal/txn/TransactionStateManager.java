package io.github.kafkatxn.cluster.internal.txn;

import io.github.kafkatxn.cluster.internal.log.LedPartition;
import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.InternalTopics;
import io.github.kafkatxn.cluster.internal.metadata.PartitionInfo;
import io.github.kafkatxn.cluster.internal.node.EventLoop;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;

/**
 * Keeps the state of the transactional ids in the partitions of {@code __transaction_state} that the node leads. Writes
 * every change to the log before it changes the memory. Confined to the node's thread.
 */
final class TransactionStateManager {
    private final Map<Integer, Shard> shards = new HashMap<>();
    private final int nodeId;
    private final EventLoop loop;
    private final Supplier<ClusterImage> image;

    /** A partition of {@code __transaction_state} with its transactional ids. */
    private record Shard(LedPartition partition, Map<String, TransactionMetadata> states) {}

    TransactionStateManager(int nodeId, EventLoop loop, Supplier<ClusterImage> image) {
        this.nodeId = nodeId;
        this.loop = loop;
        this.image = image;
    }

    /** {@return the transactional ids in the log of a partition that the node has started to lead} */
    List<TransactionMetadata> load(LedPartition partition) {
        Map<String, TransactionMetadata> states = TransactionLog.read(partition.log());
        shards.put(partition.id().partition(), new Shard(partition, states));
        return List.copyOf(states.values());
    }

    /** Forgets the transactional ids of a partition that the node no longer leads. */
    void unload(int partition) {
        shards.remove(partition);
    }

    /** Forgets all transactional ids. */
    void clear() {
        shards.clear();
    }

    /** {@return NONE if this node coordinates the id, else the error to answer} */
    Errors check(String transactionalId) {
        Optional<TopicPartition> partition = partitionOf(transactionalId);
        if (partition.isPresent() && shards.containsKey(partition.get().partition())) {
            return Errors.NONE;
        }
        boolean loading = partition
                .flatMap(image.get()::partition)
                .map(PartitionInfo::leader)
                .filter(leader -> leader == nodeId)
                .isPresent();
        return loading ? Errors.COORDINATOR_LOAD_IN_PROGRESS : Errors.NOT_COORDINATOR;
    }

    /** {@return whether the node leads a partition that it has not read yet} */
    boolean isLoading() {
        return image.get().topic(InternalTopics.TRANSACTIONS).stream()
                .flatMap(topic -> topic.partitions().stream())
                .anyMatch(partition -> partition.leader() == nodeId && !shards.containsKey(partition.index()));
    }

    /** {@return the state of an id that this node coordinates; empty if no producer has used it} */
    Optional<TransactionMetadata> find(String transactionalId) {
        return shard(transactionalId).map(shard -> shard.states().get(transactionalId));
    }

    /** {@return the state of all ids that this node coordinates} */
    List<TransactionMetadata> all() {
        List<TransactionMetadata> all = new ArrayList<>();
        shards.values().forEach(shard -> all.addAll(shard.states().values()));
        return all;
    }

    /** {@return the partition that stores an id; empty if this node does not coordinate it} */
    Optional<LedPartition> partitionStoring(String transactionalId) {
        return shard(transactionalId).map(Shard::partition);
    }

    /**
     * Writes a state to the log, then to memory.
     *
     * @return NONE, or the error of the append
     */
    Errors write(TransactionMetadata next) {
        Optional<Shard> shard = shard(next.transactionalId());
        if (shard.isEmpty()) {
            return Errors.NOT_COORDINATOR;
        }
        Map<String, TransactionMetadata> states = shard.get().states();
        TransactionMetadata before = states.get(next.transactionalId());
        if (before != null && !next.state().mayFollow(before.state())) {
            throw new IllegalStateException("Illegal transaction state change: " + before + " to " + next);
        }
        Errors error = shard.get()
                .partition()
                .append(TransactionLog.record(next, loop.millis()))
                .error();
        if (error == Errors.NONE) {
            states.put(next.transactionalId(), next);
        }
        return error;
    }

    /**
     * Records that a partition has its marker. As in Kafka, only in memory: after a failover the new coordinator sends
     * all markers again.
     */
    void markerWritten(String transactionalId, TopicPartition partition) {
        shard(transactionalId)
                .ifPresent(shard -> shard.states()
                        .computeIfPresent(
                                transactionalId,
                                (_, stored) ->
                                        stored.state().isPrepared() ? stored.withoutPartition(partition) : stored));
    }

    /** Removes an expired transactional id. */
    void expire(String transactionalId) {
        shard(transactionalId).ifPresent(shard -> {
            shard.partition().append(TransactionLog.tombstone(transactionalId, loop.millis()));
            shard.states().remove(transactionalId);
        });
    }

    private Optional<Shard> shard(String transactionalId) {
        return partitionOf(transactionalId).map(partition -> shards.get(partition.partition()));
    }

    private Optional<TopicPartition> partitionOf(String transactionalId) {
        Function<Integer, TopicPartition> toPartition = partitions -> new TopicPartition(
                InternalTopics.TRANSACTIONS, InternalTopics.partitionFor(transactionalId, partitions));
        return image.get()
                .topic(InternalTopics.TRANSACTIONS)
                .map(topic -> topic.partitions().size())
                .map(toPartition);
    }
}
