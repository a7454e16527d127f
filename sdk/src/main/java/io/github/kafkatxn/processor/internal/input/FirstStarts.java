package io.github.kafkatxn.processor.internal.input;

import io.github.kafkatxn.internal.wire.Deadline;
import io.github.kafkatxn.processor.internal.cluster.AdminQueries;
import io.github.kafkatxn.processor.internal.core.PartitionQueue;
import io.github.kafkatxn.processor.internal.rules.FirstStart;
import io.github.kafkatxn.processor.internal.settings.Settings;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the {@link FirstStart} of each named input topic until it is complete, if {@code auto.offset.reset=latest}.
 * Thread-safe.
 */
final class FirstStarts {
    private record TopicId(String name, @Nullable Uuid id) {}

    private final Map<TopicId, CompletableFuture<FirstStart>> known = new HashMap<>();
    private final Settings settings;
    private final AdminQueries cluster;

    FirstStarts(Settings settings, AdminQueries cluster) {
        this.settings = settings;
        this.cluster = cluster;
    }

    /** Asks for all these topics at once. Does not wait for the responses. */
    synchronized Map<PartitionQueue, CompletableFuture<FirstStart>> of(Collection<PartitionQueue> queues) {
        Map<PartitionQueue, TopicId> topics = new HashMap<>();
        queues.forEach(queue -> topics.put(queue, new TopicId(queue.partition.topic(), queue.topicId)));
        Set<TopicId> limited = topics.values().stream().filter(this::isLimited).collect(Collectors.toSet());
        fetch(limited.stream().filter(topic -> isOutdated(known.get(topic))).toList());
        Map<PartitionQueue, CompletableFuture<FirstStart>> starts = new HashMap<>();
        topics.forEach((queue, topic) -> starts.put(
                queue,
                limited.contains(topic)
                        ? Objects.requireNonNull(known.get(topic))
                        : CompletableFuture.completedFuture(FirstStart.COMPLETE)));
        return starts;
    }

    private boolean isLimited(TopicId topic) {
        return settings.offsetReset.isLatest()
                && settings.inputs.named().contains(topic.name)
                && (topic.id == null || !cluster.hasSeenOlderTopic(topic.name, topic.id));
    }

    private static boolean isOutdated(@Nullable CompletableFuture<FirstStart> answer) {
        return answer == null
                || (answer.isDone()
                        && (answer.isCompletedExceptionally() || !answer.join().equals(FirstStart.COMPLETE)));
    }

    private void fetch(List<TopicId> topics) {
        if (topics.isEmpty()) {
            return;
        }
        Deadline deadline = cluster.deadline();
        var described = cluster.admin()
                .topics()
                .describe(topics.stream().map(TopicId::name).toList(), deadline);
        var committed =
                cluster.admin().groups().offsets(settings.groupId, deadline).map(FirstStarts::byTopic);
        var starts = described.then((name, topic) -> committed.map(offsets -> FirstStart.of(
                offsets.getOrDefault(name, Map.of()), topic.partitions().size())));
        topics.forEach(topic -> known.put(topic, starts.of(topic.name).future()));
    }

    private static Map<String, Map<Integer, OffsetAndMetadata>> byTopic(
            Map<TopicPartition, OffsetAndMetadata> offsets) {
        return offsets.entrySet().stream()
                .collect(Collectors.groupingBy(
                        offset -> offset.getKey().topic(),
                        Collectors.toMap(offset -> offset.getKey().partition(), Map.Entry::getValue)));
    }
}
