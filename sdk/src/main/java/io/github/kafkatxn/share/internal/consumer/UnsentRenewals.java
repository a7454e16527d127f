package io.github.kafkatxn.share.internal.consumer;

import io.github.kafkatxn.internal.client.ShareConsumerInternals;
import io.github.kafkatxn.internal.client.ShareConsumerInternals.PartitionAcknowledgements;
import io.github.kafkatxn.share.internal.strict.RecordPosition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicIdPartition;
import org.jspecify.annotations.Nullable;

/**
 * Keeps each {@code RENEW} in the consumer until a poll or commit sends it, because a transaction cannot renew locks.
 * Only the thread of the consumer calls it.
 */
final class UnsentRenewals {
    private final Map<RecordPosition, Acknowledger> renewals = new HashMap<>();

    void acknowledge(RecordPosition position, AcknowledgeType type, Acknowledger record) {
        record.acknowledge(type);
        if (type == AcknowledgeType.RENEW) {
            renewals.put(position, record);
        } else {
            renewals.remove(position);
        }
    }

    void sent() {
        renewals.clear();
    }

    /** Removes all acknowledgements from the client, except for the renewals. */
    <K, V> Map<TopicIdPartition, PartitionAcknowledgements<K, V>> takeOthers(ShareConsumerInternals<K, V> client) {
        // The client gives up only all acknowledgements at once, and would wait forever for the response to a renewal.
        renewals.values().removeIf(record -> !withdraw(record));
        Map<TopicIdPartition, PartitionAcknowledgements<K, V>> all = client.removeAcknowledgements();
        if (renewals.isEmpty()) {
            return all;
        }
        client.returnRecords(select(all, renewals::containsKey));
        renewals.values().forEach(record -> record.acknowledge(AcknowledgeType.RENEW));
        return select(all, position -> !renewals.containsKey(position));
    }

    /** {@return false if a poll or a commit has sent the renewal before it threw an exception} */
    private static boolean withdraw(Acknowledger renewal) {
        try {
            renewal.acknowledge(AcknowledgeType.RELEASE);
            return true;
        } catch (IllegalStateException _) {
            return false;
        }
    }

    private static <K, V> Map<TopicIdPartition, PartitionAcknowledgements<K, V>> select(
            Map<TopicIdPartition, PartitionAcknowledgements<K, V>> all, Predicate<RecordPosition> wanted) {
        Map<TopicIdPartition, PartitionAcknowledgements<K, V>> selected = new HashMap<>();
        all.forEach((partition, of) -> {
            SortedMap<Long, @Nullable AcknowledgeType> types = new TreeMap<>(of.types());
            types.keySet()
                    .removeIf(offset ->
                            !wanted.test(new RecordPosition(partition.topic(), partition.partition(), offset)));
            List<ConsumerRecord<K, V>> records = of.records().stream()
                    .filter(record -> types.containsKey(record.offset()))
                    .toList();
            if (!types.isEmpty()) {
                selected.put(partition, new PartitionAcknowledgements<>(of.node(), types, records));
            }
        });
        return selected;
    }
}
