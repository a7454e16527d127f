package io.github.kafkatxn.api;

import io.github.kafkatxn.spring.KafkaTxnProperties;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Parameter;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.BindConstructorProvider;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;
import org.springframework.boot.context.properties.bind.Name;
import org.springframework.boot.convert.DurationUnit;
import org.springframework.core.ResolvableType;

/** Spring Boot binds each released property, with the same type and unit. */
class ReleasedPropertiesTest {
    private final Api api = new Api();

    @Test
    void springProperties() throws IOException {
        describe(
                KafkaTxnProperties.class
                        .getAnnotation(ConfigurationProperties.class)
                        .prefix(),
                KafkaTxnProperties.class);
        api.assertKeepsReleased("spring-properties");
    }

    private void describe(String prefix, Class<?> properties) {
        Constructor<?> constructor = BindConstructorProvider.DEFAULT.getBindConstructor(properties, true);
        if (constructor == null) {
            throw new AssertionError("Spring Boot cannot bind " + properties + ". Add @ConstructorBinding");
        }
        for (Parameter parameter : constructor.getParameters()) {
            Name given = parameter.getAnnotation(Name.class);
            String name = prefix + "."
                    + DataObjectPropertyName.toDashedForm(given == null ? parameter.getName() : given.value());
            ResolvableType type = ResolvableType.forType(parameter.getParameterizedType());
            if (type.toClass() == Map.class) {
                name += ".*";
                type = type.getGeneric(1);
            }
            if (type.toClass().isRecord()) {
                describe(name, type.toClass());
            } else if (type.toClass() == Duration.class) {
                DurationUnit unit = parameter.getAnnotation(DurationUnit.class);
                api.add(name, "duration in " + (unit == null ? ChronoUnit.MILLIS : unit.value()));
            } else {
                api.add(name, type.getType().getTypeName());
            }
        }
    }
}
