package io.github.kafkatxn.processor;

import io.github.kafkatxn.internal.client.Bootstrap;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Recognises that an input topic was deleted and created again. Its old offsets then point to records of the new topic
 * that were never processed, and neither the consumer nor the broker reports that. Only the topic id differs.
 *
 * <p>Thread-safe.
 */
final class RecreatedTopicDetector {
    /** Brokers learn about a new topic within this time, so an id reported for longer is current. */
    private static final Duration PROPAGATION = Duration.ofSeconds(2);

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

    private final AdminQueries cluster;
    private final StopSignal stop;

    /** The id with which this lane has last committed offsets of each topic. */
    private final Map<String, Uuid> committed = new ConcurrentHashMap<>();

    RecreatedTopicDetector(AdminQueries cluster, StopSignal stop) {
        this.cluster = cluster;
        this.stop = stop;
    }

    /** This lane has committed offsets of a topic. */
    void committed(String topic, Uuid id) {
        if (!id.equals(Uuid.ZERO_UUID) && !id.equals(committed.get(topic))) {
            committed.put(topic, id);
        }
    }

    /** {@return whether the last commit of this lane was for another topic with the same name} */
    boolean differsFromLastCommit(String topic, Uuid id) {
        Uuid before = committed.get(topic);
        return before != null && isOther(before, id);
    }

    /**
     * Fetches the ids of topics. If an id differs from the one for which this lane has committed offsets, the broker
     * may have old metadata. The new id then counts only if the brokers report it for two seconds.
     *
     * @param topics their names
     * @param limit how long to wait for an answer at most
     * @return the id of each topic, or empty if it does not exist; without topics whose id is not certain
     */
    Map<String, Optional<Uuid>> ids(Collection<String> topics, Duration limit) throws InterruptedException {
        Map<String, Optional<Uuid>> ids = cluster.topicIds(topics, limit);
        Map<String, Uuid> changed = changed(ids);
        long start = System.nanoTime();
        while (!changed.isEmpty() && System.nanoTime() - start < PROPAGATION.toNanos()) {
            if (!stop.pause(CHECK_INTERVAL)) {
                ids.keySet().removeAll(changed.keySet());
                return ids;
            }
            Map<String, Optional<Uuid>> again = cluster.topicIds(changed.keySet(), limit);
            changed.keySet().removeIf(topic -> !Objects.equals(ids.get(topic), again.get(topic)));
            again.forEach((topic, id) -> {
                if (!changed.containsKey(topic)) {
                    ids.remove(topic);
                }
            });
        }
        return ids;
    }

    private Map<String, Uuid> changed(Map<String, Optional<Uuid>> ids) {
        Map<String, Uuid> changed = new HashMap<>();
        ids.forEach((topic, id) ->
                id.filter(now -> differsFromLastCommit(topic, now)).ifPresent(now -> changed.put(topic, now)));
        return changed;
    }

    /**
     * Fetches the group's offsets for topics that were created again. A broker keeps an offset of the old topic if its
     * commit overlaps the deletion, and omits that offset only from the response to a request with topic ids. Only a
     * consumer with {@code group.protocol=consumer} sends such a request. This one does not join the group.
     *
     * @return the offset of each partition, or null for a partition without one
     */
    static Map<TopicPartition, OffsetAndMetadata> offsetsOfNewTopics(
            Settings settings, Set<TopicPartition> partitions) {
        Map<String, Object> properties = Bootstrap.connectionProperties(settings.consumerProperties);
        properties.remove(ConsumerConfig.CLIENT_ID_CONFIG);
        properties.put(ConsumerConfig.GROUP_ID_CONFIG, settings.groupId);
        properties.put(ConsumerConfig.GROUP_PROTOCOL_CONFIG, "consumer");
        properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
        properties.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
        var consumer = Bootstrap.create(
                properties,
                () -> new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
        try {
            consumer.assign(partitions);
            // This call waits for the metadata. Without it, the consumer would use the names of the topics.
            consumer.beginningOffsets(partitions, CALL_TIMEOUT);
            return consumer.committed(partitions, CALL_TIMEOUT);
        } finally {
            consumer.close(CloseOptions.timeout(Duration.ZERO));
        }
    }

    /** {@return whether two ids are of different topics; a cluster without topic ids reports zero} */
    static boolean isOther(Uuid one, Uuid other) {
        return !one.equals(other) && !one.equals(Uuid.ZERO_UUID) && !other.equals(Uuid.ZERO_UUID);
    }
}
