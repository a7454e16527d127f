package io.github.kafkatxn.producer.internal.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.Serializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

class CheckedSerializerTest {
    private final CheckedSerializer<String> strings = new CheckedSerializer<>(new StringSerializer(), cluster -> {});

    @Test
    void serializesValuesAndTombstones() {
        assertThat(strings.serialize("t", "a")).containsExactly('a');
        assertThat(strings.serialize("t", new RecordHeaders(), "a")).containsExactly('a');
        assertThat(strings.serialize("t", null)).isNull();
        assertThat(strings.serialize("t", new RecordHeaders(), null)).isNull();
    }

    @Test
    void rejectsASerializerThatTurnsAValueIntoATombstone() {
        Serializer<String> lossy = (topic, data) -> null;

        assertThatThrownBy(() -> new CheckedSerializer<>(lossy, cluster -> {}).serialize("payments", "a"))
                .isInstanceOf(SerializationException.class)
                .hasMessageContainingAll("null for a java.lang.String", "payments", "tombstone");
        assertThatThrownBy(() ->
                        new CheckedSerializer<>(lossy, cluster -> {}).serialize("payments", new RecordHeaders(), "a"))
                .isInstanceOf(SerializationException.class)
                .hasMessageContaining("payments");
    }

    @Test
    void configuresAndClosesTheSerializerOfTheApplication() {
        List<String> calls = new ArrayList<>();
        Serializer<String> serializer = new StringSerializer() {
            @Override
            public void configure(Map<String, ?> configs, boolean isKey) {
                calls.add(configs + " " + isKey);
            }

            @Override
            public void close() {
                calls.add("close");
            }
        };
        CheckedSerializer<String> checked = new CheckedSerializer<>(serializer, cluster -> {});

        checked.configure(Map.of("a", 1), true);
        checked.close();

        assertThat(calls).containsExactly("{a=1} true", "close");
    }
}
