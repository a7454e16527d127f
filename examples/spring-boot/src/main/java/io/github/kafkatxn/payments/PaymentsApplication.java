package io.github.kafkatxn.payments;

import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.spring.ProcessorDefinition;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.function.Function;
import org.apache.kafka.common.serialization.Serdes;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.support.serializer.JacksonJsonSerde;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.cfg.CoercionAction;
import tools.jackson.databind.cfg.CoercionInputShape;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.deser.std.FunctionalScalarDeserializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/** Reads orders. Writes a payment and a notification for each of them, exactly once. */
@SpringBootApplication
public class PaymentsApplication {
    record Order(String customer, long cents) {}

    record Payment(String orderId, String customer, long cents) {}

    static final Topic<String, Order> ORDERS = json("orders", Order.class);
    static final Topic<String, Payment> PAYMENTS = json("payments", Payment.class);
    static final Topic<String, String> NOTIFICATIONS = Topic.of("notifications", Serdes::String, Serdes::String);

    public static void main(String[] args) {
        SpringApplication.run(PaymentsApplication.class, args);
    }

    /** An order above the limit becomes a dead letter. Increase the limit, and replay the dead letters. */
    @Bean
    ProcessorDefinition payments(@Value("${payments.limit-cents}") long limit) {
        return processor -> processor.on(ORDERS, (record, outputs) -> {
            Order order = record.value();
            if (order.cents() < 1 || order.cents() > limit) {
                throw new RejectedRecordException("cents=" + order.cents() + " must be from 1 to " + limit);
            }
            outputs.send(PAYMENTS, record.key(), new Payment(record.key(), order.customer(), order.cents()));
            outputs.send(NOTIFICATIONS, order.customer(), "Your order " + record.key() + " is paid.");
        });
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
        return Topic.of(name, Serdes::String, () -> new JacksonJsonSerde<V>(type, mapper).ignoreTypeHeaders());
    }

    /** Refuses a number as a time, because it could count seconds or milliseconds. */
    private static <T> SimpleModule onlyText(Class<T> type, Function<String, T> parse) {
        return new SimpleModule(type.getName()).addDeserializer(type, new FunctionalScalarDeserializer<>(type, parse));
    }
}
