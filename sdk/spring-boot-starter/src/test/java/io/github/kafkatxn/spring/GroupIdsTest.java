package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.ORDERS;
import static io.github.kafkatxn.spring.TestApplications.PAY;
import static io.github.kafkatxn.spring.TestApplications.PAYMENTS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.processor.Topic;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.NestedExceptionUtils;

/** Each processor names its group, and does not divide a topic with another processor by accident. */
@WithKafka
@SuppressWarnings("NullAway.Init")
class GroupIdsTest {
    private static final String PREFIX = "kafka-txn.processors.";

    private ReferenceCluster kafka;
    private ApplicationContextRunner empty;

    @BeforeEach
    void createTopics(ReferenceCluster cluster) {
        kafka = cluster;
        kafka.createTopics("orders:1", "refunds:1", "payments:1");
        kafka.produce("orders", "a", "1");
        empty = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(KafkaTxnAutoConfiguration.class, KafkaAutoConfiguration.class))
                .withPropertyValues("spring.kafka.bootstrap-servers=" + kafka.bootstrapServers());
    }

    @ParameterizedTest
    @ValueSource(strings = {"cardPayments", "shopApplication.Payments"})
    void theRefusalOfAMissingIdHasTheLineThatKeepsTheGroup(String bean) {
        var shop = with(empty, bean, PAY).withPropertyValues("spring.application.name=shop");

        String line = refusal(shop).split("`", -1)[1];

        shop.withPropertyValues(line, "spring.application.name=renamed")
                .run(context -> kafka.awaitLagZero("shop." + bean, "orders"));
        assertThat(kafka.records("payments")).hasSize(1);
    }

    @Test
    void withoutAnApplicationNameTheLineHasTheApplicationClass() {
        var unnamed = with(empty, "payments", PAY).withPropertyValues(PREFIX + "payments.auto-startup=false");

        assertThat(refusal(unnamed)).contains("payments.group-id is required").doesNotContain("`");
        assertThat(refusal(unnamed.withUserConfiguration(Unnamed.class)))
                .contains("group-id=" + Unnamed.class.getName() + ".payments`");
    }

    @SpringBootConfiguration
    static class Unnamed {}

    @ParameterizedTest
    @ValueSource(strings = {"spring.kafka.consumer.group-id", "spring.kafka.streams.application-id"})
    void theRefusalNamesTheGroupThatTheProcessorMayReplace(String property) {
        var shop = with(empty, "payments", PAY).withPropertyValues("spring.application.name=shop", property + "=old");

        assertThat(refusal(shop)).contains("Set it to old if").doesNotContain("shop.payments");
    }

    @ParameterizedTest
    @CsvSource({"orders, orders, orders", "orders, ord.+, orders", "ord.+, orders, orders", "ord.+, ord.+, ord.+"})
    void twoProcessorsWithOneGroupAndOneInputFailBeforeEitherStarts(String first, String second, String common) {
        assertThat(refusal(oneGroup(reads(first), reads(second))))
                .contains("the processors audit and payments both read " + common + " in the group shop", "group-id");
        assertThat(kafka.requests().on(ApiKey.JOIN_GROUP).count()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"audit.auto-startup=false", "audit.instance=audit", "audit.group-id=audit"})
    void anApplicationMaySeparateThemOrShareTheRecordsOnPurpose(String property) {
        assertStarts(oneGroup(PAY, PAY).withPropertyValues(PREFIX + property));
    }

    @Test
    void oneGroupMayHaveProcessorsWithOtherInputsOrInstancesOrClusters() {
        assertStarts(oneGroup(reads("refunds"), PAY));
        assertStarts(oneGroup(processor -> PAY.define(processor.instance("audit")), PAY));
        try (ReferenceCluster other = ReferenceCluster.start()) {
            other.createTopics(ORDERS.name(), PAYMENTS.name());
            assertStarts(oneGroup(PAY, PAY)
                    .withPropertyValues(
                            PREFIX + "audit.client-properties.bootstrap.servers=" + other.bootstrapServers()));
        }
    }

    private ApplicationContextRunner oneGroup(ProcessorDefinition audit, ProcessorDefinition payments) {
        return with(with(empty, "audit", audit), "payments", payments)
                .withPropertyValues(PREFIX + "audit.group-id=shop", PREFIX + "payments.group-id=shop");
    }

    private static ProcessorDefinition reads(String input) {
        Topic<String, String> topic = input.contains("+")
                ? Topic.matching(input, Serdes::String, Serdes::String)
                : Topic.of(input, Serdes::String, Serdes::String);
        return processor -> processor.on(topic, (record, outputs) -> {});
    }

    private static ApplicationContextRunner with(
            ApplicationContextRunner application, String bean, ProcessorDefinition definition) {
        return application.withBean(bean, ProcessorDefinition.class, () -> definition);
    }

    private static void assertStarts(ApplicationContextRunner application) {
        application.run(context -> assertThat(context).hasNotFailed());
    }

    private static String refusal(ApplicationContextRunner application) {
        var message = new AtomicReference<String>();
        application.run(context -> {
            assertThat(context).hasFailed();
            message.set(NestedExceptionUtils.getMostSpecificCause(context.getStartupFailure())
                    .getMessage());
        });
        return String.valueOf(message.get());
    }
}
