package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.PAY;
import static io.github.kafkatxn.spring.TestApplications.application;
import static io.github.kafkatxn.spring.TestApplications.payments;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.result.PreflightProblem;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/** Properties as people write them. */
@WithKafka
@ExtendWith(OutputCaptureExtension.class)
class PropertySpellingTest {
    private static final String PREFIX = "kafka-txn.processors.payments.";

    @Test
    void aPrefixWithADotIsReportedWithoutItsValue(ReferenceCluster kafka, CapturedOutput log) {
        start(application(kafka, PAY), "kafka.txn.processors.payments.client-properties.ssl.key.password=hidden");

        assertThat(log.getAll())
                .contains("ignores [kafka.txn.processors.payments.client-properties.ssl.key.password]")
                .doesNotContain("hidden");
    }

    @Test
    void aPrefixBelowSpringIsReported(ReferenceCluster kafka, CapturedOutput log) {
        var variables = new SystemEnvironmentPropertySource(
                "test-systemEnvironment",
                Map.of("SPRING_KAFKA_TXN_POOL_PRODUCERS", "7", "SPRING_KAFKATXN_OUTBOX_NAME", "shop"));

        start(
                application(kafka, PAY)
                        .withInitializer(context ->
                                context.getEnvironment().getPropertySources().addFirst(variables)),
                "spring.kafka-txn.processors.payments.lanes=2");

        assertThat(log.getAll())
                .contains("ignores [spring.kafka-txn.processors.payments.lanes, spring.kafka.txn.pool.producers,"
                        + " spring.kafkatxn.outbox.name], because its prefix is kafka-txn");
    }

    @Test
    void anEnvironmentVariableIsReportedOnlyIfSpringIgnoresIt(ReferenceCluster kafka, CapturedOutput log) {
        var variables = new SystemEnvironmentPropertySource(
                "test-systemEnvironment",
                Map.of(
                        "KAFKA_TXN_POOL_PRODUCERS", "7",
                        "KAFKA_TXN_PROCESSORS_PAYMENTS_MAX_ATTEMPTS", "9",
                        "KAFKA_TXN_PROCESSORS_REFUNDS_LANES", "2"));

        KafkaTxnProperties properties = start(application(kafka, PAY)
                .withInitializer(
                        context -> context.getEnvironment().getPropertySources().addFirst(variables)));

        assertThat(properties.pool().producers()).isEqualTo(7);
        assertThat(properties.processors()).containsOnlyKeys("payments");
        assertThat(properties.processors().get("payments").maxAttempts()).isEqualTo(9);
        assertThat(log.getAll()).contains("ignores [kafka.txn.processors.refunds.lanes]");
    }

    @Test
    void secondsThatLookLikeMillisecondsAreReportedAndKeepTheirMeaning(ReferenceCluster kafka, CapturedOutput log) {
        KafkaTxnProperties properties = start(
                application(kafka, PAY),
                PREFIX + "transformTimeout=30000",
                PREFIX + "retry-topics[0].name=payments-retry",
                PREFIX + "retry-topics[0].delay=60000",
                "kafka-txn.outbox.takeover-after=3000");

        assertThat(properties.processors().get("payments").transformTimeout()).isEqualTo(Duration.ofMinutes(500));
        assertThat(log.getAll())
                .contains(PREFIX + "transform-timeout=30000 has no unit, so it means seconds (8 h 20 min)")
                .contains("Write 30000ms")
                .contains(PREFIX + "retry-topics[0].delay=60000 has no unit")
                .contains("kafka-txn.outbox.takeover-after=3000 has no unit");
    }

    @Test
    void plausibleDurationsAreNotReported(ReferenceCluster kafka, CapturedOutput log) {
        start(
                application(kafka, PAY),
                PREFIX + "transform-timeout=30000s",
                PREFIX + "give-up-after=86400",
                PREFIX + "shutdown-timeout=20",
                PREFIX + "commit-interval=1000");

        assertThat(log.getAll()).doesNotContain("has no unit", "The starter ignores");
    }

    @Test
    void aListOfTopicsMayEndWithAComma(ReferenceCluster kafka) {
        application(kafka, PAY)
                .withPropertyValues(PREFIX + "output-topics=payments, receipts,")
                .run(context -> assertThat(payments(context).preflight())
                        .filteredOn(problem -> problem.severity() == PreflightProblem.Severity.ERROR)
                        .singleElement()
                        .asString()
                        .contains("receipts"));
    }

    private static KafkaTxnProperties start(ApplicationContextRunner application, String... properties) {
        var bound = new AtomicReference<KafkaTxnProperties>();
        application
                .withPropertyValues(PREFIX + "auto-startup=false")
                .withPropertyValues(properties)
                .run(context -> bound.set(context.getBean(KafkaTxnProperties.class)));
        return bound.get();
    }
}
