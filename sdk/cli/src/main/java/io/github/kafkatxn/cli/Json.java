package io.github.kafkatxn.cli;

import io.github.kafkatxn.internal.record.RecordText;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Builds a JSON object whose fields keep their order. */
final class Json {
    private final Map<String, @Nullable Object> fields = new LinkedHashMap<>();

    /** @param value a text, a number, a boolean, a time, a map, an object, a list of these, or null */
    Json put(String name, @Nullable Object value) {
        fields.put(name, plain(value));
        return this;
    }

    /** Adds a key or a value, and a field with its encoding. The Actuator endpoint has the same fields. */
    Json putContent(String name, byte @Nullable [] bytes) {
        RecordText content = RecordText.of(bytes);
        return put(name, content.text()).put(name + "Encoding", content.encoding());
    }

    void print(Terminal terminal) {
        terminal.json(fields);
    }

    private static @Nullable Object plain(@Nullable Object value) {
        return switch (value) {
            case Json object -> object.fields;
            case List<?> list -> list.stream().map(Json::plain).toList();
            case Instant time -> time.toString();
            case null, default -> value;
        };
    }
}
