package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.kafka.autoconfigure.DefaultKafkaConsumerFactoryCustomizer;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.ConsumerFactory;

/** A {@code @KafkaListener} receives no aborted records, unless the application has chosen so. */
class ListenerIsolationTest {
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(KafkaTxnAutoConfiguration.class, KafkaAutoConfiguration.class))
            .withPropertyValues("management.health.kafkatxnbrokers.enabled=false");

    @Test
    @WithKafka
    @Tag("exhaustive")
    void onlyAListenerThatAsksForThemReceivesAbortedRecords(ReferenceCluster kafka) {
        kafka.createTopics("payments:1");
        Map<String, Object> properties = Map.of("bootstrap.servers", kafka.bootstrapServers(), "transactional.id", "t");
        try (var producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            assertThat(producer.send(new ProducerRecord<>("payments", "aborted")))
                    .isNotNull();
            producer.flush();
            producer.abortTransaction();
        }
        kafka.produce("payments", null, "paid");
        var listeners = new Listeners();

        application
                .withBean(Listeners.class, () -> listeners)
                .withPropertyValues(
                        "spring.kafka.bootstrap-servers=" + kafka.bootstrapServers(),
                        "spring.kafka.consumer.auto-offset-reset=earliest")
                .run(_ -> eventually().until(() -> listeners.usual.contains("paid") && listeners.all.contains("paid")));

        assertThat(listeners.usual).containsExactly("paid");
        assertThat(listeners.all).containsExactly("aborted", "paid");
    }

    @ParameterizedTest
    @CsvSource({
        "other=1,                                                            read_committed",
        "spring.kafka.consumer.isolation-level=,                             read_committed",
        "spring.kafka.properties.isolation.level=read_committed,             read_committed",
        "spring.kafka.consumer.isolation-level=read_uncommitted,             read_uncommitted",
        "spring.kafka.consumer.properties.isolation.level=read_uncommitted,  read_uncommitted",
        "spring.kafka.consumer.properties[isolation.level]=read_uncommitted, read_uncommitted",
        "spring.kafka.properties.isolation.level=read_uncommitted,           read_uncommitted"
    })
    void aPropertyChoosesTheLevel(String property, String level) {
        assertLevel(application.withPropertyValues(property), level);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"SPRING_KAFKA_CONSUMER_ISOLATION_LEVEL", "SPRING_KAFKA_CONSUMER_PROPERTIES_ISOLATION_LEVEL"})
    void aVariableChoosesTheLevel(String name) {
        var variables = new SystemEnvironmentPropertySource("systemEnvironment", Map.of(name, "read_uncommitted"));

        assertLevel(
                application.withInitializer(
                        context -> context.getEnvironment().getPropertySources().addFirst(variables)),
                "read_uncommitted");
    }

    @Test
    void evenTheFirstCustomizerChoosesTheLevel() {
        assertLevel(application.withUserConfiguration(FirstCustomizer.class), "read_uncommitted");
    }

    private static void assertLevel(ApplicationContextRunner application, String level) {
        application.run(context -> {
            ConsumerFactory<?, ?> factory = context.getBean(ConsumerFactory.class);
            assertThat(factory.getConfigurationProperties()).containsEntry("isolation.level", level);
        });
    }

    static class FirstCustomizer {
        @Bean
        @Order(Ordered.HIGHEST_PRECEDENCE)
        DefaultKafkaConsumerFactoryCustomizer uncommitted() {
            return factory -> factory.updateConfigs(Map.of("isolation.level", "read_uncommitted"));
        }
    }

    static class Listeners {
        final List<String> usual = new CopyOnWriteArrayList<>();
        final List<String> all = new CopyOnWriteArrayList<>();

        @KafkaListener(groupId = "usual", topics = "payments")
        void usual(String payment) {
            usual.add(payment);
        }

        @KafkaListener(groupId = "all", topics = "payments", properties = "isolation.level=read_uncommitted")
        void all(String payment) {
            all.add(payment);
        }
    }
}
