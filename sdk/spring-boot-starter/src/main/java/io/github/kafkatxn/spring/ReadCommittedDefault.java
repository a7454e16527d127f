package io.github.kafkatxn.spring;

import static org.apache.kafka.clients.consumer.ConsumerConfig.ISOLATION_LEVEL_CONFIG;

import java.util.Map;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.kafka.autoconfigure.DefaultKafkaConsumerFactoryCustomizer;
import org.springframework.boot.kafka.autoconfigure.KafkaProperties;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.env.Environment;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;

/**
 * Gives the consumer factory of Spring Boot {@code read_committed}. A {@code @KafkaListener} that reads the outputs of
 * a processor would otherwise receive the aborted ones too. An application that has chosen a level keeps it.
 */
final class ReadCommittedDefault implements DefaultKafkaConsumerFactoryCustomizer, PriorityOrdered {
    private final KafkaProperties kafka;
    private final Environment environment;

    ReadCommittedDefault(KafkaProperties kafka, Environment environment) {
        this.kafka = kafka;
        this.environment = environment;
    }

    @Override
    public void customize(DefaultKafkaConsumerFactory<?, ?> factory) {
        if (!hasChosenLevel()) {
            factory.updateConfigs(Map.of(ISOLATION_LEVEL_CONFIG, "read_committed"));
        }
    }

    /**
     * The factory always has a level, because Spring Boot sets its own default, {@code read_uncommitted}. That default
     * overrides {@code spring.kafka.properties}, so {@code read_committed} there needs this class to take effect.
     */
    private boolean hasChosenLevel() {
        return Binder.get(environment)
                        .bind("spring.kafka.consumer.isolation-level", KafkaProperties.IsolationLevel.class)
                        .isBound()
                || kafka.getConsumer().getProperties().containsKey(ISOLATION_LEVEL_CONFIG)
                || "read_uncommitted".equalsIgnoreCase(kafka.getProperties().get(ISOLATION_LEVEL_CONFIG));
    }

    /** The customizers of the application run later, so they can set another level. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }
}
