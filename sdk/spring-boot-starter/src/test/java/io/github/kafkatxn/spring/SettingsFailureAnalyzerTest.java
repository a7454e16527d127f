package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.PAY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.support.GenericApplicationContext;

/** Tests the console output of a failed start. */
@ExtendWith(OutputCaptureExtension.class)
class SettingsFailureAnalyzerTest {
    private static final String REPORT = "APPLICATION FAILED TO START";

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            payments.lanes=0                                | kafka-txn.processors.payments: lanes=0 must be from 1 to 1000
            payments.consumer-properties.max.poll.records=x | max.poll.records
            paymnets.lanes=2                                | paymnets does not match a ProcessorDefinition bean
            """)
    void aWrongPropertyShowsItsMessageWithoutAStackTrace(String property, String message, CapturedOutput console) {
        assertStartFails(PAY, "kafka-txn.processors." + property);

        assertThat(console).containsSubsequence(REPORT, message).doesNotContain("\tat ");
    }

    @Test
    void aWrongCallOfTheApplicationKeepsItsStackTrace(CapturedOutput console) {
        var thrown = new IllegalArgumentException("there is no processor prices");
        thrown.setStackTrace(new StackTraceElement[] {
            new StackTraceElement(Processors.class.getName(), "get", "Processors.java", 1),
            new StackTraceElement("shop.Prices", "load", "Prices.java", 7)
        });

        assertStartFails(processor -> {
            throw thrown;
        });

        assertThat(console).contains("Prices.java:7").doesNotContain(REPORT);
    }

    @Test
    void aMissingOutboxTemplateNamesTheDependencies(CapturedOutput console) {
        var application = new SpringApplicationBuilder(Shop.class, Checkout.class).web(WebApplicationType.NONE);

        assertThatRuntimeException().isThrownBy(application::run);

        assertThat(console).containsSubsequence(REPORT, "kafka-txn-jdbc and spring-boot-starter-jdbc");
    }

    private static void assertStartFails(ProcessorDefinition payments, String... properties) {
        var application = new SpringApplicationBuilder(Shop.class)
                .web(WebApplicationType.NONE)
                .properties("kafka-txn.processors.payments.group-id=payments")
                .properties(properties)
                .initializers((GenericApplicationContext context) ->
                        context.registerBean("payments", ProcessorDefinition.class, () -> payments));
        assertThatRuntimeException().isThrownBy(application::run);
    }

    @ImportAutoConfiguration({KafkaTxnAutoConfiguration.class, KafkaAutoConfiguration.class, SslAutoConfiguration.class
    })
    static class Shop {}

    record Checkout(OutboxTemplate outbox) {}
}
