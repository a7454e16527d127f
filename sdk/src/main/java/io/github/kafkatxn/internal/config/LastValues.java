package io.github.kafkatxn.internal.config;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last value of each variable of {@code config.providers}. A producer can be replaced at any time, also while a
 * file is being renewed or a provider is away. Its credentials are then usually still valid. Thread-safe.
 */
public final class LastValues {
    private static final Logger LOG = LoggerFactory.getLogger(LastValues.class);

    /** The keys are the values of properties that contain a variable. */
    private final Map<Object, Object> known = new ConcurrentHashMap<>();

    /** Knows no value yet. */
    public LastValues() {}

    /**
     * Like {@link ConfigVariables#resolve}, but uses the last values if a provider fails.
     *
     * @param properties the properties of a client
     * @return the properties with the values
     * @throws IllegalArgumentException if a provider fails, and a variable has never had a value
     */
    public Map<String, Object> resolve(Map<String, Object> properties) {
        Map<String, Object> variables = new HashMap<>(properties);
        variables.values().removeIf(value -> !(value instanceof String text && text.contains("${")));
        try {
            Map<String, Object> resolved = ConfigVariables.resolve(properties);
            variables.forEach((name, variable) -> known.put(variable, Objects.requireNonNull(resolved.get(name))));
            return resolved;
        } catch (RuntimeException e) {
            if (variables.isEmpty() || !known.keySet().containsAll(variables.values())) {
                throw e;
            }
            LOG.warn(
                    "A config provider has failed, so {} keep their last values: {}", variables.keySet(), e.toString());
            Map<String, Object> last = new HashMap<>(properties);
            variables.forEach((name, variable) -> last.put(name, Objects.requireNonNull(known.get(variable))));
            return last;
        }
    }
}
