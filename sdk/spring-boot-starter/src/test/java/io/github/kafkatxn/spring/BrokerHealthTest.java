package io.github.kafkatxn.spring;

import static io.github.kafkatxn.spring.TestApplications.PAY;
import static io.github.kafkatxn.spring.TestApplications.application;
import static io.github.kafkatxn.spring.TestApplications.eventually;
import static io.github.kafkatxn.spring.TestApplications.health;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ClusterSettings;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.fault.FaultRule;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.result.TxnError;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.apache.kafka.common.metrics.JmxReporter;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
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

    /** The address of the brokers leads to a standby cluster, whose brokers answer. */
    @Test
    @Tag("exhaustive")
    @SuppressWarnings("try") // The first cluster must free its port early.
    void healthIsDownOnceThePoolHasStoppedInAnotherCluster() {
        try (var first =
                ReferenceCluster.start(ClusterSettings.builder().nodes(1).build())) {
            int port = Integer.parseInt(first.bootstrapServers().replaceFirst(".*:", ""));
            application(first, PAY)
                    .withPropertyValues("kafka-txn.processors.payments.auto-startup=false")
                    .run(context -> {
                        @SuppressWarnings("unchecked")
                        TransactionPool<String, String> pool = context.getBean(TransactionPool.class);
                        Callable<String> request = () -> pool.run(
                                        Duration.ofSeconds(10),
                                        batch -> batch.send(new ProducerRecord<>("payments", "a")))
                                .fold(() -> "committed", TxnError::message, TxnError::message);
                        eventually().until(request, "committed"::equals);
                        eventually()
                                .until(() -> health(context, "kafkaTxnBrokers").getStatus(), Status.UP::equals);

                        first.close();
                        try (var standby = ReferenceCluster.start(
                                ClusterSettings.builder().nodes(1).port(port).build())) {
                            standby.createTopics("payments");
                            eventually().until(request, result -> result.contains("instead of"));

                            assertThat(health(context, "kafkaTxnBrokers").toString())
                                    .contains("DOWN", "has stopped", "restart the application");
                        }
                    });
        }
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

    @Test
    void healthFollowsTheLoginOfAConfigProvider(@TempDir Path folder) throws IOException {
        Path file = folder.resolve("login.properties");
        writeLogin(file, "old");
        try (var kafka = ReferenceCluster.start(
                ClusterSettings.builder().superUser("app", "new").build())) {
            application(kafka, PAY)
                    .withPropertyValues(
                            "kafka-txn.processors.payments.auto-startup=false",
                            "spring.kafka.security.protocol=SASL_PLAINTEXT",
                            "spring.kafka.properties.sasl.mechanism=PLAIN",
                            "spring.kafka.properties.config.providers=file",
                            "spring.kafka.properties.config.providers.file.class=" + FileConfigProvider.class.getName(),
                            "spring.kafka.properties.sasl.jaas.config=\\${file:" + file + ":login}")
                    .run(context -> {
                        eventually()
                                .untilAsserted(() -> assertThat(health(context, "kafkaTxnBrokers")
                                                .toString())
                                        .contains("DOWN", "Authentication"));

                        writeLogin(file, "new");

                        eventually()
                                .until(() -> health(context, "kafkaTxnBrokers").getStatus(), Status.UP::equals);
                    });
        }
    }

    /** After the renewal the provider has no user, so the new client also needs a last value. */
    @Test
    void healthFollowsTheOwnPropertiesOfALogin(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("login.properties"), "user=app\npassword=old");
        try (var kafka = ReferenceCluster.start(
                ClusterSettings.builder().superUser("app", "new").build())) {
            application(kafka, PAY)
                    .withPropertyValues(
                            "kafka-txn.processors.payments.auto-startup=false",
                            "spring.kafka.security.protocol=SASL_PLAINTEXT",
                            "spring.kafka.properties.sasl.mechanism=PLAIN",
                            "spring.kafka.properties.config.providers=file",
                            "spring.kafka.properties.config.providers.file.class=" + FileConfigProvider.class.getName(),
                            "spring.kafka.properties.sasl.jaas.config=" + PlainLoginModule.class.getName()
                                    + " required;",
                            "spring.kafka.properties.sasl.client.callback.handler.class=" + OwnLogin.class.getName(),
                            "spring.kafka.properties.shop.user=\\${file:" + file + ":user}",
                            "spring.kafka.properties.shop.password=\\${file:" + file + ":password}")
                    .run(context -> {
                        eventually()
                                .untilAsserted(() -> assertThat(health(context, "kafkaTxnBrokers")
                                                .toString())
                                        .contains("DOWN", "Authentication"));

                        Files.writeString(file, "password=new");

                        eventually()
                                .until(() -> health(context, "kafkaTxnBrokers").getStatus(), Status.UP::equals);
                    });
        }
    }

    /** Takes the login from properties of its own, as the handlers of cloud vendors do. */
    public static final class OwnLogin implements AuthenticateCallbackHandler {
        private Map<String, ?> properties = Map.of();

        @Override
        public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {
            properties = configs;
        }

        @Override
        public void handle(Callback[] callbacks) {
            for (Callback callback : callbacks) {
                if (callback instanceof NameCallback name) {
                    name.setName(String.valueOf(properties.get("shop.user")));
                } else if (callback instanceof PasswordCallback password) {
                    password.setPassword(
                            String.valueOf(properties.get("shop.password")).toCharArray());
                }
            }
        }

        @Override
        public void close() {}
    }

    private static void writeLogin(Path file, String password) throws IOException {
        Files.writeString(
                file,
                "login=" + PlainLoginModule.class.getName() + " required username=\"app\" password=\"" + password
                        + "\";");
    }

    @Test
    @WithKafka
    void healthStaysUpIfOneRequestIsLost(ReferenceCluster kafka) {
        application(kafka, PAY)
                .withPropertyValues("kafka-txn.processors.payments.auto-startup=false")
                // On a busy machine, the second request of a check can be too slow.
                .run(context -> eventually().until(() -> {
                    FaultRule lost =
                            kafka.faults().on(ApiKey.DESCRIBE_CLUSTER).once().dropBeforeHandling();
                    Status status = health(context, "kafkaTxnBrokers").getStatus();
                    lost.remove();
                    return lost.hits() == 1 && status.equals(Status.UP);
                }));
    }

    @Test
    @WithKafka
    void healthSaysWhyItsClientCannotBeCreated(ReferenceCluster kafka) {
        application(kafka, PAY)
                .withPropertyValues(
                        "kafka-txn.processors.payments.auto-startup=false",
                        "spring.kafka.security.protocol=SSL",
                        "spring.kafka.properties.ssl.truststore.location=missing.jks")
                .run(context -> eventually()
                        .untilAsserted(() -> assertThat(
                                        health(context, "kafkaTxnBrokers").toString())
                                .contains("DOWN", "NoSuchFileException: missing.jks")));
    }

    @Test
    @WithKafka
    @Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
    void healthDoesNotWaitForAPluginThatBlocks(ReferenceCluster kafka) {
        application(kafka, PAY)
                .withPropertyValues(
                        "kafka-txn.processors.payments.auto-startup=false",
                        "spring.kafka.properties.metric.reporters=" + Blocking.class.getName())
                .run(context -> {
                    assertThat(health(context, "kafkaTxnBrokers").toString()).contains("DOWN", "not created in time");
                    Blocking.MAY_RETURN.complete(null);
                    eventually().until(() -> health(context, "kafkaTxnBrokers").getStatus(), Status.UP::equals);
                });
    }

    /** Blocks the constructor of a client, like a login service that does not respond. */
    public static final class Blocking extends JmxReporter {
        static final CompletableFuture<Void> MAY_RETURN = new CompletableFuture<>();

        @Override
        public void configure(Map<String, ?> configs) {
            MAY_RETURN.join();
        }
    }
}
