package io.github.kafkatxn.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/** Fails the start with Spring Boot 3 or older, which would otherwise report only a missing class of Spring Boot. */
final class SpringBootVersionCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    @Override
    public void initialize(ConfigurableApplicationContext context) {
        check(SpringBootVersion.getVersion());
    }

    static void check(@Nullable String version) {
        if (version != null && version.matches("[123]\\..*")) {
            throw new IllegalStateException(
                    "kafka-txn-spring-boot-starter needs Spring Boot 4, but the application uses "
                            + version
                            + ". Update Spring Boot. To keep this version, use kafka-txn-sdk without the starter,"
                            + " and set the Maven property kafka.version to 4.1.2 or later");
        }
    }
}
