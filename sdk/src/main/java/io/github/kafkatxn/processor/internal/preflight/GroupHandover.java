package io.github.kafkatxn.processor.internal.preflight;

import io.github.kafkatxn.internal.admin.Answer.Kind;
import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.processor.OutageException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;

/**
 * Decides whether a renamed group continues exactly where its former groups have stopped. It gets their positions, but
 * not their stored outputs. So they must have ended, must have committed in Kafka all that they have applied, and must
 * have given it their offsets. Thread-safe.
 */
public final class GroupHandover {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /**
     * @param obstacle what is missing before the group may apply the topics
     * @param positions the positions of each former group in these topics and in the retry topics. It omits other topic
     *     ids, because the former group may still be running in another cluster
     * @param withOffset the partitions for which this group has an offset in Kafka
     */
    record Result(
            Optional<String> obstacle,
            Map<String, Map<TopicIdPartition, Long>> positions,
            Set<TopicPartition> withOffset) {}

    private final String group;
    private final Set<String> retryTopics;
    private final boolean startsAtEarliest;
    private final Function<Duration, ClientSettings> client;

    /**
     * @param retryTopics also the replay topic
     * @param client the settings of an admin client with a timeout
     */
    public GroupHandover(
            String group,
            Set<String> retryTopics,
            boolean startsAtEarliest,
            Function<Duration, ClientSettings> client) {
        this.group = group;
        this.retryTopics = retryTopics;
        this.startsAtEarliest = startsAtEarliest;
        this.client = client;
    }

    /**
     * Compares the groups for these input topics.
     *
     * @param begun the partitions in which this group has a position
     * @param former the positions of each former group
     * @throws OutageException if the brokers do not answer
     */
    Result examine(Set<String> topics, Set<TopicIdPartition> begun, Map<String, Map<TopicIdPartition, Long>> former) {
        Set<String> read = new HashSet<>(topics);
        read.addAll(retryTopics);
        try (ClusterAdmin admin = ClusterAdmin.open(client.apply(TIMEOUT))) {
            Deadline deadline = Deadline.in(TIMEOUT);
            Map<String, TopicDescription> existing =
                    admin.topics().describe(read, deadline).unless(Kind.MISSING);
            Map<String, Map<TopicIdPartition, Long>> here = new HashMap<>();
            former.forEach((old, positions) -> {
                Map<TopicIdPartition, Long> kept = new HashMap<>(positions);
                kept.keySet().removeIf(partition -> !exists(partition, existing));
                here.put(old, kept);
            });
            Map<TopicPartition, Long> own = offsets(admin, group, deadline);
            return new Result(obstacle(admin, topics, existing, own, begun, former, deadline), here, own.keySet());
        } catch (AuthorizationException e) {
            return new Result(
                    Optional.of("allow Describe for the groups and their topics (" + e.getMessage() + ")"),
                    Map.of(),
                    Set.of());
        } catch (KafkaException e) {
            throw new OutageException("Could not compare the offsets of " + group + " and " + former.keySet(), e);
        }
    }

    /**
     * {@return the topics of these partitions that have the same id in this cluster}
     *
     * @throws OutageException if the brokers do not answer
     */
    Set<String> topicsHere(Set<TopicIdPartition> partitions) {
        try (ClusterAdmin admin = ClusterAdmin.open(client.apply(TIMEOUT))) {
            return topicsHere(admin, partitions, Deadline.in(TIMEOUT));
        } catch (KafkaException e) {
            throw new OutageException("Could not describe the topics of the group " + group, e);
        }
    }

