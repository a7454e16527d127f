package io.github.kafkatxn.bank;

import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;

/** An order to move money between two accounts. In Kafka it is text such as {@code 7,12,2500}. */
public record Transfer(int from, int to, long cents) {

    static Serde<Transfer> serde() {
        return Serdes.serdeFrom(
                (topic, transfer) -> transfer.text().getBytes(StandardCharsets.UTF_8),
                (topic, bytes) -> parse(new String(bytes, StandardCharsets.UTF_8)));
    }

    String text() {
        return from + "," + to + "," + cents;
    }

    static Transfer parse(String text) {
        String[] fields = text.split(",", 3);
        return new Transfer(Integer.parseInt(fields[0]), Integer.parseInt(fields[1]), Long.parseLong(fields[2]));
    }
}
