package io.github.kafkatxn.bench;

import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;

/**
 * The topics and records of a copy, and its distance from the brokers.
 *
 * @param inputPartitions the partitions of the input
 * @param outputPartitions the partitions of the output
 * @param keys the number of distinct keys
 * @param valueBytes the size of each value
 * @param json whether the values are {@link JsonOrders}, instead of bytes that a copy leaves as they are
 * @param distant whether the copy connects through the relay of {@link Broker#withRoundTrip}
 */
record Shape(int inputPartitions, int outputPartitions, int keys, int valueBytes, boolean json, boolean distant) {
    /** Four partitions, small records and no network. */
    static final Shape SIMPLE = new Shape(4, 4, 997, 100, false, false);

    /** Has enough keys to spread the records evenly over hundreds of partitions. */
    Shape withPartitions(int input, int output) {
        return new Shape(input, output, 99_991, valueBytes, json, distant);
    }

    Shape withValueBytes(int bytes) {
        return new Shape(inputPartitions, outputPartitions, keys, bytes, false, distant);
    }

    Shape withJson() {
        return new Shape(inputPartitions, outputPartitions, keys, JsonOrders.sample().length, true, distant);
    }

    Shape atDistance() {
        return new Shape(inputPartitions, outputPartitions, keys, valueBytes, json, true);
    }

    Serde<?> values() {
        return json ? JsonOrders.SERDE : Serdes.ByteArray();
    }

    byte[] value() {
        return json ? JsonOrders.sample() : "x".repeat(valueBytes).getBytes(StandardCharsets.UTF_8);
    }

    byte[] key(long number) {
        return ("key-" + number % keys).getBytes(StandardCharsets.UTF_8);
    }
}
