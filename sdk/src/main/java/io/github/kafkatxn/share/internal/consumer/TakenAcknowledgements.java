package io.github.kafkatxn.share.internal.consumer;

import io.github.kafkatxn.internal.client.ShareConsumerInternals.PartitionAcknowledgements;
import io.github.kafkatxn.share.internal.strict.AcknowledgementHistory;
import io.github.kafkatxn.share.internal.strict.AcknowledgementHistory.TakenSet;
import io.github.kafkatxn.share.internal.strict.RecordPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The contents of one {@code ShareAcknowledgements}. Thread-safe. */
public final class TakenAcknowledgements {
    private static final byte GAP = 0;

    private final Map<TopicIdPartition, List<AcknowledgementBatch>> batches;
    private final Map<TopicIdPartition, ? extends PartitionAcknowledgements<?, ?>> taken;
    private final Acquisitions acquisitions;
    private final @Nullable TakenSet history;

    /** The acquisitions that these acknowledgements belong to. */
    private final List<ConsumerRecord<?, ?>> acquired = new ArrayList<>();

    TakenAcknowledgements(
            Map<TopicIdPartition, ? extends PartitionAcknowledgements<?, ?>> taken,
            Acquisitions acquisitions,
            @Nullable AcknowledgementHistory history) {
        this.taken = Map.copyOf(taken);
        this.acquisitions = acquisitions;
        this.history = history == null ? null : history.take(positions(taken));
        taken.forEach(this::addAcquisitions);
        acquired.forEach(acquisitions::watch);
        Map<TopicIdPartition, List<AcknowledgementBatch>> all = new HashMap<>();
        taken.forEach((partition, of) -> all.put(partition, batches(of.types())));
        this.batches = Map.copyOf(all);
    }

    private static Set<RecordPosition> positions(
            Map<TopicIdPartition, ? extends PartitionAcknowledgements<?, ?>> taken) {
        Set<RecordPosition> positions = new HashSet<>();
        taken.forEach((partition, of) -> of.types()
                .keySet()
                .forEach(
                        offset -> positions.add(new RecordPosition(partition.topic(), partition.partition(), offset))));
        return positions;
    }

    /** A record that the consumer could not deserialize has no object, so it gets an empty one. */
    private void addAcquisitions(TopicIdPartition partition, PartitionAcknowledgements<?, ?> of) {
        Map<Long, ConsumerRecord<?, ?>> readable = new HashMap<>();
        of.records().forEach(record -> readable.put(record.offset(), record));
        of.types().forEach((offset, type) -> {
            if (type != null) {
                acquired.add(readable.computeIfAbsent(
                        offset, _ -> new ConsumerRecord<>(partition.topic(), partition.partition(), offset, "", "")));
            }
        });
    }

    /** {@return the acknowledged offsets of each partition, in ascending order} */
    public Map<TopicIdPartition, List<AcknowledgementBatch>> batches() {
        return batches;
    }

    /** {@return the number of acknowledged records, without gaps} */
    public int records() {
        return acquired.size();
    }

    /** {@return whether there is no acknowledgement} */
    public boolean isEmpty() {
        return batches.isEmpty();
    }

    /**
     * {@return the partitions of the acknowledged records that a later poll has returned again} That happens after a
     * lock has expired. Unless the set is empty, a transaction refuses these acknowledgements, because it could
     * otherwise commit the outputs of both deliveries.
     */
    public Set<TopicPartition> redeliveredPartitions() {
        return acquired.stream()
                .filter(acquisitions::isOutdated)
                .map(record -> new TopicPartition(record.topic(), record.partition()))
                .collect(Collectors.toUnmodifiableSet());
    }

    Map<TopicIdPartition, ? extends PartitionAcknowledgements<?, ?>> taken() {
        return taken;
    }

    /** {@return null for the acknowledgements of a loop or processor} */
    public @Nullable TakenSet history() {
        return history;
    }

    boolean isFrom(Acquisitions ofConsumer) {
        return acquisitions == ofConsumer;
    }

    private static List<AcknowledgementBatch> batches(SortedMap<Long, ? extends @Nullable AcknowledgeType> types) {
        List<AcknowledgementBatch> batches = new ArrayList<>();
        List<Byte> run = new ArrayList<>();
        long first = 0;
        for (Map.Entry<Long, ? extends @Nullable AcknowledgeType> entry : types.entrySet()) {
            long offset = entry.getKey();
            if (!run.isEmpty() && offset != first + run.size()) {
                batches.add(batch(first, run));
                run = new ArrayList<>();
            }
            if (run.isEmpty()) {
                first = offset;
            }
            AcknowledgeType type = entry.getValue();
            run.add(type == null ? GAP : type.id);
        }
        if (!run.isEmpty()) {
            batches.add(batch(first, run));
        }
        return List.copyOf(batches);
    }

    private static AcknowledgementBatch batch(long first, List<Byte> types) {
        boolean uniform = types.stream().distinct().count() == 1;
        return new AcknowledgementBatch(first, first + types.size() - 1, uniform ? types.subList(0, 1) : types);
    }
}
