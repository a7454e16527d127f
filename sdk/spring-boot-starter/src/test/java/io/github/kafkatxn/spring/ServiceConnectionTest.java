package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.ORDERS;
import static io.github.kafkatxn.spring.TestApplications.PAY;
import static io.github.kafkatxn.spring.TestApplications.PAYMENTS;
import static io.github.kafkatxn.spring.TestApplications.application;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.util.Map;
import org.apache.kafka.common.utils.internals.AppInfoParser;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.boot.testcontainers.service.connection.ServiceConnectionAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.testcontainers.DockerClientFactory;
import org.testcontainers.kafka.KafkaContainer;

/** The application has no {@code spring.kafka.bootstrap-servers}, and finds its broker through Testcontainers. */
@Tag("exhaustive")
class ServiceConnectionTest {
    private static final String IMAGE = "apache/kafka:" + AppInfoParser.getVersion();

    @Test
    @Tag("docker")
    void aProcessorConnectsToTheContainer() {
        assumeTrue(DockerClientFactory.instance().isDockerAvailable(), "Docker is not available");

        application(PAY)
                .withConfiguration(AutoConfigurations.of(ServiceConnectionAutoConfiguration.class))
                .withUserConfiguration(Containers.class)
                .run(context -> {
                    String servers = context.getBean(KafkaContainer.class).getBootstrapServers();
                    try (ShopFixture shop = new ShopFixture(Map.of("bootstrap.servers", servers))) {
                        shop.create(ORDERS, PAYMENTS);
                        shop.produce(ORDERS, "1");
                        shop.awaitValues(PAYMENTS, "paid 1");
                    }
                });
    }

    /** Needs no Docker: Spring Boot receives a container object whose brokers are the reference cluster. */
    @Test
    @WithKafka
    void aProcessorUsesTheAddressOfTheContainer(ReferenceCluster kafka) {
        application(kafka, PAY)
                .withPropertyValues("spring.kafka.bootstrap-servers=wrong.invalid:9092")
                .withConfiguration(AutoConfigurations.of(ServiceConnectionAutoConfiguration.class))
                .withBean("cluster", String.class, kafka::bootstrapServers)
                .withUserConfiguration(ContainerWithoutDocker.class)
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    kafka.produce("orders", "a", "1");
                    kafka.awaitLagZero("shop.payments");
                });
    }

    static class ContainerWithoutDocker {
        @Bean
        @ServiceConnection
        KafkaContainer kafka(String cluster) {
            return new KafkaContainer(IMAGE) {
                @Override
                public boolean isRunning() {
                    return true;
                }

                @Override
                public String getBootstrapServers() {
                    return cluster;
                }
            };
        }
    }

    static class Containers {
        @Bean(initMethod = "start")
        @ServiceConnection
        KafkaContainer kafka() {
            return new KafkaContainer(IMAGE).withEnv("KAFKA_AUTO_CREATE_TOPICS_ENABLE", "false");
        }
    }
}
