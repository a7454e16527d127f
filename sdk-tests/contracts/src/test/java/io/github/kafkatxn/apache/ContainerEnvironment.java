package io.github.kafkatxn.apache;

import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Configures a container like {@link ApacheKafka#shared}. It is in this package because those properties are no API.
 */
@NullMarked
public final class ContainerEnvironment {
    private ContainerEnvironment() {}

    /** {@return the broker properties as the variables that the image {@code apache/kafka} reads} */
    public static Map<String, String> ofSharedKafka() {
        Map<String, String> variables = new TreeMap<>();
        SharedKafka.brokerProperties()
                .forEach((name, value) ->
                        variables.put("KAFKA_" + name.replace('.', '_').toUpperCase(Locale.ROOT), value));
        return variables;
    }
}
