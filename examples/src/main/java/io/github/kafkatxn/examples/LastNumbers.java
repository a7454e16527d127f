package io.github.kafkatxn.examples;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Reads the last committed number of an input partition from the partition of the state topic with the same number. */
final class LastNumbers implements ToLongFunction<TopicPartition>, AutoCloseable {
    /** Above the transaction timeout, after which the brokers abort the transaction of a dead instance. */
    private static final Duration LONGEST_WAIT = Duration.ofMinutes(2);

    private final String topic;
    private final Admin admin;
    private final KafkaConsumer<String, Long> reader;

    LastNumbers(String servers, String topic) {
        this.topic = topic;
        this.admin = Admin.create(Map.of("bootstrap.servers", servers));
        // A load waits for the last fetch of the previous one, so that fetch must be short.
        this.reader = new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        servers,
                        "isolation.level",
                        "read_committed",
                        "auto.offset.reset",
                        "earliest",
                        "allow.auto.create.topics",
                        false,
                        "fetch.max.wait.ms",
                        10),
                new StringDeserializer(),
                new LongDeserializer());
    }

    /** Reads ever longer ends of the partition, because markers and aborted records can follow the last number. */
    @Override
    public long applyAsLong(TopicPartition input) {
        TopicPartition state = new TopicPartition(topic, input.partition());
        long end = endOf(state);
        reader.assign(List.of(state));
        for (long offsets = 100; ; offsets *= 10) {
            reader.seek(state, Math.max(0, end - offsets));
            long last = readUntil(state, end);
            if (last > 0 || offsets >= end) {
                return last;
            }
        }
    }

    /** The reader's own {@code endOffsets} would stop before a commit whose marker has not arrived yet. */
    private long endOf(TopicPartition state) {
        if (reader.partitionsFor(topic).size() <= state.partition()) {
            throw new IllegalStateException(
                    state + " does not exist. Give " + topic + " as many partitions as the input has");
        }
        return admin.listOffsets(Map.of(state, OffsetSpec.latest()))
                .partitionResult(state)
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .offset();
    }

    private long readUntil(TopicPartition state, long end) {
        long start = System.nanoTime();
        long last = 0;
        while (reader.position(state) < end) {
            if (System.nanoTime() - start > LONGEST_WAIT.toNanos()) {
                throw new IllegalStateException(
                        "Cannot read " + state + " up to offset " + end + ": it has an open transaction, or no leader");
            }
            for (ConsumerRecord<String, Long> number : reader.poll(Duration.ofMillis(100))) {
                last = number.value();
            }
        }
        return last;
    }

    @Override
    public void close() {
        try (admin) {
            reader.close();
        }
    }
}
