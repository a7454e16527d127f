package io.github.kafkatxn.producer.internal.pool;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;
import static java.util.stream.Collectors.toSet;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.internals.BuiltInPartitioner;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigDef;

/**
 * Puts the records of each partition next to each other, and keeps their order. The buffer of a pool's producer has
 * room for the record batches of few partitions. If the records alternate between more, KafkaProducer sends each record
 * batch almost empty, and a call of a few megabytes times out.
 */
final class SendOrder {
    /** The default buffer has room for this many record batches. */
    private static final int FEW_RECORDS = 128;

    private static final int ALL_PARTITIONS = -1;

    private SendOrder() {}

    /**
     * {@return the records in the order in which to send them}
     *
     * @param properties those of the producer
     * @param partitionCount the number of partitions of a topic
     */
    static List<ProducerRecord<byte[], byte[]>> of(
            List<ProducerRecord<byte[], byte[]>> records,
            Map<String, Object> properties,
            Function<String, Integer> partitionCount) {
        if (records.size() <= FEW_RECORDS) {
            return records;
        }
        String interceptors = ProducerConfig.INTERCEPTOR_CLASSES_CONFIG;
        if (ConfigDef.parseType(interceptors, properties.get(interceptors), ConfigDef.Type.LIST) instanceof List<?> all
                && !all.isEmpty()) {
            // An interceptor can send any two records to one partition.
            return records;
        }
        boolean ignoresKeys = !"false"
                .equalsIgnoreCase(properties
                        .getOrDefault(ProducerConfig.PARTITIONER_IGNORE_KEYS_CONFIG, false)
                        .toString()
                        .trim());
        // Such a record can reach any partition, so no other record of its topic may overtake it.
        Set<String> unpredictable = records.stream()
                .filter(record -> record.partition() == null && (record.key() == null || ignoresKeys))
                .map(ProducerRecord::topic)
                .collect(toSet());
        Map<String, Integer> counts = new HashMap<>();
        Function<ProducerRecord<byte[], byte[]>, Integer> partitionOf = record -> {
            if (unpredictable.contains(record.topic())) {
                return ALL_PARTITIONS;
            }
            return record.partition() != null
                    ? record.partition()
                    : BuiltInPartitioner.partitionForKey(
                            record.key(), counts.computeIfAbsent(record.topic(), partitionCount));
        };
        Map<TopicPartition, List<ProducerRecord<byte[], byte[]>>> byPartition = records.stream()
                .collect(groupingBy(
                        record -> new TopicPartition(record.topic(), partitionOf.apply(record)),
                        LinkedHashMap::new,
                        toList()));
        return byPartition.values().stream().flatMap(List::stream).toList();
    }
}
