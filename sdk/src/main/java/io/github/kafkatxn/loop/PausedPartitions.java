package io.github.kafkatxn.loop;

import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.config.ConfigVariables;
import io.github.kafkatxn.internal.topic.OffsetsByTopicId;
import io.github.kafkatxn.internal.wire.Deadline;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.internal.StableOffsets;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Pauses the partitions whose position the consumer could get wrong, and finds that position. There are three cases:
 *
 * <ul>
 *   <li><b>A commit in doubt.</b> The group's offset shows whether it was committed. But a former coordinator may have
 *       missed the commit, and only a write proves that a broker still leads. So the loop writes an offset, aborts this
 *       probe, and asks the broker that has acknowledged it.
 *   <li><b>A recreated topic.</b> The group may still have an offset of the old topic, so the loop asks by topic id.
 *       Without an offset, it starts at the first record, whatever {@code auto.offset.reset} says.
 *   <li><b>Another reset than {@code earliest}.</b> The loop commits the start offset. Otherwise a restart would reset
 *       the position again, and skip the records in between.
 * </ul>
 */
final class PausedPartitions {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    private final LoopConsumerSettings settings;
    private final LoopProducer<?, ?> producer;
    private final ClusterAdmin admin;
    private final InputTopicIds topics;
    private final BiConsumer<Transaction<?, ?>, Map<TopicPartition, OffsetAndMetadata>> sendOffsets;

    /** The paused partitions for which the loop must fetch the offset of the group. */
    private final Set<TopicPartition> unknown = new HashSet<>();

    /** The paused partitions for which the group has no offset yet. */
    private final Set<TopicPartition> starting = new HashSet<>();

    /** The first records of transactions in doubt. An entry outlasts a rebalance. */
    private final Map<TopicPartition, OffsetAndMetadata> doubts = new HashMap<>();

    /** The offsets that this member has committed since it received the partitions. */
    private final Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>();

    PausedPartitions(
            LoopConsumerSettings settings,
            LoopProducer<?, ?> producer,
            ClusterAdmin admin,
            InputTopicIds topics,
            BiConsumer<Transaction<?, ?>, Map<TopicPartition, OffsetAndMetadata>> sendOffsets) {
        this.settings = settings;
        this.producer = producer;
        this.admin = admin;
        this.topics = topics;
        this.sendOffsets = sendOffsets;
    }

    void assigned(Consumer<?, ?> consumer, Collection<TopicPartition> partitions) {
        pause(
                consumer,
                filter(partitions, each -> !settings.resetsToEarliest() || isRecreated(each) || isDoubtful(each)));
        Set<TopicPartition> recreated = filter(partitions, this::isRecreated);
        if (!recreated.isEmpty()) {
            consumer.seekToBeginning(recreated);
        }
    }

    void revoked(Collection<TopicPartition> partitions) {
        for (TopicPartition partition : partitions) {
            unknown.remove(partition);
            starting.remove(partition);
            committed.remove(partition);
        }
    }

    void revokedAll() {
        List.of(unknown, starting, committed.keySet()).forEach(Set::clear);
    }

    /** These topics were recreated, so their old offsets have no meaning. */
    void forget(Set<String> recreated) {
        doubts.keySet().removeIf(partition -> recreated.contains(partition.topic()));
    }

    void committed(Map<TopicPartition, OffsetAndMetadata> offsets) {
        committed.putAll(offsets);
    }

    /** A transaction that began with this record may have been committed. */
    void doubt(TopicPartition partition, OffsetAndMetadata first) {
        doubts.put(partition, first);
    }

    void pauseDoubtful(Consumer<?, ?> consumer) {
        pause(consumer, filter(consumer.assignment(), this::isDoubtful));
    }

    private void pause(Consumer<?, ?> consumer, Set<TopicPartition> partitions) {
        if (!partitions.isEmpty()) {
            unknown.addAll(partitions);
            consumer.pause(partitions);
        }
    }

    /** Finds the positions, and resumes the partitions. Call it after a poll, and without an open transaction. */
    void update(Consumer<?, ?> consumer) {
        Set<TopicPartition> doubtful = filter(unknown, this::isDoubtful);
        if (!doubtful.isEmpty()) {
            continueAt(consumer, doubtful, afterProbe(doubtful));
        }
        Set<TopicPartition> recreated = filter(unknown, this::isRecreated);
        if (!recreated.isEmpty()) {
            continueAt(consumer, recreated, new OffsetsByTopicId(settings.properties()).fetch(recreated));
        }
        if (!unknown.isEmpty()) {
            Set<TopicPartition> others = Set.copyOf(unknown);
            continueAt(consumer, others, consumer.committed(others, CALL_TIMEOUT));
        }
        if (!starting.isEmpty()) {
            commitStartOffsets(consumer);
        }
    }

