package io.github.kafkatxn.internal.config;

import java.util.Map;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;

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
}
