package io.github.kafkatxn.internal.group;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;

/**
 * Runs Kafka's cooperative assignor once for all input topics, and once for each retry or replay topic.
 *
 * <p>Run once for all topics, Kafka's assignor balances only the sum of their partitions. Retry and replay topics are
 * usually empty, so a member that gets only their partitions has no work. The inputs stay together, because 300 input
 * topics with one partition each would otherwise all go to one member.
 *
 * <p>The protocol and its name are Kafka's. So members with Kafka's class can be in the same group, and the class of
 * the group's leader decides. This class is public, because Kafka's consumer creates it.
 */
public final class InputsFirstAssignor extends CooperativeStickyAssignor implements Configurable {
    /** The consumer property whose value is the collection of the retry and replay topics. */
    static final String OWN_TOPICS = "kafkatxn.own.topics";

    /** Names the pass for the input topics. No topic has this name. */
    private static final String INPUTS = "";

    private Collection<?> ownTopics = Set.of();

    @Override
    public void configure(Map<String, ?> properties) {
        if (properties.get(OWN_TOPICS) instanceof Collection<?> topics) {
            ownTopics = topics;
        }
    }

    /** Each pass gets the whole subscriptions. Kafka's assignor ignores the topics that are not in its metadata. */
    @Override
    public GroupAssignment assign(Cluster cluster, GroupSubscription group) {
        Map<String, List<PartitionInfo>> passes = cluster.topics().stream()
                .flatMap(topic -> cluster.partitionsForTopic(topic).stream())
                .collect(Collectors.groupingBy(each -> ownTopics.contains(each.topic()) ? each.topic() : INPUTS));
        Map<String, List<TopicPartition>> assigned = new HashMap<>();
        for (List<PartitionInfo> partitions : passes.values()) {
            super.assign(new Cluster(null, cluster.nodes(), partitions, Set.of(), Set.of()), group)
                    .groupAssignment()
                    .forEach((member, part) -> assigned.computeIfAbsent(member, _ -> new ArrayList<>())
                            .addAll(part.partitions()));
        }
        return new GroupAssignment(group.groupSubscription().keySet().stream()
                .collect(Collectors.toMap(
                        member -> member, member -> new Assignment(assigned.getOrDefault(member, List.of())))));
    }
}
