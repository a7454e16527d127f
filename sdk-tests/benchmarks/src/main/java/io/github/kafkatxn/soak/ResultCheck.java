package io.github.kafkatxn.soak;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Compares the result of each numbered batch with the records that a plain consumer finds. */
final class ResultCheck {
    static final String TOPIC = "soak-batches";
    static final int PARTITIONS = 3;
    private static final Duration READ_TIMEOUT = Duration.ofMinutes(3);

    enum Outcome {
        COMMITTED,
        NOT_COMMITTED,
        IN_DOUBT
    }

    private enum Found {
        ALL,
        NONE,
        TORN_OR_DUPLICATED
    }

    private record Result(String writer, Outcome outcome, String details) {
        boolean allows(Found found) {
            return switch (found) {
                case ALL -> outcome != Outcome.NOT_COMMITTED;
                case NONE -> outcome != Outcome.COMMITTED;
                case TORN_OR_DUPLICATED -> false;
            };
        }
    }

    private final Map<Integer, Result> results = new ConcurrentSkipListMap<>();

    /** {@return one record for each partition, so that the batch needs each leader} */
    static List<ProducerRecord<String, Integer>> records(String transactionalId, int batch) {
        return IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> new ProducerRecord<>(TOPIC, partition, transactionalId, batch))
                .toList();
    }

    /**
     * Keeps the last result of a batch. Any thread may call this method.
     *
     * @param writer names the row in which the batch is counted
     * @param details are printed if the result is untrue
     */
    void add(int batch, String writer, Outcome outcome, String details) {
        results.put(batch, new Result(writer, outcome, details));
    }

    /** Prints the counts, and returns whether all results are true. The writers must be closed. */
    boolean compare(String bootstrapServers) {
        Map<Integer, List<Integer>> partitionsOfBatch = read(bootstrapServers);
        Map<String, Integer> counts = new TreeMap<>();
        List<String> untrue = new ArrayList<>();
        results.forEach((batch, result) -> {
            List<Integer> partitions = partitionsOfBatch.getOrDefault(batch, List.of());
            Found found = found(partitions);
            counts.merge(
                    "%-28s %-14s found %-18s".formatted(result.writer(), result.outcome(), found), 1, Integer::sum);
            if (!result.allows(found)) {
                untrue.add("batch " + batch + " is in the partitions " + partitions + " after " + result);
            }
        });
        System.out.printf("producer and pool: %,d results, untrue %d%n", results.size(), untrue.size());
        counts.forEach((row, count) -> System.out.printf("  %s %,8d%n", row, count));
        untrue.forEach(line -> System.out.println("  untrue: " + line));
        return untrue.isEmpty();
    }

    private static Found found(List<Integer> partitions) {
        if (partitions.isEmpty()) {
            return Found.NONE;
        }
        boolean onceInEach = partitions.size() == PARTITIONS
                && partitions.stream().distinct().count() == PARTITIONS;
        return onceInEach ? Found.ALL : Found.TORN_OR_DUPLICATED;
    }

    /** Reads past the last uncommitted record, and so waits for the end of each open transaction. */
    private static Map<Integer, List<Integer>> read(String bootstrapServers) {
        List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> new TopicPartition(TOPIC, partition))
                .toList();
        Map<Integer, List<Integer>> partitionsOfBatch = new HashMap<>();
        try (var uncommitted = consumer(bootstrapServers, "read_uncommitted");
                var reader = consumer(bootstrapServers, "read_committed")) {
            reader.assign(partitions);
            long deadline = System.nanoTime() + READ_TIMEOUT.toNanos();
            uncommitted.endOffsets(partitions).forEach((partition, end) -> {
                while (reader.position(partition) < end) {
                    if (System.nanoTime() - deadline > 0) {
                        throw new IllegalStateException("a transaction stays open in " + partition + " at offset "
                                + reader.position(partition));
                    }
                    for (var record : reader.poll(Duration.ofMillis(200))) {
                        partitionsOfBatch
                                .computeIfAbsent(record.value(), batch -> new ArrayList<>())
                                .add(record.partition());
                    }
                }
            });
        }
        return partitionsOfBatch;
    }

    private static KafkaConsumer<String, Integer> consumer(String bootstrapServers, String isolationLevel) {
        Map<String, Object> properties = Map.of(
                "bootstrap.servers", bootstrapServers,
                "isolation.level", isolationLevel,
                "auto.offset.reset", "earliest");
        return new KafkaConsumer<>(properties, new StringDeserializer(), new IntegerDeserializer());
    }
}
