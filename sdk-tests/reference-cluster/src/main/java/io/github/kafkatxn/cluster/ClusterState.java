package io.github.kafkatxn.cluster;

import io.github.kafkatxn.cluster.internal.api.NodeContext;
import io.github.kafkatxn.cluster.internal.group.CommittedOffset;
import io.github.kafkatxn.cluster.internal.group.GroupShard;
import io.github.kafkatxn.cluster.internal.log.LedPartition;
import io.github.kafkatxn.cluster.internal.metadata.InternalTopics;
import io.github.kafkatxn.cluster.internal.metadata.PartitionInfo;
import io.github.kafkatxn.cluster.internal.metadata.TopicInfo;
import io.github.kafkatxn.cluster.internal.txn.TransactionLog;
import io.github.kafkatxn.cluster.internal.txn.TransactionMetadata;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Reads transactions, producers, transaction markers and offsets directly from the memory of the nodes. It sends no
 * requests, so faults do not affect it and the request log does not show it.
 *
 * <p>Each method reads a consistent state from the leader of the partition, or from the coordinator. It throws an
 * {@link IllegalStateException} if that node is stopped, or if the node does not respond within 10 seconds, for example
 * because it is paused. Thread-safe.
 *
 * <p>A commit or abort returns before its markers are written. {@link #offsets} waits for them, like
 * {@link ReferenceCluster#records}. The other methods do not, so that a test can watch each step of a transaction.
 */
public final class ClusterState {

    /** Runs a function on the thread of the partition leader. */
    interface Leaders {
        <T> T inspect(TopicPartition partition, Function<NodeContext, T> read);
    }

    private final ReferenceCluster cluster;
    private final Leaders leaders;
    private final PendingMarkers pendingMarkers;

    ClusterState(ReferenceCluster cluster, Leaders leaders, PendingMarkers pendingMarkers) {
        this.cluster = cluster;
        this.leaders = leaders;
        this.pendingMarkers = pendingMarkers;
    }

    /**
     * The state of a transactional id on its transaction coordinator.
     *
     * @param transactionalId the transactional id
     * @param producerId the current producer id
     * @param producerEpoch the current producer epoch
     * @param state the state of the transaction
     * @param partitions the partitions of the open transaction; after a commit or abort, the partitions without a
     *     marker
     */
    public record Transaction(
            String transactionalId,
            long producerId,
            short producerEpoch,
            TransactionState state,
            Set<TopicPartition> partitions) {}

    /**
     * The state of a producer on a partition leader.
     *
     * @param producerId the producer id
     * @param producerEpoch the latest epoch in this partition
     * @param lastSequence the last sequence number of the last batch, or -1 if there is no batch with this epoch
     * @param transactionStart the first offset of the open transaction; empty if there is none
     */
    public record Producer(long producerId, short producerEpoch, int lastSequence, OptionalLong transactionStart) {}

    /**
     * A transaction marker in the log of a partition.
     *
     * @param offset the offset
     * @param producerId the producer whose transaction it ends
     * @param producerEpoch the producer epoch of the marker
     * @param committed true for a commit, false for an abort
     */
    public record Marker(long offset, long producerId, short producerEpoch, boolean committed) {}

    /**
     * An offset that a group has committed for a partition.
     *
     * @param topicId the id that the topic had when the offset was committed
     * @param offset the offset
     * @param leaderEpoch the leader epoch, or -1 if the client sent none
     * @param metadata the metadata that the client sent, may be empty
     */
    public record Offset(Uuid topicId, long offset, int leaderEpoch, String metadata) {
        private static Offset of(CommittedOffset stored) {
            return new Offset(stored.topicId(), stored.offset(), stored.leaderEpoch(), stored.metadata());
        }
    }

    /**
     * A group of any protocol.
     *
     * @param id the group id
     * @param type {@code classic}, {@code consumer} or {@code share}
     * @param state the name of the state, such as {@code Stable}
     * @param members the number of members
     */
    public record Group(String id, String type, String state, int members) {}

    /**
     * A step of a transaction, as the coordinator has written it to {@code __transaction_state}.
     *
     * @param transactionalId the transactional id
     * @param timestamp when, in milliseconds since the epoch
     * @param state the state after the step, such as {@code PrepareCommit}
     * @param partitions the partitions of the transaction
     */
    public record TransactionStep(
            String transactionalId, long timestamp, String state, Set<TopicPartition> partitions) {}

    /** {@return the names of all topics, without internal ones} */
    public List<String> topics() {
        return cluster.image().topics().stream()
                .map(TopicInfo::name)
                .filter(name -> !InternalTopics.contains(name))
                .toList();
    }

    /**
     * Returns the partitions of a topic.
     *
     * @param topic the name of the topic
     * @return the partitions; none if the topic does not exist
     */
    public List<TopicPartition> partitions(String topic) {
        return cluster.image().topic(topic).stream()
                .flatMap(info -> info.partitions().stream())
                .map(partition -> new TopicPartition(topic, partition.index()))
                .toList();
    }

    /**
     * Reads the latest records of a partition, also those of open and aborted transactions.
     *
     * @param partition the partition
     * @param count how many offsets to look at
     * @return the records, sorted by offset
     */
    public List<TopicRecord> latestRecords(TopicPartition partition, int count) {
        return inLog(
                partition,
                led -> TopicRecords.read(
                                led.log(), partition.partition(), led.log().endOffset() - count)
                        .toList());
    }

    /**
     * Reads a range of a partition.
     *
     * @param partition the partition
     * @param from the first offset
     * @param to the offset after the last one
     * @param decoder turns a key, a value or the value of a header into text. It runs on the thread of a node
     * @return the records, sorted by offset, also those of open and aborted transactions
     */
    public List<TopicRecord> records(TopicPartition partition, long from, long to, Function<byte[], String> decoder) {
        return inLog(
                partition,
                led -> TopicRecords.read(led.log(), partition.partition(), from, decoder)
                        .takeWhile(record -> record.offset() < to)
                        .toList());
    }

    /**
     * Counts the records that a {@code read_committed} consumer can read. Markers and aborted records do not count.
     *
     * @param partition the partition
     * @param from the first offset
     * @return the number of records from this offset to the last stable offset
     */
    public long countRecords(TopicPartition partition, long from) {
        return inLog(partition, led -> {
            long first = Math.max(from, led.log().startOffset());
            long end = led.lastStableOffset();
            long count = 0;
            for (RecordBatch batch : led.log().batches(first)) {
                if (batch.baseOffset() >= end) {
                    break;
                }
                if (!batch.isControlBatch() && !led.log().isAborted(batch)) {
                    count += Math.max(0, batch.nextOffset() - Math.max(first, batch.baseOffset()));
                }
            }
            return count;
        });
    }

    /**
     * Reads the subscriptions of a group. A classic group seems to read all topics while its first member joins.
     *
     * @param group the group id
     * @return the topics to which its members have subscribed
     */
    public List<String> subscribedTopics(String group) {
        List<String> topics = topics();
        return isMissing(InternalTopics.OFFSETS)
                ? List.of()
                : inGroup(
                        group,
                        shard -> topics.stream()
                                .filter(topic -> shard.reads(group, topic))
                                .toList());
    }

    /** {@return all groups, sorted by id} */
    public List<Group> groups() {
        return internalPartitions(InternalTopics.OFFSETS)
                .flatMap(partition ->
                        leaders
                                .inspect(
                                        partition,
                                        node -> node.groups()
                                                .shard(partition.partition())
                                                .admin()
                                                .views())
                                .stream())
                .map(group -> new Group(
                        group.groupId(),
                        group.type(),
                        group.state(),
                        group.members().size()))
                .sorted(Comparator.comparing(Group::id))
                .toList();
    }

    /**
     * Reads the latest steps of all transactions.
     *
     * @param count how many steps for each partition of {@code __transaction_state}
     * @return the steps, the oldest first
     */
    public List<TransactionStep> transactionSteps(int count) {
        return internalPartitions(InternalTopics.TRANSACTIONS)
                .flatMap(partition -> inLog(partition, led -> TransactionLog.latest(led.log(), count)).stream())
                .map(step -> new TransactionStep(
                        step.transactionalId(), step.updatedMs(), step.state().title(), step.partitions()))
                .sorted(Comparator.comparingLong(TransactionStep::timestamp))
                .toList();
    }

    private Stream<TopicPartition> internalPartitions(String topic) {
        return cluster.image().topic(topic).stream()
                .flatMap(info -> info.partitions().stream())
                .filter(partition -> partition.leader() != PartitionInfo.NO_LEADER)
                .map(partition -> new TopicPartition(topic, partition.index()));
    }

    /**
     * Reads the state of a transactional id from its transaction coordinator.
     *
     * @param transactionalId the complete transactional id. Pools and processors append a suffix, which
     *     {@link #transactionSteps} shows
     * @return the state; empty if no producer has initialised this transactional id
     */
    public Optional<Transaction> transaction(String transactionalId) {
        if (isMissing(InternalTopics.TRANSACTIONS)) {
            return Optional.empty();
        }
        return leaders.inspect(
                cluster.transactionPartition(transactionalId),
                node -> node.transactions().find(transactionalId).map(ClusterState::transaction));
    }

    /**
     * Reads the producers that have written to a partition.
     *
     * @param partition the partition
     * @return the producers, sorted by producer id
     */
    public List<Producer> producers(TopicPartition partition) {
        return inLog(
                partition,
                led -> led.log().activeProducers().stream()
                        .map(active -> new Producer(
                                active.producerId(),
                                active.producerEpoch(),
                                active.lastSequence(),
                                active.transactionStart() < 0
                                        ? OptionalLong.empty()
                                        : OptionalLong.of(active.transactionStart())))
                        .toList());
    }

    /**
     * Reads the transaction markers in a partition.
     *
     * @param partition the partition
     * @return the markers, sorted by offset
     */
    public List<Marker> markers(TopicPartition partition) {
        return inLog(partition, led -> {
            List<Marker> markers = new ArrayList<>();
            for (RecordBatch batch : led.log().batches()) {
                if (batch.isControlBatch()) {
                    Record end = batch.iterator().next();
                    markers.add(new Marker(
                            end.offset(),
                            batch.producerId(),
                            batch.producerEpoch(),
                            ControlRecordType.parse(end.key()) == ControlRecordType.COMMIT));
                }
            }
            return markers;
        });
    }

    /**
     * Reads the end offset of a partition.
     *
     * @param partition the partition
     * @return the offset that the next record will have
     */
    public long endOffset(TopicPartition partition) {
        return inLog(partition, led -> led.log().endOffset());
    }

    /**
     * Reads the last stable offset of a partition. A {@code read_committed} consumer reads only records before it.
     *
     * @param partition the partition
     * @return the first offset of the oldest open transaction, or the end offset if there is none
     */
    public long lastStableOffset(TopicPartition partition) {
        return inLog(partition, LedPartition::lastStableOffset);
    }

    /**
     * Reads the committed offsets of a group. A commit returns before its offsets are visible, so this method first
     * waits up to 2 seconds for the markers that are on their way to the group coordinator.
     *
     * @param group the group id
     * @return the offsets by partition
     */
    public Map<TopicPartition, Offset> offsets(String group) {
        if (isMissing(InternalTopics.OFFSETS)) {
            return Map.of();
        }
        pendingMarkers.awaitIn(cluster.groupPartition(group));
        return visibleOffsets(group);
    }

    /**
     * Reads the committed offsets of a group like {@link #offsets}, but does not wait for markers.
     *
     * @param group the group id
     * @return the offsets by partition
     */
    public Map<TopicPartition, Offset> visibleOffsets(String group) {
        return isMissing(InternalTopics.OFFSETS) ? Map.of() : inGroup(group, shard -> offsets(shard.committed(group)));
    }

    /**
     * Reads the offsets that producers have sent for a group in transactions that are still open.
     *
     * @param group the group id
     * @return the offsets by producer id and partition
     */
    public Map<Long, Map<TopicPartition, Offset>> pendingOffsets(String group) {
        if (isMissing(InternalTopics.OFFSETS)) {
            return Map.of();
        }
        return inGroup(group, shard -> {
            Map<Long, Map<TopicPartition, Offset>> pending = new HashMap<>();
            shard.pending(group).forEach((producer, offsets) -> pending.put(producer, offsets(offsets)));
            return pending;
        });
    }

    /** The nodes create an internal topic when a client first needs it. */
    private boolean isMissing(String topic) {
        return cluster.image().topic(topic).isEmpty();
    }

    <T> T inLog(TopicPartition partition, Function<LedPartition, T> read) {
        return leaders.inspect(
                partition,
                node -> read.apply(node.partitions()
                        .find(partition)
                        .orElseThrow(() -> new IllegalStateException("node " + node.nodeId()
                                + " has just become the leader of " + partition + " and does not have the log yet"))));
    }

    <T> T inGroup(String group, Function<GroupShard, T> read) {
        return leaders.inspect(
                cluster.groupPartition(group), node -> read.apply(node.groups().shardOf(group)));
    }

    private static Map<TopicPartition, Offset> offsets(Map<TopicPartition, CommittedOffset> stored) {
        Map<TopicPartition, Offset> offsets = new HashMap<>();
        stored.forEach((partition, offset) -> offsets.put(partition, Offset.of(offset)));
        return offsets;
    }

    private static Transaction transaction(TransactionMetadata metadata) {
        return new Transaction(
                metadata.transactionalId(),
                metadata.producerId(),
                metadata.epoch(),
                TransactionState.parse(metadata.state().title()),
                metadata.partitions());
    }
}
