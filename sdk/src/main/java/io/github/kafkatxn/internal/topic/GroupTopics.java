package io.github.kafkatxn.internal.topic;

import io.github.kafkatxn.internal.admin.Answer;
import io.github.kafkatxn.internal.admin.Answer.Kind;
import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.time.Deadline;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/**
 * The topics of a consumer group or a share group, as its coordinator knows them. The coordinator omits the offsets of
 * topics that the principal may not describe.
 *
 * @param share whether it is a share group
 * @param state {@code DEAD} if the group does not exist
 * @param members the number of members
 * @param assigned the topics of the members' partitions
 * @param committed the topics for which the group has offsets
 */
public record GroupTopics(boolean share, GroupState state, int members, Set<String> assigned, Set<String> committed) {

    /**
     * Asks the coordinator.
     *
     * @throws KafkaException if the coordinator refuses, or does not answer in time
     */
    public static GroupTopics read(ClusterAdmin admin, String group, Deadline deadline) {
        return ofConsumerGroup(admin, group, deadline)
                .unless(Kind.MISSING)
                .or(() -> ofShareGroup(admin, group, deadline).unless(Kind.MISSING, Kind.NOT_SUPPORTED))
                .orElse(new GroupTopics(false, GroupState.DEAD, 0, Set.of(), Set.of()));
    }

    /** {@return whether the group has members or offsets} */
    public boolean exists() {
        return members > 0 || !committed.isEmpty();
    }

    /** {@return the topics with an assignment or an offset} */
    public SortedSet<String> all() {
        SortedSet<String> all = new TreeSet<>(assigned);
        all.addAll(committed);
        return all;
    }

    /**
     * {@return the topics that the group reads} Offsets outlive a subscription, so settled assignments overrule them.
     */
    public SortedSet<String> current() {
        return state == GroupState.STABLE && !assigned.isEmpty() ? new TreeSet<>(assigned) : all();
    }

    private static Answer<GroupTopics> ofConsumerGroup(ClusterAdmin admin, String group, Deadline deadline) {
        return admin.groups()
                .describe(group, false, deadline)
                .then(description -> admin.groups()
                        .offsets(group, deadline)
                        .map(offsets -> new GroupTopics(
                                false,
                                description.groupState(),
                                description.members().size(),
                                topics(description.members().stream()
                                        .flatMap(member -> member.assignment().topicPartitions().stream())),
                                topics(offsets.keySet().stream()))));
    }

    private static Answer<GroupTopics> ofShareGroup(ClusterAdmin admin, String group, Deadline deadline) {
        return admin.groups()
                .describeShareGroup(group, false, deadline)
                .then(description -> admin.groups()
                        .sharePartitions(group, deadline)
                        .map(partitions -> new GroupTopics(
                                true,
                                description.groupState(),
                                description.members().size(),
                                topics(description.members().stream()
                                        .flatMap(member -> member.assignment().topicPartitions().stream())),
                                topics(partitions.stream()))));
    }

    private static Set<String> topics(Stream<TopicPartition> partitions) {
        return partitions.map(TopicPartition::topic).collect(Collectors.toUnmodifiableSet());
    }
}
