package io.github.kafkatxn.examples.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.processor.TransformTester;
import io.github.kafkatxn.processor.TransformVerdict;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.List;
import javax.tools.ToolProvider;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.exc.MismatchedInputException;

/** The method {@code json} of {@code serdes.md}. The quickstart has its compiled copy. */
class JsonGuideTest {
    private static final Path QUICKSTART = Path.of("quickstart/src/main/java/quickstart/service/Transfers.java");

    private static Method strict;
    private static Method withOptionalFields;

    record Order(String from, long cents) {}

    record Times(DayOfWeek day, Instant at, OffsetDateTime local, ZonedDateTime zoned, LocalDate due, Duration delay) {}

    record LaterOrder(
            @JsonProperty(required = true) @JsonSetter(nulls = Nulls.FAIL)
            String from,

            @JsonProperty(required = true) long cents,
            @JsonSetter(nulls = Nulls.AS_EMPTY) boolean urgent,
            String note) {}

    @BeforeAll
    static void compile(@TempDir Path first, @TempDir Path second) throws Exception {
        String source = Files.readString(QUICKSTART);
        strict = compileJson(source, first);
        withOptionalFields = compileJson(source.replaceAll(".*CREATOR_PROPERTIES.*", ""), second);
    }

    @Test
    void theGuideAndBothProjectsHaveTheSameMapper() throws IOException {
        assertThat(mapperIn(Path.of("../sdk/docs/serdes.md")))
                .isEqualTo(mapperIn(QUICKSTART))
                .isEqualTo(mapperIn(
                        Path.of("spring-boot/src/main/java/io/github/kafkatxn/payments/PaymentsApplication.java")));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'from': 'a', 'cents': 2.99}",
                "{'from': 'a', 'amount': 250}",
                "{'from': null, 'cents': 250}",
                "{'from': 'a', 'cents': 250, 'cents': 1}"
            })
    void anUnclearOrderIsRefused(String json) {
        assertThatThrownBy(() -> read(strict, Order.class, json)).hasMessageMatching("(?s).*(from|cents).*");
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                DayOfWeek.class,
                Instant.class,
                OffsetDateTime.class,
                ZonedDateTime.class,
                LocalDate.class,
                Duration.class
            })
    void aNumberIsNoConstantAndNoTime(Class<?> type) {
        for (String number : List.of("1", "'1'", "1799500000000", "1799500000.5")) {
            assertThatThrownBy(() -> read(strict, type, number), number).isInstanceOf(JacksonException.class);
        }
    }

    @Test
    void theMethodReadsTheConstantsAndTimesThatItWrites() throws Exception {
        var now = ZonedDateTime.parse("2027-01-09T10:00:00.123+01:00[Europe/Berlin]");
        var times = new Times(
                now.getDayOfWeek(),
                now.toInstant(),
                now.toOffsetDateTime(),
                now.withFixedOffsetZone(),
                now.toLocalDate(),
                Duration.ofMillis(1_500));

        try (var serde = topic(strict, Times.class).newValueSerde()) {
            byte[] bytes = serde.serializer().serialize("orders", times);

            assertThat(serde.deserializer().deserialize("orders", bytes)).isEqualTo(times);
        }
    }

    @Test
    void theTextNullIsADeadLetterButATombstoneReachesTheTransform() throws Exception {
        Topic<String, String> texts = Topic.of("orders", Serdes::String, Serdes::String);
        try (var tester = TransformTester.of(ExactlyOnceProcessor.builder("unused:9092", "orders")
                .on(topic(strict, Order.class), (_, _) -> {})
                .deadLetterTopic("orders-dead")
                .maxDeadLettersInARow(10))) {
            assertThat(tester.process(texts, "a", "null").verdict()).isEqualTo(TransformVerdict.DEAD_LETTER);
            assertThat(tester.process(texts, "a", null).verdict()).isEqualTo(TransformVerdict.SUCCESS);
        }
    }

    @Test
    void anArrayClassReadsAList() throws Exception {
        assertThat(read(strict, Order[].class, "[{'from': 'a', 'cents': 250}]")).containsExactly(new Order("a", 250));
    }

    @Test
    void theAdviceForOptionalFieldsReadsAnOrderWithoutThem() throws Exception {
        assertThat(read(withOptionalFields, LaterOrder.class, "{'from': 'a', 'cents': 250}"))
                .isEqualTo(new LaterOrder("a", 250, false, null));
        assertThat(read(withOptionalFields, LaterOrder.class, "{'from': 'a', 'cents': 250, 'urgent': true}"))
                .isEqualTo(new LaterOrder("a", 250, true, null));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"{'from': 'a', 'amount': 250}", "{'from': 'a', 'cents': null}", "{'from': null, 'cents': 250}"})
    void theAdviceForOptionalFieldsStillRequiresTheOthers(String json) {
        assertThatThrownBy(() -> read(withOptionalFields, LaterOrder.class, json))
                .isInstanceOf(MismatchedInputException.class);
    }

    private static Method compileJson(String source, Path folder) throws Exception {
        Path file = Files.writeString(folder.resolve("Transfers.java"), source);
        String classPath = System.getProperty("java.class.path");
        assertThat(ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-cp", classPath, "-d", "" + folder, "" + file))
                .isZero();
        var loader = new URLClassLoader(new URL[] {folder.toUri().toURL()}, JsonGuideTest.class.getClassLoader());
        Method json =
                loader.loadClass("quickstart.service.Transfers").getDeclaredMethod("json", String.class, Class.class);
        json.setAccessible(true);
        return json;
    }

    private static String mapperIn(Path file) throws IOException {
        String text = Files.readString(file).replaceAll("\\s+", "");
        return text.substring(text.indexOf("Topic<String,V>json("), text.indexOf("returnTopic.of("));
    }

    @SuppressWarnings("unchecked")
    private static <V> Topic<String, V> topic(Method json, Class<V> type) throws ReflectiveOperationException {
        return (Topic<String, V>) json.invoke(null, "orders", type);
    }

    private static <V> V read(Method json, Class<V> type, String text) throws ReflectiveOperationException {
        try (var serde = topic(json, type).newValueSerde()) {
            return serde.deserializer()
                    .deserialize("orders", text.replace('\'', '"').getBytes(UTF_8));
        }
    }
}
