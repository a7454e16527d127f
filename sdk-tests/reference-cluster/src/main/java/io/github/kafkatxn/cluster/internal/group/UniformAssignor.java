package io.github.kafkatxn.cluster.internal.group;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;

/**
 * Gives all members the same number of partitions, as far as their subscriptions allow, and keeps existing assignments
 * if possible. A partition only moves to a member that has at least two partitions fewer than the current owner.
 */
final class UniformAssignor implements Assignor {

    @Override
    public Map<String, Set<AssignedPartition>> assign(
            Map<String, MemberSubscription> members, Map<Uuid, Integer> topics) {
        Map<String, Set<AssignedPartition>> result = new TreeMap<>();
        Map<AssignedPartition, String> owners = new HashMap<>();
        members.forEach((id, member) -> {
            Set<AssignedPartition> kept = new TreeSet<>(member.current());
            kept.removeIf(partition -> !member.topics().contains(partition.topicId())
                    || partition.partition() >= topics.getOrDefault(partition.topicId(), 0)
                    || owners.putIfAbsent(partition, id) != null);
            result.put(id, kept);
        });
        for (AssignedPartition partition : all(topics)) {
            if (!owners.containsKey(partition)) {
                leastLoaded(partition, members, result).ifPresent(id -> {
                    owners.put(partition, id);
                    partitionsOf(result, id).add(partition);
                });
            }
        }
        while (moveOne(members, result)) {
            // Each move makes two members more equal, so the loop ends.
        }
        return result;
    }

    private static boolean moveOne(
            Map<String, MemberSubscription> members, Map<String, Set<AssignedPartition>> result) {
        List<String> mostLoadedFirst = new ArrayList<>(result.keySet());
        mostLoadedFirst.sort(
                Comparator.comparingInt(id -> -partitionsOf(result, id).size()));
        for (String from : mostLoadedFirst) {
            for (AssignedPartition partition : List.copyOf(partitionsOf(result, from))) {
                Optional<String> to = leastLoaded(partition, members, result);
                if (to.isPresent()
                        && partitionsOf(result, to.get()).size() + 1
                                < partitionsOf(result, from).size()) {
                    partitionsOf(result, from).remove(partition);
                    partitionsOf(result, to.get()).add(partition);
                    return true;
                }
            }
        }
        return false;
    }

    private static Optional<String> leastLoaded(
            AssignedPartition partition,
            Map<String, MemberSubscription> members,
            Map<String, Set<AssignedPartition>> result) {
        return result.keySet().stream()
                .filter(id -> Optional.ofNullable(members.get(id))
                        .filter(member -> member.topics().contains(partition.topicId()))
                        .isPresent())
                .min(Comparator.comparingInt(id -> partitionsOf(result, id).size()));
    }

    private static Set<AssignedPartition> partitionsOf(Map<String, Set<AssignedPartition>> result, String id) {
        return result.computeIfAbsent(id, _ -> new TreeSet<>());
    }

    private static List<AssignedPartition> all(Map<Uuid, Integer> topics) {
        List<AssignedPartition> all = new ArrayList<>();
        new TreeMap<>(topics).forEach((topic, count) -> {
            for (int i = 0; i < count; i++) {
                all.add(new AssignedPartition(topic, i));
            }
        });
        return all;
    }
}
