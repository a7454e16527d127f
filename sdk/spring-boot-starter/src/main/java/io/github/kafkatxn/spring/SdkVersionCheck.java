package io.github.kafkatxn.spring;

import io.github.kafkatxn.internal.config.SdkVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/** Fails the start with another version of the SDK, before Spring loads a class that uses its internals. */
final class SdkVersionCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    @Override
    public void initialize(ConfigurableApplicationContext context) {
        SdkVersion.requireSame("kafka-txn-spring-boot-starter", SdkVersionCheck.class);
    }
}
