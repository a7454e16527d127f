package io.github.kafkatxn.internal.config;

import java.util.AbstractMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/** Replaces variables such as <code>${env:NAME}</code> with the values of {@code config.providers}. */
public final class ConfigVariables {
    private ConfigVariables() {}

    /**
     * Resolves the variables, as Kafka's clients do for their own configuration.
     *
     * @param properties the properties of a client
     * @return the properties with the values
     * @throws IllegalArgumentException if a provider does not work
     */
    public static Map<String, Object> resolve(Map<String, Object> properties) {
        if (!properties.containsKey(AbstractConfig.CONFIG_PROVIDERS_CONFIG)) {
            return properties;
        }
        try {
            return new AbstractConfig(new ConfigDef(), properties, false).originals();
        } catch (ConfigException e) {
            throw new IllegalArgumentException(
                    AbstractConfig.CONFIG_PROVIDERS_CONFIG + "="
                            + properties.get(AbstractConfig.CONFIG_PROVIDERS_CONFIG) + ": " + e.getMessage(),
                    e);
        }
    }

    /**
     * Puts the variables back into passwords, keys and certificates. Each new client then asks the providers itself,
     * and receives renewed credentials.
     *
     * @param resolved the properties with the values
     * @param given the properties of the application
     * @return the properties for a client
     */
    public static Map<String, Object> keepInCredentials(Map<String, Object> resolved, Map<String, Object> given) {
        Map<String, ConfigDef.ConfigKey> keys = AdminClientConfig.configDef().configKeys();
        Map<String, Object> properties = new HashMap<>(resolved);
        given.forEach((name, value) -> {
            ConfigDef.ConfigKey key = keys.get(name);
            if (key != null && key.type == ConfigDef.Type.PASSWORD) {
                properties.put(name, value);
            }
        });
        return Map.copyOf(properties);
    }

    /**
     * {@return an unchangeable copy of resolved properties, which {@link #forClient} recognises}
     *
     * @param resolved the properties with the values
     * @param given the properties of the application
     * @param lastValues has resolved them
     */
    public static Map<String, Object> remember(
            Map<String, Object> resolved, Map<String, Object> given, LastValues lastValues) {
        Map<String, Object> withVariables = keepInCredentials(resolved, given);
        return withVariables.equals(resolved)
                ? withVariables
                : new Resolved(Map.copyOf(resolved), withVariables, lastValues);
    }

    /**
     * {@return the properties for a client that is created now, with the latest credentials of the providers}
     *
     * @param properties the return value of {@link #remember}, such as {@code ProducerSettings.properties()}
     */
    public static Map<String, Object> forClient(Map<String, Object> properties) {
        return properties instanceof Resolved resolved
                ? resolved.lastValues.resolve(resolved.withVariables)
                : properties;
    }

    /**
     * {@return the properties as {@link #keepInCredentials} returns them}
     *
     * @param properties the return value of {@link #remember}
     */
    public static Map<String, Object> withVariables(Map<String, Object> properties) {
        return properties instanceof Resolved resolved ? resolved.withVariables : properties;
    }

    /** Applications and serializers need the values, but other packages of the SDK also need the variables. */
    private static final class Resolved extends AbstractMap<String, Object> {
        private final Map<String, Object> values;
        private final Map<String, Object> withVariables;
        private final LastValues lastValues;

        Resolved(Map<String, Object> values, Map<String, Object> withVariables, LastValues lastValues) {
            this.values = values;
            this.withVariables = withVariables;
            this.lastValues = lastValues;
        }

        @Override
        public Set<Entry<String, Object>> entrySet() {
            return values.entrySet();
        }

        @Override
        public @Nullable Object get(Object name) {
            return values.get(name);
        }

        @Override
        public boolean containsKey(Object name) {
            return values.containsKey(name);
        }
    }
}
