package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.PAY;
import static io.github.kafkatxn.spring.TestApplications.application;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** A Kafka property that would have no effect fails the start. No client starts in these tests. */
class IgnoredPropertiesTest {
    private static final String STALE = "spring.kafka.properties.bootstrap.servers=stale.invalid:9092";

    private final ApplicationContextRunner application = application(PAY)
            .withPropertyValues(
                    "kafka-txn.processors.payments.auto-startup=false",
                    "management.health.kafkatxnbrokers.enabled=false");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            kafka-txn.processors.payments.consumer-properties.auto-offset-reset  | consumer-properties.auto.offset.reset.
            kafka-txn.processors.payments.producer-properties.linger-ms          | producer-properties.linger.ms.
            kafka-txn.processors.payments.client-properties.bootstrap.servers[0] | bootstrap.servers as one text with commas
            kafka-txn.pool.producer-properties.sasl.jaas-config                  | pool.producer-properties.sasl.jaas.config.
            kafka-txn.outbox.producer-properties.bootstrap-servers               | outbox.producer-properties.bootstrap.servers.
            spring.kafka.properties.bootstrap.servers                            | to spring.kafka.bootstrap-servers
            spring.kafka.properties.bootstrap-servers                            | to spring.kafka.bootstrap-servers
            spring.kafka.properties.bootstrap.servers[0]                         | to spring.kafka.bootstrap-servers
            spring.kafka.producer.properties.bootstrap.servers                   | to spring.kafka.producer.bootstrap-servers
            """)
    void theRefusalNamesTheEditAndNoValue(String property, String edit) {
        application
                .withPropertyValues(property + "=secret.invalid:9092")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContainingAll("has no effect", edit)
                        .hasMessageNotContaining("secret"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "kafka-txn.processors.payments.client-properties.my-serde-option=1",
                "kafka-txn.processors.payments.client-properties.my.list[0]=1",
                "spring.kafka.properties.bootstrap.servers=localhost:9092",
                STALE + " spring.kafka.bootstrap-servers=test.invalid:9092",
                STALE + " spring.kafka.bootstrap-servers[0]=test.invalid:9092",
                STALE
                        + " spring.kafka.consumer.bootstrap-servers=a.invalid:1 spring.kafka.producer.bootstrap-servers=a.invalid:1"
            })
    void theKeysOfASerdeAndBrokersThatAreOverriddenOnPurposePass(String properties) {
        application
                .withPropertyValues(properties.split(" "))
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aContainerMayOverrideTheBrokers() {
        application
                .withBean(KafkaConnectionDetails.class, () -> () -> List.of("container.invalid:9092"))
                .withPropertyValues(STALE)
                .run(context -> assertThat(context).hasNotFailed());
    }
}
