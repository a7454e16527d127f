package io.github.kafkatxn.processor;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;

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

    /** {@return whether two ids are of different topics; a cluster without topic ids reports zero} */
    static boolean isOther(Uuid one, Uuid other) {
        return !one.equals(other) && !one.equals(Uuid.ZERO_UUID) && !other.equals(Uuid.ZERO_UUID);
    }
}
