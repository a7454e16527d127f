package io.github.kafkatxn.soak;

import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * One of the two output records of an order.
 *
 * @param order the number of the order, counted from 0
 * @param debit whether this is the first record
 */
record OrderHalf(int order, boolean debit) {
    /** The orders of an account are in one input partition, because the number of partitions divides this number. */
    static final int ACCOUNTS = 2 * SoakSetup.PARTITIONS;

    static List<OrderHalf> of(int order) {
        return List.of(new OrderHalf(order, true), new OrderHalf(order, false));
    }

    static List<ProducerRecord<String, String>> records(String topic, int order) {
        return of(order).stream()
                .map(half -> new ProducerRecord<>(topic, half.key(), Integer.toString(order)))
                .toList();
    }

    static OrderHalf parse(String key, String value) {
        return new OrderHalf(Integer.parseInt(value), key.startsWith("debit"));
    }

    String key() {
        return (debit ? "debit-" : "credit-") + order % ACCOUNTS;
    }
}
