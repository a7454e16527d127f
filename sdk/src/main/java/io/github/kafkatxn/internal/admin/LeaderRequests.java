package io.github.kafkatxn.internal.admin;

import io.github.kafkatxn.internal.time.Deadline;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.LeaderNotAvailableException;

/**
 * Sends one request to each leader of some partitions. It leaves out the partitions without a leader, for which the
 * admin client would send thousands of metadata requests per second.
 *
 * @param topics contains the topic of each partition
 */
record LeaderRequests(Requests requests, Answers<String, TopicDescription> topics, Deadline deadline) {

    /** @param call receives the partitions that have a leader */
    <V> Answers<TopicPartition, V> send(
            Collection<TopicPartition> partitions,
            BiFunction<Admin, List<TopicPartition>, Map<TopicPartition, KafkaFuture<V>>> call) {
        List<TopicPartition> asked = List.copyOf(partitions);
        Answer<Answers<TopicPartition, V>> sent = topics.settled().map(all -> {
            Map<String, TopicDescription> described = all.values();
            List<TopicPartition> led = asked.stream()
                    .filter(partition -> {
                        TopicDescription topic = described.get(partition.topic());
                        return topic != null && hasLeader(topic, partition.partition());
                    })
                    .toList();
            return requests.many(led, deadline, admin -> call.apply(admin, led));
        });
        return requests.derive(
                asked,
                deadline,
                partition -> topics.of(partition.topic()).then(topic -> {
                    if (!hasLeader(topic, partition.partition())) {
                        throw new LeaderNotAvailableException("the partition " + partition + " has no leader");
                    }
                    return sent.then(answers -> answers.of(partition));
                }));
    }

    private static boolean hasLeader(TopicDescription topic, int partition) {
        Node leader = partition < topic.partitions().size()
                ? topic.partitions().get(partition).leader()
                : null;
        return leader != null && !leader.isEmpty();
    }
}