    private Optional<String> obstacle(
            ClusterAdmin admin,
            Set<String> topics,
            Map<String, TopicDescription> existing,
            Map<TopicPartition, Long> own,
            Set<TopicIdPartition> begun,
            Map<String, Map<TopicIdPartition, Long>> former,
            Deadline deadline) {
        Map<TopicPartition, Long> committed = new HashMap<>();
        Map<TopicPartition, Long> finished = new HashMap<>();
        Set<String> recreated = new HashSet<>(topics);
        recreated.retainAll(existing.keySet());
        for (var each : former.entrySet()) {
            String old = each.getKey();
            if (hasMembers(admin, old, deadline)) {
                return Optional.of("stop the instances of " + old);
            }
            Map<TopicPartition, Long> offsets = offsets(admin, old, deadline);
            for (var position : each.getValue().entrySet()) {
                TopicPartition partition = position.getKey().topicPartition();
                if (!exists(position.getKey(), existing)) {
                    continue;
                }
                recreated.remove(partition.topic());
                if (position.getValue() < 0) {
                    continue;
                }
                // The brokers delete the offsets of the former group after some days.
                if (offsets.getOrDefault(partition, own.getOrDefault(partition, 0L)) < position.getValue()) {
                    return Optional.of("start and stop " + old + " once more, because it has applied " + partition
                            + " up to offset " + position.getValue() + ", but has no such offset in Kafka");
                }
                finished.merge(partition, position.getValue(), Math::max);
            }
            offsets.forEach((partition, offset) -> committed.merge(partition, offset, Math::max));
        }
        // A group with a position in this cluster has not moved unnoticed. So a topic with another id was recreated.
        if (!recreated.isEmpty() && topicsHere(admin, begun, deadline).isEmpty()) {
            String step = begun.isEmpty()
                    ? "first let the old group apply a record of " + recreated
                    : "treat the old group as a second group until " + group + " has applied a record in this cluster";
            return Optional.of(step + ", because the old positions belong to a deleted topic or to another cluster");
        }
        committed.forEach((partition, offset) -> finished.merge(partition, offset, Math::max));
        return finished.entrySet().stream()
                .filter(end -> topics.contains(end.getKey().topic()))
                .filter(end -> {
                    long offset = own.getOrDefault(end.getKey(), startsAtEarliest ? 0L : -1L);
                    // A later offset can be one that the processor has committed at its own start.
                    boolean skips = offset > end.getValue() && !startsAtEarliest && committed.containsKey(end.getKey());
                    return offset < end.getValue() || skips;
                })
                .findFirst()
                .map(end -> "give the group " + group + " the offsets of the old one, such as " + end.getValue()
                        + " for " + end.getKey());
    }

    private static Set<String> topicsHere(ClusterAdmin admin, Set<TopicIdPartition> partitions, Deadline deadline) {
        Set<String> topics = partitions.stream().map(TopicIdPartition::topic).collect(Collectors.toSet());
        Map<String, TopicDescription> existing =
                admin.topics().describe(topics, deadline).unless(Kind.MISSING, Kind.NOT_ALLOWED);
        return partitions.stream()
                .filter(partition -> exists(partition, existing))
                .map(TopicIdPartition::topic)
                .collect(Collectors.toSet());
    }

    private static boolean exists(TopicIdPartition partition, Map<String, TopicDescription> existing) {
        TopicDescription topic = existing.get(partition.topic());
        return topic != null && topic.topicId().equals(partition.topicId());
    }

    private static boolean hasMembers(ClusterAdmin admin, String group, Deadline deadline) {
        return admin.groups()
                .describe(group, false, deadline)
                .unless(Kind.MISSING)
                .filter(described -> !described.members().isEmpty())
                .isPresent();
    }

    private static Map<TopicPartition, Long> offsets(ClusterAdmin admin, String group, Deadline deadline) {
        Map<TopicPartition, OffsetAndMetadata> stored =
                admin.groups().offsets(group, deadline).unless(Kind.MISSING).orElse(Map.of());
        Map<TopicPartition, Long> offsets = new HashMap<>();
        stored.forEach((partition, offset) -> offsets.put(partition, offset.offset()));
        return offsets;
    }
}
