package io.github.kafkatxn.examples;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.github.kafkatxn.processor.Outputs;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.Test;

class RowsToEventsTest {
    private static final Topic<String, String> EVENTS = Topic.of("events", Serdes::String, Serdes::String);

    private final List<ProducerRecord<?, ?>> sent = new ArrayList<>();

    @Test
    void writesARowAsAnObjectKeyedByItsFirstField() {
        transform(List.of("airport", "date", "speed", "cost"), "7", "JFK,1990-01-08,-12.5,");

        ProducerRecord<?, ?> event = sent.getFirst();
        assertThat(event.topic()).isEqualTo("events");
        assertThat(event.key()).isEqualTo("JFK");
        assertThat(event.value())
                .isEqualTo("{\"airport\":\"JFK\",\"date\":\"1990-01-08\",\"speed\":-12.5,\"cost\":null}");
        assertThat(event.headers().lastHeader(RowsToEvents.ROW_HEADER).value())
                .isEqualTo("7".getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void textThatIsNoJsonNumberIsAString() {
        transform(List.of("a", "b", "c"), "1", "007,1.,1e3");
        assertThat(sent.getFirst().value()).isEqualTo("{\"a\":\"007\",\"b\":\"1.\",\"c\":\"1e3\"}");
    }

    @Test
    void aRowWithOneColumnIsNotSplit() {
        transform(List.of("text"), "1", "a, \"b\" \\ c");
        assertThat(sent.getFirst().value()).isEqualTo("{\"text\":\"a, \\\"b\\\" \\\\ c\"}");
    }

    @Test
    void aLineBreakInAFieldIsEscaped() {
        transform(List.of("a", "b"), "1", "x,\"one\ntwo\"");
        assertThat(sent.getFirst().value()).isEqualTo("{\"a\":\"x\",\"b\":\"one\\ntwo\"}");
    }

    @Test
    void malformedRowsAreRejected() {
        List<String> columns = List.of("a", "b");
        assertThatExceptionOfType(RejectedRecordException.class)
                .isThrownBy(() -> transform(columns, "1", "x"))
                .withMessage("malformed row: 1 fields, but 2 columns");
        assertThatExceptionOfType(RejectedRecordException.class)
                .isThrownBy(() -> transform(columns, "1", "x,a\u0000b"))
                .withMessageContaining("control character");
        assertThat(sent).isEmpty();
    }

    @Test
    void wrongColumnsFailInTheDeserializerWithoutARejection() {
        try (var serde = RowsToEvents.rows("rows", List.of("a", "b")).newValueSerde()) {
            var rows = serde.deserializer();
            assertThat(rows.deserialize("rows", "x,y".getBytes(StandardCharsets.UTF_8)))
                    .isEqualTo("x,y");
            for (String row : List.of("x", "x,y,z", "x;y")) {
                assertThatExceptionOfType(IllegalArgumentException.class)
                        .isThrownBy(() -> rows.deserialize("rows", row.getBytes(StandardCharsets.UTF_8)))
                        .withMessageEndingWith("fields, but 2 columns");
            }
        }
    }

    private void transform(List<String> columns, String key, String row) {
        new RowsToEvents(columns, EVENTS).transform(new ConsumerRecord<>("rows", 0, 0, key, row), new Outputs() {
            @Override
            public <K, V> void send(Topic<K, V> topic, ProducerRecord<K, V> record) {
                sent.add(record);
            }
        });
    }
}
