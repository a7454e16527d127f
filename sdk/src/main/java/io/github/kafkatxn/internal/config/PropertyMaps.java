package io.github.kafkatxn.internal.config;

import java.util.HashMap;
import java.util.Map;
import java.util.Properties;

/** Converts {@link Properties}. */
public final class PropertyMaps {
    private PropertyMaps() {}

    /** {@return all entries, with the defaults and the values that are not text} */
    public static Map<String, Object> of(Properties properties) {
        Map<String, Object> all = new HashMap<>();
        properties.stringPropertyNames().forEach(name -> all.put(name, properties.getProperty(name)));
        properties.forEach((name, value) -> all.put(name.toString(), value));
        // An editor can put a byte order mark before the first name, and Kafka would ignore that property.
        all.keySet().stream()
                .filter(name -> name.startsWith("\uFEFF"))
                .toList()
                .forEach(name -> all.put(name.substring(1), all.remove(name)));
        return all;
    }
}
