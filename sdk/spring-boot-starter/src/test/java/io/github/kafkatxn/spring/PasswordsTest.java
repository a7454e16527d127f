package io.github.kafkatxn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** The report of a failed start and the text of the properties end in logs, so they have no password. */
@ExtendWith(OutputCaptureExtension.class)
class PasswordsTest {
    private static final String PASSWORD = "mQ2vLp7wZ";

    @ParameterizedTest
    @ValueSource(
            strings = {
                "kafka-txn.processors.payments.properties.sasl.jaas.config",
                "kafka-txn.pool.properties.ssl.key.password",
                "kafka-txn.password",
                "kafka-txn.pool",
                "kafka-txn.processors.payments.client-properties",
                "kafka-txn.outbox.producer-properties",
                "kafka-txn.processors.client-properties"
            })
    void aMisplacedPropertyIsReportedWithoutItsValue(String name, CapturedOutput console) {
        assertStartFails(name + "=" + PASSWORD);

        assertThat(console)
                .containsSubsequence("APPLICATION FAILED TO START", name)
                .doesNotContain(PASSWORD);
    }

    @ParameterizedTest
    @ValueSource(strings = {"kafka-txn.processors.payments.lanes", "shop.unknown"})
    void aWrongNumberAndAPropertyOfTheApplicationKeepTheReportWithTheValue(String name, CapturedOutput console) {
        assertStartFails(name + "=two");

        assertThat(console).containsSubsequence("APPLICATION FAILED TO START", name, "\"two\"");
    }

    @Test
    void theTextOfThePropertiesOmitsKafkaProperties() {
        var source = new MapConfigurationPropertySource(Map.of(
                "kafka-txn.processors.payments.group-id", "payment-service",
                "kafka-txn.processors.payments.client-properties.ssl.key.password", PASSWORD,
                "kafka-txn.processors.payments.consumer-properties.ssl.key.password", PASSWORD,
                "kafka-txn.processors.payments.producer-properties.ssl.key.password", PASSWORD,
                "kafka-txn.pool.producer-properties.ssl.key.password", PASSWORD,
                "kafka-txn.outbox.producer-properties.ssl.key.password", PASSWORD));

        KafkaTxnProperties properties = new Binder(source).bindOrCreate("kafka-txn", KafkaTxnProperties.class);

        assertThat(properties.toString()).contains("payment-service").doesNotContain(PASSWORD);
    }

    private static void assertStartFails(String property) {
        var application = new SpringApplicationBuilder(Shop.class)
                .web(WebApplicationType.NONE)
                .properties(property);
        assertThatRuntimeException().isThrownBy(application::run);
    }

    @EnableConfigurationProperties({KafkaTxnProperties.class, ShopProperties.class})
    static class Shop {}

    @ConfigurationProperties(prefix = "shop", ignoreUnknownFields = false)
    record ShopProperties(boolean open) {}
}
