package io.github.kafkatxn.deadletter.internal;

import io.github.kafkatxn.deadletter.DeadLettersException.Kind;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;

/**
 * The dead-letter topic at the beginning of a call. The keys of the maps are partitions.
 *
 * @param replayedBefore the committed offsets of {@link LetterSettings#replayedByGroup()}
 */
record LetterTopic(
        TopicDescription description,
        Map<Integer, Long> starts,
        Map<Integer, Long> ends,
        Map<Integer, Long> replayedBefore) {

    static LetterTopic read(LetterSettings settings, LetterClients clients) {
        String name = settings.deadLetterTopic();
        TopicDescription topic = clients.describe(name);
        if (topic == null) {
            throw LetterFailures.of(
                    Kind.CONFIGURATION,
                    "The dead-letter topic " + name + " does not exist. Check its name, or create it");
        }
        String group = settings.replayedByGroup();
        int partitions = topic.partitions().size();
        Map<Integer, Long> committed =
                group == null ? Map.of() : committed(clients, group, LetterClients.partitions(name, partitions));
        Map<Integer, Long> ends = clients.offsets(name, partitions, OffsetSpec.latest());
        committed.forEach((partition, offset) -> {
            if (offset > ends.getOrDefault(partition, 0L)) {
                throw LetterFailures.of(
                        Kind.CONFIGURATION,
                        "The group " + group + " has the offset " + offset + " for " + name + "-" + partition
                                + ", which is after the end of that partition. Correct or delete it with"
                                + " kafka-consumer-groups.sh");
            }
        });
        return new LetterTopic(topic, clients.offsets(name, partitions, OffsetSpec.earliest()), ends, committed);
    }

    String id() {
        return description.topicId().toString();
    }

    private static Map<Integer, Long> committed(LetterClients clients, String group, List<TopicPartition> partitions) {
        Map<Integer, Long> offsets = new HashMap<>();
        clients.await(
                        "fetch the offsets of the group " + group,
                        deadline -> clients.admin
                                .groups()
                                .stableOffsets(group, partitions, deadline)
                                .all())
                .forEach((partition, offset) ->
                        offset.ifPresent(found -> offsets.put(partition.partition(), found.offset())));
        return offsets;
    }
}
