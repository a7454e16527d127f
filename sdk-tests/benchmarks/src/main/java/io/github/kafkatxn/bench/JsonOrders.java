package io.github.kafkatxn.bench;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;

/** Values as applications have them: JSON of about 1 KB, which Jackson turns into objects and back. */
final class JsonOrders {
    record Order(String id, String customer, String address, String currency, long createdAt, List<Item> items) {}

    record Item(String sku, String description, int quantity, long priceInCents) {}

    private static final ObjectMapper JSON = new ObjectMapper();

    /** Has no state, so all clients can share it. */
    static final Serde<Order> SERDE = Serdes.serdeFrom((topic, order) -> write(order), (topic, json) -> read(json));

    private JsonOrders() {}

    static byte[] sample() {
        List<Item> items = IntStream.range(0, 8)
                .mapToObj(i -> new Item("SKU-004711-" + i, "Recycled paper, A4, 500 sheets, box " + i, i + 1, 1_299))
                .toList();
        return write(new Order(
                "7f3c9a52-1d4e-4b8a-9c61-0e5f2a7b8d34",
                "customer-0815",
                "1 Example Street, Exampleton",
                "EUR",
                1_700_000_000_000L,
                items));
    }

    private static byte[] write(Order order) {
        try {
            return JSON.writeValueAsBytes(order);
        } catch (IOException e) {
            throw new SerializationException(e);
        }
    }

    private static Order read(byte[] json) {
        try {
            return JSON.readValue(json, Order.class);
        } catch (IOException e) {
            throw new SerializationException(e);
        }
    }
}
