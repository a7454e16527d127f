package io.github.kafkatxn.processor;

import io.github.kafkatxn.processor.ProcessorListener.Settlement;
import io.github.kafkatxn.processor.StartOffsets.Reason;
import io.github.kafkatxn.processor.StopReason.Kind;
import io.github.kafkatxn.producer.Transaction;
import io.github.kafkatxn.producer.TransactionListener.OffsetsPath;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.errors.UnreleasedInstanceIdException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads as a member of a consumer group, and adds the offsets to the transactions. */
final class GroupInput implements Input, ConsumerRebalanceListener {
    private static final Logger LOG = LoggerFactory.getLogger(Processor.class);
    private static final Duration POLL = Duration.ofMillis(100);

    /** Applies while the lane waits for start offsets. */
    private static final Duration SHORT_POLL = Duration.ofMillis(10);

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

    /** Applies after a check that has waited for a broker, so that the lane can poll in between. */
    private static final Duration LONG_CHECK_INTERVAL = Duration.ofSeconds(5);

    /** The beginning of the message if a call of the consumer names a partition that it has lost. */
    private static final String NOT_ASSIGNED = "No current assignment for partition";

    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration LONGEST_RELEASE = Duration.ofSeconds(30);

    /**
     * With the consumer protocol, the group removes a crashed member with the same group.instance.id within this time.
     * The default of group.consumer.max.session.timeout.ms is 60 s.
     */
    private static final Duration LONGEST_SESSION = Duration.ofSeconds(90);

    private final Lane lane;
    private final Settings settings;
    private final CommitQueue commits;
    private final StartOffsets startOffsets;
    private final RecreatedTopicDetector detector;
    private final Map<TopicPartition, PartitionQueue> queues = new HashMap<>();

    private volatile Consumer<byte[], byte[]> consumer;
    private volatile @Nullable ConsumerGroupMetadata member;
    private final FencingCounter fencings;
    private final GroupLag lag;
    private final IdlePositions idlePositions;
    private long failingSince;
    /** Topics whose id no broker has confirmed at the last check. */
    private final Set<String> undescribed = new HashSet<>();

    private long nextCheck = System.nanoTime();
    private boolean closing;

    GroupInput(Lane lane) throws InterruptedException {
        this.lane = lane;
        this.settings = lane.settings;
        this.commits = lane.commits;
        this.startOffsets = new StartOffsets(lane);
        this.detector = new RecreatedTopicDetector(settings, lane.cluster, lane.stop);
        this.fencings = new FencingCounter(lane.number);
        this.lag = new GroupLag(lane);
        this.idlePositions = new IdlePositions(lane);
        this.consumer = open();
    }