    private void continueAt(
            Consumer<?, ?> consumer, Set<TopicPartition> partitions, Map<TopicPartition, OffsetAndMetadata> offsets) {
        for (TopicPartition partition : partitions) {
            OffsetAndMetadata offset = offsets.get(partition);
            offset = offset != null ? offset : doubts.get(partition);
            if (offset == null) {
                starting.add(partition);
            } else {
                consumer.seek(partition, offset);
                consumer.resume(Set.of(partition));
            }
            unknown.remove(partition);
            doubts.remove(partition);
        }
    }

    private Map<TopicPartition, OffsetAndMetadata> afterProbe(Set<TopicPartition> partitions) {
        Map<TopicPartition, OffsetAndMetadata> probe = new HashMap<>(doubts);
        probe.keySet().retainAll(partitions);
        sendOffsets.accept(producer.begin(), probe);
        Map<TopicPartition, OffsetAndMetadata> offsets = fetch(producer.abortProbe(), partitions);
        for (TopicPartition partition : partitions) {
            OffsetAndMetadata own = committed.get(partition);
            OffsetAndMetadata ofGroup = offsets.get(partition);
            if (own != null && (ofGroup == null || ofGroup.offset() < own.offset())) {
                // The deletion of a topic removes its offsets, too.
                topics.requireUnchanged(Set.of(partition.topic()));
                throw lostOffsets(partition, own, ofGroup == null ? "no offset" : "offset " + ofGroup.offset());
            }
        }
        return offsets;
    }

    /** With unknown internals of kafka-clients, the producer does not know the coordinator. */
    private Map<TopicPartition, OffsetAndMetadata> fetch(Optional<Node> coordinator, Set<TopicPartition> partitions) {
        Deadline deadline = Deadline.in(CALL_TIMEOUT);
        String group = settings.groupId();
        if (coordinator.isPresent()) {
            try (StableOffsets offsets = new StableOffsets(
                    ConfigVariables.forClient(producer.settings().properties()))) {
                return offsets.fetch(coordinator.get(), group, partitions, deadline);
            }
        }
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        admin.repeat(
                        deadline,
                        () -> admin.groups()
                                .stableOffsets(group, partitions, deadline)
                                .all(),
                        Answer.Kind.UNAVAILABLE)
                .get()
                .forEach((partition, offset) -> offset.ifPresent(found -> offsets.put(partition, found)));
        return offsets;
    }

    private static TxnException lostOffsets(TopicPartition partition, OffsetAndMetadata own, String reported) {
        return new TxnException(LoopErrors.stop(
                Operation.POLL,
                new KafkaException("cannot tell whether a transaction was committed: the group coordinator reports "
                        + reported + " for " + partition + ", although this loop has committed offset " + own.offset()
                        + ". The brokers have lost offsets, for example in an unclean leader election"),
                "compare the outputs with the input, and set the offsets of the group before the next start."));
    }

    private void commitStartOffsets(Consumer<?, ?> consumer) {
        Map<TopicPartition, OffsetAndMetadata> starts = new HashMap<>();
        for (TopicPartition partition : starting) {
            try {
                starts.put(partition, new OffsetAndMetadata(consumer.position(partition, Duration.ZERO)));
            } catch (TimeoutException e) {
                // A later poll finds this position. The other partitions do not wait for its leader.
            }
        }
        if (!starts.isEmpty()) {
            sendOffsets.accept(producer.begin(), starts);
            producer.commit();
            consumer.resume(starts.keySet());
            starting.removeAll(starts.keySet());
        }
    }

    private boolean isDoubtful(TopicPartition partition) {
        return doubts.containsKey(partition);
    }

    private boolean isRecreated(TopicPartition partition) {
        return topics.wasRecreated(partition.topic());
    }

    private static Set<TopicPartition> filter(Collection<TopicPartition> partitions, Predicate<TopicPartition> test) {
        return partitions.stream().filter(test).collect(Collectors.toSet());
    }
}
