package quickstart.service;

import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Objects;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.Serdes;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.cfg.CoercionAction;
import tools.jackson.databind.cfg.CoercionInputShape;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.deser.std.FunctionalScalarDeserializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/** Turns each order into a debit and a credit. This is the part to replace with your own code. */
final class Transfers {
    record Order(String from, String to, long cents) {}

    record Posting(String account, long cents) {}

    static final Topic<String, Order> ORDERS = json("orders", Order.class);
    static final Topic<String, Posting> DEBITS = json("debits", Posting.class);
    static final Topic<String, Posting> CREDITS = json("credits", Posting.class);

    private Transfers() {}

    static void apply(ConsumerRecord<String, Order> record, Outputs outputs) {
        Order order = record.value();
        if (order == null || order.cents() <= 0) {
            throw new RejectedRecordException("an order needs a positive amount");
        }
        outputs.send(DEBITS, order.from(), new Posting(order.from(), order.cents()));
        outputs.send(CREDITS, order.to(), new Posting(order.to(), order.cents()));
    }

    /**
     * The deserializer requires each field, because its failures count towards the limit for dead letters. A rejection
     * has no limit: after a field was renamed, it would turn every order into a dead letter.
     */
    private static <V> Topic<String, V> json(String name, Class<V> type) {
        JsonMapper mapper = JsonMapper.builder()
                .addModule(onlyText(Instant.class, Instant::parse))
                .addModule(onlyText(OffsetDateTime.class, OffsetDateTime::parse))
                .addModule(onlyText(ZonedDateTime.class, ZonedDateTime::parse))
                .addModule(onlyText(Duration.class, Duration::parse))
                .withCoercionConfig(
                        LocalDate.class, date -> date.setCoercion(CoercionInputShape.Integer, CoercionAction.Fail))
                .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT) // otherwise 2.99 cents become 2
                .enable(EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
                .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
                .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                .build();
        return Topic.of(
                name,
                Serdes::String,
                () -> Serdes.serdeFrom(
                        (topic, value) -> value == null ? null : mapper.writeValueAsBytes(value),
                        (topic, bytes) -> bytes == null
                                ? null
                                : Objects.requireNonNull(mapper.readValue(bytes, type), "The JSON value is null")));
    }

    /** Refuses a number as a time, because it could count seconds or milliseconds. */
    private static <T> SimpleModule onlyText(Class<T> type, Function<String, T> parse) {
        return new SimpleModule(type.getName()).addDeserializer(type, new FunctionalScalarDeserializer<>(type, parse));
    }
}
