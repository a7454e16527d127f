package io.github.kafkatxn.processor.internal.cluster;

import io.github.kafkatxn.internal.topic.OffsetsByTopicId;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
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
    /** Brokers learn about a new topic within this time, so an id reported for longer is current. */
    private static final Duration PROPAGATION = Duration.ofSeconds(2);

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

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
        this.offsetsByTopicId = new OffsetsByTopicId(lane.settings.consumerProperties);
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
        return before == null ? cluster.hasSeenOlderTopic(topic, id) : isOther(before, id);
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
     * Fetches the ids of topics. If a topic seems to be recreated, the broker may have old metadata. The new id then
     * counts only if the brokers report it for two seconds.
     *
     * @param topics their names
     * @param limit how long to wait for an answer at most
     * @return the id of each topic, or empty if it does not exist; without topics whose id is not certain
     */
    public Map<String, Optional<Uuid>> ids(Collection<String> topics, Duration limit) throws InterruptedException {
        Map<String, Optional<Uuid>> ids = cluster.topicIds(topics, limit);
        Map<String, Uuid> changed = changed(ids);
        long start = lane.now();
        while (!changed.isEmpty() && lane.now() - start < PROPAGATION.toNanos()) {
            if (!lane.stop.pause(CHECK_INTERVAL)) {
                ids.keySet().removeAll(changed.keySet());
                return ids;
            }
            Map<String, Optional<Uuid>> again = cluster.topicIds(changed.keySet(), limit);
            ids.keySet()
                    .removeIf(topic -> changed.containsKey(topic) && !Objects.equals(ids.get(topic), again.get(topic)));
            changed.keySet().retainAll(ids.keySet());
        }
        return ids;
    }

    private Map<String, Uuid> changed(Map<String, Optional<Uuid>> ids) {
        Map<String, Uuid> changed = new HashMap<>();
        ids.forEach((topic, id) -> id.filter(now -> isRecreated(topic, now)).ifPresent(now -> changed.put(topic, now)));
        return changed;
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

    /** {@return whether two ids are of different topics; a cluster without topic ids reports zero} */
    public static boolean isOther(Uuid one, Uuid other) {
        return !one.equals(other) && !one.equals(Uuid.ZERO_UUID) && !other.equals(Uuid.ZERO_UUID);
    }
}
