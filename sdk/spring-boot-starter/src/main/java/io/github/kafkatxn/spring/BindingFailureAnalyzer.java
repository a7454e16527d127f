package io.github.kafkatxn.spring;

import io.github.kafkatxn.internal.failure.Causes;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/**
 * Reports a misplaced property of the starter without its value, which can be a password. Spring Boot's own report
 * prints the value. It stays for a wrong value of a known setting, such as {@code lanes=two}.
 */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class BindingFailureAnalyzer extends AbstractFailureAnalyzer<BindException> {
    private static final ConfigurationPropertyName PREFIX = ConfigurationPropertyName.of("kafka-txn");

    @Override
    protected @Nullable FailureAnalysis analyze(Throwable failure, BindException cause) {
        if (!PREFIX.equals(cause.getName()) && !PREFIX.isAncestorOf(cause.getName())) {
            return null;
        }
        return Causes.of(cause)
                .filter(UnboundConfigurationPropertiesException.class::isInstance)
                .map(UnboundConfigurationPropertiesException.class::cast)
                .findFirst()
                .map(unbound -> new FailureAnalysis(
                        "The starter does not know these properties, or they are empty:"
                                + list(unbound.getUnboundProperties()),
                        "Correct the names, or give each property a value. Kafka's own properties belong below"
                                + " client-properties, consumer-properties or producer-properties.",
                        cause))
                .orElseGet(() -> ofValueInsteadOfEntries(cause));
    }

    private static @Nullable FailureAnalysis ofValueInsteadOfEntries(BindException cause) {
        ConfigurationProperty property = cause.getProperty();
        Class<?> type = cause.getTarget().getType().toClass();
        if (property == null || !Map.class.isAssignableFrom(type)) {
            return null;
        }
        return new FailureAnalysis(
                "This property has a value, but needs further properties below it:" + list(List.of(property)),
                "Give each of them its own name, as in " + property.getName() + ".NAME=VALUE.",
                cause);
    }

    private static String list(Collection<ConfigurationProperty> properties) {
        return properties.stream()
                .map(property ->
                        String.format("%n%n    Property: %s%n    Origin: %s", property.getName(), property.getOrigin()))
                .collect(Collectors.joining());
    }
}
