package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.PAY;
import static io.github.kafkatxn.spring.TestApplications.application;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static io.github.kafkatxn.spring.TestApplications.health;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;

class BrokerHealthTest {

    @Test
    @WithKafka
    void healthNamesTheMissingTopicWhenTheBrokersAreBack(ReferenceCluster kafka) {
        var application = application(kafka, PAY)
                .withPropertyValues(
                        "kafka-txn.processors.payments.dead-letter-topic=late",
                        "kafka-txn.processors.payments.preflight-timeout=100ms");
        Set<Integer> nodes = Set.copyOf(kafka.runningNodes());
        nodes.forEach(kafka::stopNode);

        application.run(context -> {
            assertThat(health(context).toString()).contains("Cannot check the cluster");

            nodes.forEach(kafka::startNode);

            eventually()
                    .untilAsserted(() -> assertThat(health(context).toString())
                            .contains("STARTING", "topic late does not exist")
                            .doesNotContain("Cannot check the cluster"));
            kafka.createTopics("late");
            eventually().until(() -> health(context).getStatus(), Status.UP::equals);
            assertThat(health(context).getDetails()).doesNotContainKey("waitReason");
        });
    }

    @Test
    @WithKafka
    void healthIsDownWhileNoBrokerAnswers(ReferenceCluster kafka) {
        application(kafka, PAY)
                .withPropertyValues("kafka-txn.processors.payments.auto-startup=false")
                .run(context -> {
                    eventually().until(() -> health(context, "kafkaTxnBrokers").getStatus(), Status.UP::equals);
                    Set<Integer> nodes = Set.copyOf(kafka.runningNodes());

                    nodes.forEach(kafka::stopNode);
                    Health withoutBrokers = health(context, "kafkaTxnBrokers");
                    nodes.forEach(kafka::startNode);

                    assertThat(withoutBrokers.getStatus()).isEqualTo(Status.DOWN);
                    assertThat(withoutBrokers.getDetails()).containsKeys("error", "bootstrapServers");
                    eventually().until(() -> health(context, "kafkaTxnBrokers").getStatus(), Status.UP::equals);
                });
    }
}
