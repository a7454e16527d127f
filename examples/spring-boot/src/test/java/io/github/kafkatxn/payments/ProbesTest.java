package io.github.kafkatxn.payments;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.fault.ApiKey;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.spring.ManagedProcessor;
import io.github.kafkatxn.spring.ProcessorStatus.State;
import io.github.kafkatxn.spring.Processors;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;

/** The health, and the answers to the probes of {@code deploy/kubernetes.yaml}. */
@WithKafka
class ProbesTest {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @Test
    void onlyAFailedProcessorFailsTheLiveness(ReferenceCluster kafka) throws Exception {
        kafka.createTopics("payments", "notifications", "orders-dead", "payments-replays");
        try (var application = start(kafka)) {
            assertProbes(application, State.STARTING, 200, 503);

            kafka.createTopics("orders");
            assertProbes(application, State.RUNNING, 200, 200);

            processor(application).pause();
            assertProbes(application, State.PAUSED, 200, 200);

            kafka.faults().on(ApiKey.INIT_PRODUCER_ID).everyTime().answerWith(Errors.INVALID_TRANSACTION_TIMEOUT);
            processor(application).restart();
            assertProbes(application, State.FAILED, 503, 503);
        }
    }

    @Test
    void aRenamedFieldCostsFewLettersAndFailsTheHealthButNoProbe(ReferenceCluster kafka) throws Exception {
        String order = "{\"customer\":\"ada\",\"cents\":250}";
        kafka.createTopics("orders:3", "payments", "notifications");
        kafka.produce("orders", "A", "{\"cents\":250}");
        kafka.produce("orders", "A", order);
        try (var application = start(kafka)) {
            kafka.awaitLagZero("payments", "orders");
            assertThat(kafka.records("orders-dead")).hasSize(1);
            assertThat(kafka.records("payments")).hasSize(1);
            await().atMost(Duration.ofSeconds(60))
                    .until(() -> health(application, "").statusCode() == 200);

            processor(application).pause();
            for (int n = 0; n < 1_000; n++) {
                kafka.produce("orders", "order-" + n, order.replace("customer", "payer"));
            }
            processor(application).restart();

            await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
                String limit = health(application, "/deadLetterLimit").body();
                assertThat(kafka.records("orders-dead").size() - 1).isBetween(1, 40);
                assertThat(limit).contains("DOWN", "orders-0", "orders-1", "orders-2");
            });
            assertThat(health(application, "").statusCode()).isEqualTo(503);
            assertProbes(application, State.RUNNING, 200, 200);
        }
    }

    private static ConfigurableApplicationContext start(ReferenceCluster kafka) {
        return SpringApplication.run(
                PaymentsApplication.class,
                "--spring.kafka.bootstrap-servers=" + kafka.bootstrapServers(),
                "--server.port=0",
                "--management.server.port=0",
                "--spring.kafka.consumer.fetch-max-wait=50ms",
                "--spring.kafka.consumer.heartbeat-interval=200ms");
    }

    private static void assertProbes(ApplicationContext application, State state, int liveness, int readiness)
            throws Exception {
        await().atMost(Duration.ofSeconds(60)).until(processor(application)::status, status -> status.state() == state);
        assertThat(probe(application, "liveness"))
                .as("liveness while %s", state)
                .isEqualTo(liveness);
        assertThat(probe(application, "readiness"))
                .as("readiness while %s", state)
                .isEqualTo(readiness);
    }

    private static ManagedProcessor processor(ApplicationContext application) {
        return application.getBean(Processors.class).get("payments");
    }

    private static int probe(ApplicationContext application, String group) throws Exception {
        return health(application, "/" + group).statusCode();
    }

    private static HttpResponse<String> health(ApplicationContext application, String path) throws Exception {
        String port = application.getEnvironment().getProperty("local.management.port");
        URI uri = URI.create("http://127.0.0.1:" + port + "/actuator/health" + path);
        return HTTP.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
    }
}
