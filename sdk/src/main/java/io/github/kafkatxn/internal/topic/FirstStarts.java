package io.github.kafkatxn.internal.topic;

import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.group.FirstStart;
import io.github.kafkatxn.internal.time.Deadline;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the {@link FirstStart} of input topics until it is complete. Thread-safe.
 *
 * @param <P> an assigned partition
 */
public final class FirstStarts<P> {
    /** The id is null if no broker has described the topic. */
    public record TopicId(String name, @Nullable Uuid id) {}

    private final Map<TopicId, CompletableFuture<FirstStart>> known = new HashMap<>();
    private final ClusterAdmin admin;
    private final String groupId;
    private final Function<P, TopicId> topicOf;
    private final Predicate<TopicId> startsAtEnd;

    /** The predicate says whether {@code auto.offset.reset=latest} applies to a topic. */
    public FirstStarts(
            ClusterAdmin admin, String groupId, Function<P, TopicId> topicOf, Predicate<TopicId> startsAtEnd) {
        this.admin = admin;
        this.groupId = groupId;
        this.topicOf = topicOf;
        this.startsAtEnd = startsAtEnd;
    }

    /** Asks for the topics of all these partitions at once. Does not wait for the responses. */
    public synchronized Map<P, CompletableFuture<FirstStart>> of(Collection<P> partitions) {
        Map<P, TopicId> topics = new HashMap<>();
        partitions.forEach(partition -> topics.put(partition, topicOf.apply(partition)));
        Set<TopicId> limited = topics.values().stream().filter(startsAtEnd).collect(Collectors.toSet());
        fetch(limited.stream().filter(topic -> isOutdated(known.get(topic))).toList());
        Map<P, CompletableFuture<FirstStart>> starts = new HashMap<>();
        topics.forEach((partition, topic) -> starts.put(
                partition,
                limited.contains(topic)
                        ? Objects.requireNonNull(known.get(topic))
                        : CompletableFuture.completedFuture(FirstStart.COMPLETE)));
        return starts;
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
        Deadline deadline = Deadline.in(ResetOffsets.CALL_TIMEOUT);
        var described =
                admin.topics().describe(topics.stream().map(TopicId::name).toList(), deadline);
        var committed = admin.groups().offsets(groupId, deadline).map(FirstStarts::byTopic);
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
