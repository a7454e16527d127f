package io.github.kafkatxn.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.processor.TransformTester;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.springframework.core.log.LogAccessor;
import org.springframework.kafka.support.serializer.ErrorHandlingDeserializer;
import org.springframework.kafka.support.serializer.SerializationUtils;

/** A team that comes from spring-kafka keeps this wrapper. */
class ErrorHandlingDeserializerTest {
    private static final Deserializer<String> NUMBERS =
            (topic, bytes) -> String.valueOf(Integer.parseInt(new String(bytes, UTF_8)));

    private final String topic = "orders-" + UUID.randomUUID();
    private final List<String> received = new ArrayList<>();
    private final List<String> failures = new ArrayList<>();
    private Consumer<ConsumerRecord<String, String>> check = record -> {};

    @Test
    void anUnreadableValueOrKeyFailsItsAttempt() {
        process(
                () -> new ErrorHandlingDeserializer<>(NUMBERS),
                List.of(record("1", "2"), record("1", "x"), record("x", "2")));

        assertThat(failures)
                .satisfiesExactly(
                        value -> assertThat(value).contains("the value of " + topic + "-3 offset 1"),
                        key -> assertThat(key).contains("the key of " + topic + "-3 offset 2"))
                .allMatch(message -> message.contains("Remove the ErrorHandlingDeserializer"));
    }

    @Test
    void springsUtilityCountsAsAQuestionForItsOwnHeaderOnly() {
        check = record -> SerializationUtils.getExceptionFromHeader(
                record, "springDeserializerExceptionValue", new LogAccessor(getClass()));

        process(() -> new ErrorHandlingDeserializer<>(NUMBERS), List.of(record("1", "x"), record("x", "x")));

        assertThat(failures).singleElement().asString().contains("the key of " + topic + "-3 offset 1");
    }

    @Test
    void aTombstonePassesEvenWithAnInheritedHeader() {
        ProducerRecord<String, String> forwarded = record(null, null);
        forwarded.headers().add("springDeserializerExceptionKey", new byte[1]);
        forwarded.headers().add("springDeserializerExceptionValue", new byte[1]);

        process(() -> new ErrorHandlingDeserializer<>(NUMBERS), List.of(record("1", null), forwarded));

        assertThat(received).containsExactly("1=null", "null=null");
        assertThat(failures).isEmpty();
    }

    @Test
    void aFallbackOrANullThatTheApplicationHasChosenPasses() {
        process(
                () -> {
                    var wrapper = new ErrorHandlingDeserializer<>(NUMBERS);
                    wrapper.setFailedDeserializationFunction(failure -> "0");
                    return wrapper;
                },
                List.of(record("x", "x")));
        process(() -> (name, bytes) -> null, List.of(record("x", "x")));

        assertThat(received).containsExactly("0=0", "null=null");
        assertThat(failures).isEmpty();
    }

    private ProducerRecord<String, String> record(String key, String value) {
        return new ProducerRecord<>(topic, 3, key, value);
    }

    private void process(Supplier<Deserializer<String>> deserializers, List<ProducerRecord<String, String>> records) {
        Supplier<Serde<String>> serdes = () -> Serdes.serdeFrom(new StringSerializer(), deserializers.get());
        Topic<String, String> input = Topic.of(topic, serdes, serdes);
        try (var tester = TransformTester.of(ExactlyOnceProcessor.builder("localhost:9092", "g")
                .on(input, (record, outputs) -> {
                    check.accept(record);
                    received.add(record.key() + "=" + record.value());
                }))) {
            records.forEach(record ->
                    tester.process(input, record).failure().ifPresent(failure -> failures.add(failure.getMessage())));
        }
    }
}
