package io.github.kafkatxn.processor.internal.cluster;

import io.github.kafkatxn.internal.group.TopicRecreation;
import io.github.kafkatxn.internal.topic.OffsetsByTopicId;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * Recognises that an input topic was deleted and created again. Its old offsets then point to records of the new topic
 * that were never processed, and neither the consumer nor the broker reports that. Only the topic id differs.
 *
 * <p>Thread-safe.
 */
public final class RecreatedTopicDetector {

    /** The id with which this lane has last committed offsets of each topic. */
    private final Map<String, Uuid> committed = new ConcurrentHashMap<>();

    /** The same for each partition. */
    private final Map<TopicPartition, Uuid> committedPartitions = new ConcurrentHashMap<>();

    private final OffsetsByTopicId offsetsByTopicId;
    private final Set<String> suspects = ConcurrentHashMap.newKeySet();

    private final LaneContext lane;
    private final AdminQueries cluster;

    public RecreatedTopicDetector(LaneContext lane, AdminQueries cluster) {
        this.lane = lane;
        this.cluster = cluster;
        this.offsetsByTopicId = new OffsetsByTopicId(lane.settings.consumer);
        cluster.sweep().onForget(topic -> {
            committed.remove(topic);
            committedPartitions.keySet().removeIf(partition -> partition.topic().equals(topic));
        });
    }

    /** This input topic may have been deleted and created again. The next poll checks its id. */
    public void suspect(String topic) {
        suspects.add(topic);
    }

    public Set<String> takeSuspects() {
        Set<String> topics = new HashSet<>(suspects);
        suspects.removeAll(topics);
        return topics;
    }

    /** This lane has committed an offset of a partition. */
    public void committed(TopicPartition partition, Uuid id) {
        if (!id.equals(Uuid.ZERO_UUID)) {
            committed.put(partition.topic(), id);
            committedPartitions.put(partition, id);
        }
    }

    /**
     * {@return whether the topic has another id than at the last commit of this lane, or at the start if there is none}
     */
    private boolean isRecreated(String topic, Uuid id) {
        Uuid before = committed.get(topic);
        return before == null ? cluster.hasSeenOlderTopic(topic, id) : TopicRecreation.isOther(before, id);
    }

    /**
     * {@return whether the offset of the group may belong to an older topic with the same name} That is so if the
     * processor has seen such a topic, until this lane has committed an offset for this partition of the new one.
     *
     * @param ids the current topic ids
     */
    public boolean mayHaveOldOffset(TopicPartition partition, Map<String, Optional<Uuid>> ids) {
        String topic = partition.topic();
        Uuid id = ids.getOrDefault(topic, Optional.empty()).orElse(Uuid.ZERO_UUID);
        return isRecreated(topic, id)
                || (cluster.hasSeenOlderTopic(topic, id) && !id.equals(committedPartitions.get(partition)));
    }

    /**
     * Fetches the ids of topics. Waits until a {@link TopicRecreation} is certain.
     *
     * @param topics their names
     * @param limit how long to wait for an answer at most
     * @return the id of each topic, or empty if it does not exist; without topics whose id is not certain
     */
    public Map<String, Optional<Uuid>> ids(Collection<String> topics, Duration limit) throws InterruptedException {
        TopicRecreation check = new TopicRecreation(cluster.topicIds(topics, limit), this::isRecreated, lane.now());
        while (!check.unconfirmed().isEmpty() && lane.stop.pause(TopicRecreation.CHECK_INTERVAL)) {
            check.reported(cluster.topicIds(check.unconfirmed(), limit), lane.now());
        }
        return check.certainIds();
    }

    /**
     * Replaces the offsets that may belong to a deleted topic.
     *
     * @param offsets the offsets of the group, fetched by topic name; null for a partition without one
     * @param ids the current topic ids
     * @return the offsets of the current topics; null for a partition without one
     */
    public Map<TopicPartition, OffsetAndMetadata> withoutOldOffsets(
            Map<TopicPartition, OffsetAndMetadata> offsets, Map<String, Optional<Uuid>> ids) {
        Set<TopicPartition> doubtful = new HashSet<>(offsets.keySet());
        doubtful.removeIf(partition -> offsets.get(partition) == null || !mayHaveOldOffset(partition, ids));
        Map<TopicPartition, OffsetAndMetadata> current = new HashMap<>(offsets);
        if (!doubtful.isEmpty()) {
            current.keySet().removeAll(doubtful);
            current.putAll(offsetsByTopicId.fetch(doubtful));
        }
        return current;
    }

    /** Ends a wait of {@link #withoutOldOffsets} with a {@code WakeupException}. */
    public void wakeup() {
        offsetsByTopicId.wakeup();
    }
}
