package io.github.kafkatxn.spring;

import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.spring.ProcessorStatus.State;
import java.time.Duration;
import java.util.Objects;
import org.apache.kafka.common.serialization.Serdes;
import org.awaitility.core.ConditionFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.health.contributor.CompositeHealthContributor;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

/** Small application contexts with a processor named payments. */
final class TestApplications {
    static final Topic<String, String> ORDERS = Topic.of("orders", Serdes::String, Serdes::String);
    static final Topic<String, String> PAYMENTS = Topic.of("payments", Serdes::String, Serdes::String);
    static final ProcessorDefinition PAY = processor ->
            processor.on(ORDERS, (order, outputs) -> outputs.send(PAYMENTS, order.key(), "paid " + order.value()));

    private TestApplications() {}

    static ApplicationContextRunner application(ProcessorDefinition payments) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        KafkaTxnAutoConfiguration.class, KafkaAutoConfiguration.class, SslAutoConfiguration.class))
                .withBean("payments", ProcessorDefinition.class, () -> payments)
                .withPropertyValues(
                        "spring.application.name=shop",
                        "kafka-txn.processors.payments.group-id=${spring.application.name}.payments",
                        "kafka-txn.processors.payments.preflight-timeout=60s",
                        "spring.kafka.consumer.fetch-max-wait=20ms");
    }

    /** Also creates the topics orders, payments and orders-dead. */
    static ApplicationContextRunner application(ReferenceCluster kafka, ProcessorDefinition payments) {
        kafka.createTopics("orders:1", "payments:1", "orders-dead:1");
        return application(payments).withPropertyValues("spring.kafka.bootstrap-servers=" + kafka.bootstrapServers());
    }

    static ManagedProcessor payments(ApplicationContext context) {
        return context.getBean(Processors.class).get("payments");
    }

    static Health health(ApplicationContext context) {
        var indicator = (HealthIndicator)
                context.getBean(CompositeHealthContributor.class).getContributor("payments");
        return Objects.requireNonNull(Objects.requireNonNull(indicator).health());
    }

    static Health health(ApplicationContext context, String component) {
        return Objects.requireNonNull(context.getBean(component + "HealthIndicator", HealthIndicator.class)
                .health());
    }

    static void awaitState(ApplicationContext context, State state) {
        eventually().until(payments(context)::status, status -> status.state() == state);
    }

    static ConditionFactory eventually() {
        return await().atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(20))
                .dontCatchUncaughtExceptions();
    }
}