    private Consumer<byte[], byte[]> open() throws InterruptedException {
        Map<String, Object> properties = settings.consumerProperties(lane.number);
        properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
        Consumer<byte[], byte[]> opened = lane.createClient(
                properties,
                () -> new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
        lane.clientCreated(String.valueOf(properties.get(ConsumerConfig.CLIENT_ID_CONFIG)), opened::metrics);
        opened.subscribe(settings.routes.keySet(), this);
        LOG.info(
                "{}: joining the group. After a crash of a member, this can take as long as session.timeout.ms (45 s by default)",
                lane);
        return opened;
    }

    @Override
    public void poll() throws InterruptedException {
        try {
            long start = System.nanoTime();
            read(prepare());
            lag.report(queues);
            if (updateGroupMetadata()) {
                if (failingSince != 0 && commits.size() == 0) {
                    lane.backoff.succeeded();
                } else if (!commits.mustCommit()) {
                    lane.backoff.idleSince(start);
                }
                failingSince = 0;
            }
        } catch (WakeupException e) {
            LOG.debug("{}: woken up", lane);
        } catch (InterruptException e) {
            throw new InterruptedException();
        } catch (KafkaException e) {
            pollFailed(e);
        } catch (IllegalStateException e) {
            requireLostPartition(e);
        }
    }

    /** Sets positions, and pauses and resumes partitions. Returns how long the consumer may then wait for records. */
    private Duration prepare() throws InterruptedException {
        try {
            restartRecreatedTopics();
            startOffsets.poll(this::seekToStartOffset);
            return pauseFullPartitions() ? Duration.ZERO : startOffsets.isSearching() ? SHORT_POLL : POLL;
        } catch (IllegalStateException e) {
            requireLostPartition(e);
            return SHORT_POLL;
        }
    }

    /** The consumer removes lost partitions in the background, at any time between two calls of this thread. */
    private void requireLostPartition(IllegalStateException e) {
        if (!String.valueOf(e.getMessage()).startsWith(NOT_ASSIGNED)) {
            throw e;
        }
        LOG.debug("{}: the next poll will report a lost partition", lane, e);
    }

    private void read(Duration timeout) {
        try {
            add(consumer.poll(timeout));
            idlePositions.check(consumer, queues.values().stream().filter(this::isReadable));
        } catch (InvalidOffsetException e) {
            resetPositions(e);
        }
    }

    private void add(ConsumerRecords<byte[], byte[]> polled) {
        Map<TopicPartition, OffsetAndMetadata> positions = polled.nextOffsets();
        List<BufferedRecord> all = new ArrayList<>(polled.count());
        Set<TopicPartition> partitions = new LinkedHashSet<>(polled.partitions());
        partitions.addAll(positions.keySet());
        for (TopicPartition partition : partitions) {
            PartitionQueue queue = queues.get(partition);
            // The poll that assigns a partition can return records before the lane has paused it. Without the topic id
            // their offsets may belong to a deleted topic, so restart() reads them again.
            if (queue != null && isReadable(queue)) {
                int from = all.size();
                polled.records(partition).forEach(record -> all.add(new BufferedRecord(queue, record)));
                commits.append(queue, all.subList(from, all.size()), positions.get(partition));
            }
        }
        if (!all.isEmpty()) {
            lane.transforms.add(all);
        }
    }

    private boolean isReadable(PartitionQueue queue) {
        return queue.topicId != null && !startOffsets.isSearching(queue);
    }

    /**
     * Pauses partitions that have enough records in memory or are not readable yet, and resumes the others. Waits a
     * short time while all partitions have enough. Returns whether they still have enough.
     */
    private boolean pauseFullPartitions() throws InterruptedException {
        Set<PartitionQueue> fullQueues = commits.fullPartitions(POLL);
        Set<TopicPartition> full = new HashSet<>();
        queues.forEach((partition, queue) -> {
            if (!isReadable(queue) || fullQueues.contains(queue)) {
                full.add(partition);
            }
        });
        Set<TopicPartition> paused = consumer.paused();
        Set<TopicPartition> toPause = new HashSet<>(full);
        toPause.removeAll(paused);
        if (!toPause.isEmpty()) {
            consumer.pause(toPause);
        }
        Set<TopicPartition> toResume = new HashSet<>(paused);
        toResume.removeAll(full);
        if (!toResume.isEmpty()) {
            consumer.resume(toResume);
        }
        return !fullQueues.isEmpty() && fullQueues.size() == queues.size();
    }

    /**
     * Stores the group metadata for the commit threads. While the consumer joins the group again, the old metadata
     * remains.
     *
     * @return whether the consumer is a member now
     */
    private boolean updateGroupMetadata() {
        ConsumerGroupMetadata now = consumer.groupMetadata();
        boolean joined = now.generationId() >= 0 && !now.memberId().isEmpty();
        if (joined) {
            member = now;
        }
        return joined;
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        LOG.info("{}: assigned {}", lane, partitions);
        idlePositions.partitionsAssigned();
        updateGroupMetadata();
        Set<String> topics = partitions.stream().map(TopicPartition::topic).collect(Collectors.toSet());
        Map<String, Optional<Uuid>> ids =
                topics.isEmpty() ? new HashMap<>() : lane.cluster.topicIds(topics, SHORT_TIMEOUT);
        // The topic may have been created again. restartRecreatedTopics() then checks its id and chooses the position.
        ids.values().removeIf(id -> id.isEmpty());
        partitions.stream()
                .filter(partition -> detector.mayHaveOldOffset(partition, ids))
                .map(TopicPartition::topic)
                .toList()
                .forEach(ids::remove);
        // With two ids for one topic, a transaction could commit an old position to the new topic.
        withOtherTopicId(queues.values(), ids).forEach(queue -> ids.remove(queue.partition.topic()));
        addPartitions(partitions, ids);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        LOG.info("{}: revoked {}", lane, partitions);
        updateGroupMetadata();
        Duration third = settings.maxPollInterval.dividedBy(3);
        Duration limit = closing ? Duration.ZERO : third.compareTo(LONGEST_RELEASE) < 0 ? third : LONGEST_RELEASE;
        List<PartitionQueue> revoked = remove(partitions);
        try {
            // The offsets of a deleted topic can never be committed. Waiting would only delay the other partitions.
            List<PartitionQueue> deleted = limit.isZero() ? List.of() : ofDeletedTopics(revoked);
            lane.release(deleted, Duration.ZERO);
            lane.release(
                    revoked.stream().filter(queue -> !deleted.contains(queue)).toList(), limit);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private List<PartitionQueue> ofDeletedTopics(List<PartitionQueue> revoked) {
        Set<String> topics =
                revoked.stream().map(queue -> queue.partition.topic()).collect(Collectors.toSet());
        Map<String, Optional<Uuid>> ids = lane.cluster.topicIds(topics, SHORT_TIMEOUT);
        return withOtherTopicId(revoked, ids);
    }

    /** {@return the partitions whose topic id differs from these ids} Logs the topics that no longer exist. */
    private List<PartitionQueue> withOtherTopicId(Collection<PartitionQueue> all, Map<String, Optional<Uuid>> ids) {
        List<PartitionQueue> changed = new ArrayList<>();
        Set<String> deleted = new HashSet<>();
        for (PartitionQueue queue : all) {
            String topic = queue.partition.topic();
            Optional<Uuid> id = ids.get(topic);
            if (id != null && !id.equals(Optional.ofNullable(queue.topicId))) {
                changed.add(queue);
                if (id.isEmpty() && deleted.add(topic)) {
                    LOG.warn("{}: the input topic {} no longer exists; waiting until it is created again", lane, topic);
                }
            }
        }
        return changed;
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        if (!closing) {
            LOG.warn(
                    "{}: lost {}, because the group has removed this member. Other members process the "
                            + "uncommitted records; this member joins again",
                    lane,
                    partitions);
        }
        drop(partitions);
    }

    private List<PartitionQueue> remove(Collection<TopicPartition> partitions) {
        return partitions.stream().map(queues::remove).filter(Objects::nonNull).toList();
    }

    private void drop(Collection<TopicPartition> partitions) {
        try {
            lane.release(remove(partitions), Duration.ZERO);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Adds partitions. The lane fetches no records from a partition until it knows the topic id. */
    private void addPartitions(Collection<TopicPartition> partitions, Map<String, Optional<Uuid>> ids) {
        for (TopicPartition partition : partitions) {
            PartitionQueue queue = new PartitionQueue(partition, settings.route(partition.topic()));
            queue.topicId =
                    ids.getOrDefault(partition.topic(), Optional.empty()).orElse(null);
            queues.put(partition, queue);
            commits.add(queue);
        }
    }

    /**
     * Fetches the topic ids that the lane does not know yet, and those of topics whose offsets were not accepted. If an
     * id has changed, the lane reads the partitions of that topic again.
     */
    private void restartRecreatedTopics() throws InterruptedException {
        Set<String> topics = new HashSet<>(lane.possiblyRecreated);
        lane.possiblyRecreated.removeAll(topics);
        long start = System.nanoTime();
        if (start - nextCheck >= 0) {
            topics.addAll(undescribed);
            queues.values().stream()
                    .filter(queue -> queue.topicId == null)
                    .forEach(queue -> topics.add(queue.partition.topic()));
        }
        if (topics.isEmpty()) {
            return;
        }
        Map<String, Optional<Uuid>> ids = detector.ids(topics, CALL_TIMEOUT);
        undescribed.addAll(topics);
        undescribed.removeAll(ids.keySet());
        try {
            restart(withOtherTopicId(queues.values(), ids), ids);
        } catch (TimeoutException e) {
            LOG.warn("{}: could not fetch the committed offsets of {}; trying again: {}", lane, topics, e.getMessage());
        }
        long end = System.nanoTime();
        boolean waited = end - start > SHORT_TIMEOUT.toNanos() / 2;
        nextCheck = end + (waited ? LONG_CHECK_INTERVAL : CHECK_INTERVAL).toNanos();
    }

    /** Replaces these queues, and continues at the committed offsets of the current topics. */
    private void restart(List<PartitionQueue> outdated, Map<String, Optional<Uuid>> ids) {
        if (outdated.isEmpty()) {
            return;
        }
        Set<TopicPartition> partitions =
                outdated.stream().map(queue -> queue.partition).collect(Collectors.toCollection(HashSet::new));
        drop(partitions);
        addPartitions(partitions, Map.of());
        partitions.removeIf(partition ->
                ids.getOrDefault(partition.topic(), Optional.empty()).isEmpty());
        Map<TopicPartition, OffsetAndMetadata> committed = partitions.isEmpty()
                ? Map.of()
                : detector.withoutOldOffsets(consumer.committed(partitions, CALL_TIMEOUT), ids);
        for (PartitionQueue old : outdated) {
            TopicPartition partition = old.partition;
            PartitionQueue queue = queues.get(partition);
            Optional<Uuid> id = ids.getOrDefault(partition.topic(), Optional.empty());
            if (queue != null && id.isPresent()) {
                // If this member has committed during its current assignment, the group's offset belongs to the old
                // topic. Otherwise another member may have committed an offset of the new topic.
                OffsetAndMetadata offset = old.committed >= 0 ? null : committed.get(partition);
                consumer.seek(partition, offset != null ? offset : new OffsetAndMetadata(0));
                queue.positioned = true;
                queue.topicId = id.get();
                if (offset == null) {
                    startOffsets.search(queue, reasonWithoutOffset(partition, id.get()), old.offset());
                }
            }
        }
    }

    private Reason reasonWithoutOffset(TopicPartition partition, Uuid id) {
        return lane.cluster.hasSeenOlderTopic(partition.topic(), id) ? Reason.RECREATED : Reason.NO_OFFSET;
    }

    /**
     * Reads a partition from this offset, and commits the offset soon. Otherwise {@code auto.offset.reset=latest} would
     * skip the records that arrive while the partition moves to another member.
     */
    private void seekToStartOffset(PartitionQueue queue, long offset) {
        consumer.seek(queue.partition, offset);
        commits.start(queue, offset);
    }

    private void resetPositions(InvalidOffsetException invalid) {
        Map<TopicPartition, Long> before =
                invalid instanceof OffsetOutOfRangeException range ? range.offsetOutOfRangePartitions() : Map.of();
        // After an unclean leader election: where the log of the new leader differs from what the consumer has read.
        Map<TopicPartition, OffsetAndMetadata> diverged =
                invalid instanceof LogTruncationException truncated ? truncated.divergentOffsets() : Map.of();
        for (TopicPartition partition : invalid.partitions()) {
            PartitionQueue queue = queues.get(partition);
            Long from = before.get(partition);
            // The consumer can report a missing offset again after the lane has set the position.
            if (queue == null || (from == null && queue.positioned)) {
                continue;
            }
            // Without any position, each poll would fail. The partition stays paused until its start is known.
            consumer.seek(partition, 0);
            queue.positioned = true;
            Uuid id = queue.topicId;
            if (id == null || startOffsets.isSearching(queue)) {
                continue;
            }
            OffsetAndMetadata divergence = diverged.get(partition);
            if (from == null) {
                startOffsets.search(queue, reasonWithoutOffset(partition, id), -1);
            } else if (divergence == null) {
                startOffsets.search(queue, Reason.OUT_OF_RANGE, from);
            } else {
                startOffsets.truncated(queue, from, divergence.offset());
            }
        }
    }

    /** After most errors of the group, a consumer cannot continue, but a new consumer can. */
    private void pollFailed(KafkaException e) throws InterruptedException {
        TxnError error = ErrorClassifier.classify(Operation.POLL, e, Condition.USABLE);
        long now = System.nanoTime();
        failingSince = failingSince == 0 ? now : failingSince;
        boolean duplicate = e instanceof FencedInstanceIdException && fencings.isTooOften();
        if (e instanceof UnreleasedInstanceIdException) {
            Duration limit =
                    LONGEST_SESSION.compareTo(settings.giveUpAfter) < 0 ? LONGEST_SESSION : settings.giveUpAfter;
            duplicate = now - failingSince > limit.toNanos();
        }
        if (duplicate) {
            lane.stop(StopReason.of(
                    Kind.DUPLICATE_GROUP_INSTANCE_ID,
                    "Another running member of the group " + settings.groupId
                            + " has the same group.instance.id="
                            + settings.consumerProperties(lane.number).get(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG)
                            + ". Give each instance its own group.instance.id",
                    e));
            return;
        }
        boolean ofInstance = e instanceof FencedInstanceIdException || e instanceof UnreleasedInstanceIdException;
        if (lane.backoff.isMisconfigured(error) && !ofInstance) {
            lane.stop(StopReason.of(error));
            return;
        }
        lane.backoff.waitBeforeNewClient(error);
        if (!(e instanceof RetriableException) && !lane.isStopping()) {
            drop(List.copyOf(queues.keySet()));
            // If the brokers refuse the login, close throws that exception again.
            Utils.closeQuietly(() -> consumer.close(CloseOptions.timeout(SHORT_TIMEOUT)), "consumer");
            ConsumerGroupMetadata last = member;
            lane.backoff.awaitAccess(e, last == null ? "" : last.memberId());
            consumer = open();
        }
    }

    @Override
    public void serve(Duration timeout) throws InterruptedException {
        // With the consumer protocol, the member epoch changes without a poll. Older brokers reject the previous one.
        updateGroupMetadata();
        commits.awaitChange(timeout);
    }

    @Override
    public @Nullable TxnError addToTransaction(Transaction<?, ?> transaction, TransactionContents batch) {
        batch.offsets.keySet().removeIf(queue -> queue.lost && !batch.last.containsKey(queue));
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        Map<String, Uuid> ids = new HashMap<>();
        batch.offsets.forEach((queue, offset) -> {
            offsets.put(queue.partition, offset);
            Uuid id = queue.topicId;
            if (id != null) {
                ids.put(queue.partition.topic(), id);
            }
        });
        TxnError error = transaction
                .sendOffsetsToTransaction(
                        offsets, () -> batch.hasLostPartition() ? Optional.empty() : Optional.ofNullable(member), ids)
                .error()
                .orElse(null);
        OffsetsPath path = transaction.offsetsPath().orElse(OffsetsPath.TOPIC_IDS);
        if (error == null && (path == OffsetsPath.TRANSACTION_VERSION_1 || path == OffsetsPath.UNKNOWN_CLIENT)) {
            error = compare(ids);
        }
        if (error != null
                && (error.cause() instanceof TimeoutException || error.cause() instanceof UnknownTopicIdException)) {
            lane.possiblyRecreated.addAll(ids.keySet());
        }
        return error;
    }

    /**
     * Compares the topic ids after the offsets were sent by topic name. The offsets are valid only if the ids have not
     * changed.
     */
    private @Nullable TxnError compare(Map<String, Uuid> ids) {
        Map<String, Optional<Uuid>> now = lane.cluster.topicIds(ids.keySet(), CALL_TIMEOUT);
        for (Map.Entry<String, Uuid> each : ids.entrySet()) {
            Optional<Uuid> id = now.get(each.getKey());
            if (id == null
                    || id.filter(present -> !RecreatedTopicDetector.isOther(present, each.getValue()))
                            .isEmpty()) {
                KafkaException failure = id == null
                        ? new TimeoutException("no broker has described the topic " + each.getKey())
                        : new UnknownTopicIdException(
                                "the topic " + each.getKey() + " was deleted, or deleted and created again");
                return ErrorClassifier.classify(Operation.SEND_OFFSETS, failure, Condition.USABLE);
            }
        }
        return null;
    }

    @Override
    public void committed(TransactionContents batch) {
        for (PartitionQueue queue : batch.offsets.keySet()) {
            Uuid id = queue.topicId;
            if (id != null) {
                detector.committed(queue.partition, id);
            }
        }
    }

    @Override
    public void notCommitted(TransactionContents batch, TxnError error) {
        // Nothing to do: the abort has discarded the offsets too.
    }

    @Override
    public Optional<Boolean> wasCommitted(TransactionContents batch) throws InterruptedException {
        while (!lane.isStopping()) {
            Map<PartitionQueue, OffsetAndMetadata> ours = new HashMap<>(batch.offsets);
            // A partition without records may have had the same offset before the transaction.
            ours.keySet().removeIf(queue -> queue.lost || (!batch.records.isEmpty() && !batch.last.containsKey(queue)));
            if (ours.isEmpty()) {
                LOG.warn(
                        "{}: cannot tell whether the transaction in doubt was committed: other members have "
                                + "taken over {}. They continue at the committed offsets, so no output is lost or "
                                + "written twice",
                        lane,
                        batch.offsets.keySet());
                return Optional.of(false);
            }
            try {
                Map<TopicPartition, OffsetAndMetadata> committed = lane.cluster.committed(
                        ours.keySet().stream().map(queue -> queue.partition).toList());
                if (ours.keySet().stream().anyMatch(queue -> queue.lost)) {
                    // The new owner of a partition may have committed the same offset meanwhile.
                    continue;
                }
                // An equal offset indicates a commit, unless a new owner of the partition has committed the same
                // offset. A smaller offset of any partition proves an abort. A greater offset proves nothing: it may
                // be from before a position reset.
                boolean equal = false;
                boolean smaller = false;
                for (Map.Entry<PartitionQueue, OffsetAndMetadata> each : ours.entrySet()) {
                    OffsetAndMetadata now = committed.get(each.getKey().partition);
                    equal |= now != null && now.offset() == each.getValue().offset();
                    smaller |= now != null && now.offset() < each.getValue().offset();
                }
                boolean wasCommitted = equal && !smaller;
                Settlement settlement = wasCommitted ? Settlement.COMMITTED : Settlement.NOT_COMMITTED;
                LOG.warn(
                        "{}: a commit was in doubt. The committed offsets show that the transaction was {}",
                        lane,
                        wasCommitted ? "committed" : "not committed");
                lane.notifyListeners(listener -> listener.onSettled(lane.number, settlement));
                return Optional.of(wasCommitted);
            } catch (KafkaException e) {
                lane.backoff.waitBeforeRetry(ErrorClassifier.classify(Operation.POLL, e, Condition.USABLE));
            }
        }
        return Optional.empty();
    }

    @Override
    public void wakeup() {
        consumer.wakeup();
        detector.wakeup();
    }

    @Override
    public void close(Duration timeout) {
        closing = true;
        consumer.close(CloseOptions.timeout(timeout));
    }
}
