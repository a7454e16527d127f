package io.github.kafkatxn.bench;

import java.nio.charset.StandardCharsets;

/**
 * The topics and records of a benchmark.
 *
 * @param inputPartitions the partitions of the input
 * @param outputPartitions the partitions of the output
 * @param keys the number of distinct keys
 * @param valueBytes the size of each value
 */
record Shape(int inputPartitions, int outputPartitions, int keys, int valueBytes) {
    /** Four partitions and small records. */
    static final Shape SIMPLE = new Shape(4, 4, 997, 100);

    byte[] value() {
        return "x".repeat(valueBytes).getBytes(StandardCharsets.UTF_8);
    }

    byte[] key(long number) {
        return ("key-" + number % keys).getBytes(StandardCharsets.UTF_8);
    }
}
