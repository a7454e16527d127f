package io.github.kafkatxn.loop.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** A consumer with {@code auto.offset.reset=none}. Like Kafka's, it never returns a record twice without a seek. */
final class ModelConsumer extends MockConsumer<String, String> {
    final Map<TopicPartition, ModelPartition> assigned = new LinkedHashMap<>();
    final Map<TopicPartition, Long> positions = new HashMap<>();
    private final Set<TopicPartition> paused = new HashSet<>();
    private final SplittableRandom random;

    ModelConsumer(SplittableRandom random) {
        super("none");
        this.random = random;
    }

    void drop(TopicPartition partition) {
        assigned.remove(partition);
        positions.remove(partition);
        paused.remove(partition);
    }

    /**
     * Fetches some of the missing offsets, but none while one of them is unstable. Returns the invalid positions, with
     * -1 if the group has no offset.
     */
    Map<TopicPartition, Long> updatePositions() {
        Map<TopicPartition, Long> invalid = new LinkedHashMap<>();
        boolean stable =
                assigned.values().stream().noneMatch(each -> each.unstable && !positions.containsKey(each.name));
        assigned.forEach((name, partition) -> {
            Long position = positions.get(name);
            if (position == null && stable && random.nextBoolean()) {
                OffsetAndMetadata offset = partition.stale != null ? partition.stale : partition.committed;
                (offset == null ? invalid : positions).put(name, offset == null ? -1 : offset.offset());
            } else if (position != null
                    && position < partition.start
                    && (!paused.contains(name) || random.nextInt(8) == 0)) {
                invalid.put(name, position);
            }
        });
        return invalid;
    }

    ConsumerRecords<String, String> fetch() {
        Map<TopicPartition, List<ConsumerRecord<String, String>>> records = new HashMap<>();
        Map<TopicPartition, OffsetAndMetadata> next = new HashMap<>();
        assigned.forEach((name, partition) -> {
            long from = positions.getOrDefault(name, partition.end);
            long to = Math.min(partition.end, from + random.nextInt(6));
            if (to > from && !paused.contains(name)) {
                partition
                        .records
                        .subSet(from, to)
                        .forEach(offset -> records.computeIfAbsent(name, _ -> new ArrayList<>())
                                .add(new ConsumerRecord<>(name.topic(), name.partition(), offset, "", "")));
                next.put(name, new OffsetAndMetadata(to));
                positions.put(name, to);
            }
        });
        return new ConsumerRecords<>(records, next);
    }

    @Override
    public synchronized void seek(TopicPartition partition, OffsetAndMetadata offset) {
        assertThat(assigned).containsKey(partition);
        positions.put(partition, offset.offset());
    }

    @Override
    public synchronized void pause(Collection<TopicPartition> partitions) {
        assertThat(assigned.keySet()).containsAll(partitions);
        paused.addAll(partitions);
    }

    @Override
    public synchronized void resume(Collection<TopicPartition> partitions) {
        assertThat(assigned.keySet()).containsAll(partitions);
        paused.removeAll(partitions);
    }
}
