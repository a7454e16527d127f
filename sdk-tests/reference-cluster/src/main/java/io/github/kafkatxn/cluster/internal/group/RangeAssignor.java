package io.github.kafkatxn.cluster.internal.group;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;

/**
 * Assigns neighbouring partitions of a topic to the same member: each subscriber gets one range per topic. The order of
 * members is the same for all topics, so a member gets the same partition numbers of topics with equal partition
 * counts.
 */
final class RangeAssignor implements Assignor {

    @Override
    public Map<String, Set<AssignedPartition>> assign(
            Map<String, MemberSubscription> members, Map<Uuid, Integer> topics) {
        Map<String, Set<AssignedPartition>> result = new TreeMap<>();
        members.keySet().forEach(id -> result.put(id, new TreeSet<>()));
        List<Map.Entry<String, MemberSubscription>> sortedMembers = new ArrayList<>(members.entrySet());
        sortedMembers.sort(Comparator.comparing(RangeAssignor::sortKey));
        topics.forEach((topic, count) -> {
            List<String> subscribers = sortedMembers.stream()
                    .filter(entry -> entry.getValue().topics().contains(topic))
                    .map(Map.Entry::getKey)
                    .toList();
            assignRanges(topic, count, subscribers, result);
        });
        return result;
    }

    private static void assignRanges(
            Uuid topic, int count, List<String> subscribers, Map<String, Set<AssignedPartition>> result) {
        int next = 0;
        for (int i = 0; i < subscribers.size(); i++) {
            int rangeSize = count / subscribers.size() + (i < count % subscribers.size() ? 1 : 0);
            for (int end = next + rangeSize; next < end; next++) {
                result.computeIfAbsent(subscribers.get(i), _ -> new TreeSet<>())
                        .add(new AssignedPartition(topic, next));
            }
        }
    }

    private static String sortKey(Map.Entry<String, MemberSubscription> member) {
        String instanceId = member.getValue().instanceId();
        return instanceId == null ? "1" + member.getKey() : "0" + instanceId;
    }
}
