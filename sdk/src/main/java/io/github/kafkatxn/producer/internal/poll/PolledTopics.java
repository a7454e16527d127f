package io.github.kafkatxn.producer.internal.poll;

import io.github.kafkatxn.internal.client.ConsumerState;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.kafka.common.ClusterResource;
import org.apache.kafka.common.ClusterResourceListener;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** The ids that the topics of a consumer had when it got its positions in them. Only the thread that polls uses it. */
final class PolledTopics {
    private final ConsumerState state;
    private final Map<String, Uuid> ids = new HashMap<>();
    private Set<TopicPartition> assigned = Set.of();

    PolledTopics(ConsumerState state) {
        this.state = state;
    }

    /** An idle topic needs its id too, because the position in it is wrong once it is recreated. */
    void polled(Set<TopicPartition> now, Set<TopicPartition> inTransaction) {
        Supplier<Map<String, Uuid>> ofConsumer = state.topicIds();
        if (ofConsumer == null) {
            return;
        }
        if (!now.equals(assigned)) {
            assigned = now;
            Set<String> used = new HashSet<>();
            now.forEach(partition -> used.add(partition.topic()));
            inTransaction.forEach(partition -> used.add(partition.topic()));
            ids.keySet().retainAll(used);
        }
        now.forEach(partition ->
                ids.computeIfAbsent(partition.topic(), topic -> ofConsumer.get().get(topic)));
    }

    void forget(Set<String> recreated) {
        ids.keySet().removeAll(recreated);
    }

    Map<String, Uuid> ids() {
        return ids;
    }

    /** Reports the cluster of the consumer, unless it hides that. */
    void reportCluster(ClusterResourceListener listener) {
        Supplier<ClusterResource> cluster = state.cluster();
        if (cluster != null) {
            listener.onUpdate(cluster.get());
        }
    }
}
