package io.github.kafkatxn.internal.config;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/** Checks single values. Each check throws an {@link IllegalArgumentException} that names the setting. */
public final class Checks {

    /** The longest time that fits into a {@code long} of nanoseconds, rounded down. */
    private static final Duration LONGEST = Duration.ofDays(100_000);

    private Checks() {}

    public static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }

    public static void range(String name, long value, long from, long to) {
        require(value >= from && value <= to, name + "=" + value + " must be from " + from + " to " + to);
    }

    public static void duration(String name, @Nullable Duration value) {
        require(
                value != null && value.compareTo(Duration.ofMillis(1)) >= 0 && value.compareTo(LONGEST) <= 0,
                name + "=" + value + " must be from 1 ms to " + LONGEST.toDays() + " days");
    }

    public static void rateLimit(double perSecond) {
        require(
                perSecond > 0,
                "rateLimit=" + perSecond + " must be above 0 transforms per second. To start none, call pause()");
    }

    public static void notBlank(String name, @Nullable String value) {
        require(value != null && !value.isBlank(), name + " must not be empty");
    }

    public static void rejectSerdes(Map<String, Object> properties, String... names) {
        for (String name : names) {
            require(!properties.containsKey(name), name + " cannot be set: pass the serdes to Topic.of(...)");
        }
    }

    public static Map<String, Object> parse(String client, ConfigDef definition, Map<String, Object> properties) {
        try {
            return definition.parse(properties);
        } catch (ConfigException e) {
            throw new IllegalArgumentException("invalid " + client + " property: " + e.getMessage(), e);
        }
    }

    public static int number(Map<String, Object> parsed, String name) {
        return (Integer) Objects.requireNonNull(parsed.get(name), name);
    }
}
