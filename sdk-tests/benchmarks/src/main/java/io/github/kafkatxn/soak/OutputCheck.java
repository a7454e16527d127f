package io.github.kafkatxn.soak;

import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Reads the committed outputs and dead letters of one group with a plain consumer, and checks them. */
final class OutputCheck implements Runnable {
    private final String bootstrapServers;
    private final String output;
    private final String deadLetters;
    private final BitSet outputsSeen = new BitSet();
    private final BitSet deadLettersSeen = new BitSet();
    private final int[] lastOfKey = new int[SoakRecord.KEYS];
    private final AtomicLong longestWait = new AtomicLong();
    private final AtomicInteger seen = new AtomicInteger();
    private int duplicated;
    private int reordered;
    private volatile boolean stopped;

    OutputCheck(String bootstrapServers, String output, String deadLetters) {
        this.bootstrapServers = bootstrapServers;
        this.output = output;
        this.deadLetters = deadLetters;
    }

    @Override
    public void run() {
        Map<String, Object> properties = Map.of(
                "bootstrap.servers", bootstrapServers,
                "isolation.level", "read_committed",
                "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new IntegerDeserializer())) {
            List<TopicPartition> partitions = new ArrayList<>();
            for (String topic : List.of(output, deadLetters)) {
                consumer.partitionsFor(topic)
                        .forEach(info -> partitions.add(new TopicPartition(topic, info.partition())));
            }
            consumer.assign(partitions);
            while (!stopped) {
                consumer.poll(Duration.ofMillis(200)).forEach(this::check);
            }
        }
    }

    private void check(ConsumerRecord<String, Integer> record) {
        int value = record.value();
        BitSet seenValues = record.topic().equals(output) ? outputsSeen : deadLettersSeen;
        if (seenValues.get(value)) {
            duplicated++;
            return;
        }
        seenValues.set(value);
        if (record.topic().equals(output)) {
            int key = value / SoakRecord.MAX_OUTPUTS % SoakRecord.KEYS;
            if (value < lastOfKey[key]) {
                reordered++;
            }
            lastOfKey[key] = value;
        }
        longestWait.accumulateAndGet(System.currentTimeMillis() - record.timestamp(), Math::max);
        seen.incrementAndGet();
    }

    int seen() {
        return seen.get();
    }

    /** {@return how long a record has waited at most since the last call, from its creation until it was read here} */
    Duration takeLongestWait() {
        return Duration.ofMillis(longestWait.getAndSet(0));
    }

    void stop() {
        stopped = true;
    }

    /**
     * Compares the outputs with the input. The thread of this check must have ended.
     *
     * @param records the number of input records
     */
    Result result(int records) {
        int lost = 0;
        int discarded = 0;
        for (int i = 0; i < records; i++) {
            SoakRecord record = new SoakRecord(i);
            for (int output = 0; output < record.outputs(); output++) {
                boolean found = outputsSeen.get(record.outputValue(output));
                lost += found || record.isBad() ? 0 : 1;
                discarded += found && record.isBad() ? 1 : 0;
            }
            lost += record.isBad() && !deadLettersSeen.get(i) ? 1 : 0;
        }
        return new Result(lost, duplicated, reordered, discarded);
    }

    /** {@return how many outputs and dead letters the input records should have} */
    static int expected(int records) {
        int expected = 0;
        for (int i = 0; i < records; i++) {
            SoakRecord record = new SoakRecord(i);
            expected += record.isBad() ? 1 : record.outputs();
        }
        return expected;
    }

    /**
     * The number of outputs and dead letters that are wrong.
     *
     * @param lost missing
     * @param duplicated committed again
     * @param reordered committed after a later output with the same key
     * @param discarded committed although the transform threw afterwards
     */
    record Result(int lost, int duplicated, int reordered, int discarded) {
        boolean isCorrect() {
            return lost + duplicated + reordered + discarded == 0;
        }

        @Override
        public String toString() {
            return "lost " + lost + ", duplicated " + duplicated + ", reordered " + reordered
                    + ", outputs of failed transforms " + discarded;
        }
    }
}
