package io.github.kafkatxn.api;

import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.metrics.TransactionObservations;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.TransactionListener.Outcome;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.producer.TransactionStats;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.Operation;
import io.github.kafkatxn.result.TxnError;
import io.github.kafkatxn.spring.ProcessorDefinition;
import io.github.kafkatxn.spring.Processors;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A running application with a processor and an outbox has the released routes, meters and dead-letter headers. */
class ReleasedNamesTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private static ReferenceCluster kafka;
    private static ConfigurableApplicationContext application;

    private final Api api = new Api();

    @EnableAutoConfiguration
    static class Application {
        @Bean
        ProcessorDefinition payments() {
            return processor -> processor
                    .deadLetterTopic("dead")
                    .on(Topic.of("orders", Serdes::String, Serdes::String), (order, outputs) -> {
                        throw new RejectedRecordException("no account");
                    });
        }
    }

    @BeforeAll
    static void start() {
        kafka = ReferenceCluster.start();
        kafka.createTopics("orders:1", "dead");
        kafka.produce("orders", "key", "value");
        application = SpringApplication.run(
                Application.class,
                "--server.address=127.0.0.1",
                "--server.port=0",
                "--logging.level.root=warn",
                "--spring.application.name=shop",
                "--kafka-txn.processors.payments.group-id=shop.payments",
                "--spring.kafka.bootstrap-servers=" + kafka.bootstrapServers(),
                "--kafka-txn.jdbc.create-tables=true",
                "--kafka-txn.outbox.name=shop",
                "--management.endpoints.web.exposure.include=health,kafkatxn",
                "--management.endpoint.kafkatxn.access=unrestricted",
                "--management.endpoint.health.show-details=always",
                // The meters of an observation depend on the events so far, so observations() causes its own events.
                "--management.observations.enable.all=false");
        var processor = application.getBean(Processors.class).get("payments");
        await().atMost(TIMEOUT)
                .until(
                        processor::status,
                        status -> status.lastCommit() != null
                                && !status.positions().isEmpty()
                                && status.lag() != null);
    }

    @AfterAll
    static void stop() {
        if (application != null) {
            application.close();
        }
        kafka.close();
    }

    @Test
    void deadLetterHeaders() throws IOException {
        await().atMost(TIMEOUT).until(() -> !kafka.records("dead").isEmpty());
        kafka.records("dead").get(0).headers().keySet().forEach(api::add);
        api.assertKeepsReleased("dead-letter-headers");
    }

    @Test
    void meters() throws IOException {
        application.getBean(TransactionPool.class); // The bean is lazy.
        for (Meter meter : application.getBean(MeterRegistry.class).getMeters()) {
            Meter.Id id = meter.getId();
            if (id.getName().startsWith("kafka.txn.")) {
                // Prometheus appends the type and the unit to the name.
                api.add(id.getName(), id.getType() + (id.getBaseUnit() == null ? "" : " of " + id.getBaseUnit()));
                id.getTags().forEach(tag -> api.add(id.getName(), tag.getKey() + "=" + tag.getValue()));
            } else if (id.getName().startsWith("kafka.") && "kafkaTxn.payments".equals(id.getTag("spring.id"))) {
                api.add("meters of the Kafka clients", "spring.id=kafkaTxn.payments");
            }
        }
        api.assertKeepsReleased("meters");
    }

    @Test
    void observations() throws IOException {
        ObservationRegistry registry = ObservationRegistry.create();
        registry.observationConfig().observationHandler(new ObservationHandler<>() {
            @Override
            public boolean supportsContext(Observation.Context context) {
                return true;
            }

            @Override
            public void onEvent(Observation.Event event, Observation.Context context) {
                api.add(context.getName(), "event " + event.getName());
            }

            @Override
            public void onStop(Observation.Context context) {
                context.getLowCardinalityKeyValues().forEach(tag -> api.add(context.getName(), "tag " + tag.getKey()));
                context.getAllKeyValues().forEach(tag -> api.add(context.getName(), "span attribute " + tag.getKey()));
            }
        });
        TransactionObservations observations = TransactionObservations.create(registry);
        TxnError error = ErrorClassifier.classify(
                Operation.COMMIT, new TimeoutException(), ErrorClassifier.Condition.COMPLETING);

        observations.onBegin("id");
        observations.onRetry("id", Operation.COMMIT, error.cause());
        observations.onInDoubt("id", error);
        observations.onEnd("id", Outcome.COMMITTED, new TransactionStats(1, Duration.ZERO), Optional.empty());

        api.assertKeepsReleased("observations");
    }

    @Test
    void actuatorRoutes() throws Exception {
        for (String path : List.of("kafkatxn", "kafkatxn/payments", "health/kafkaTxn/payments")) {
            send("GET", path, "").ifPresent(body -> addFields("GET /actuator/" + path, "", body));
        }
        for (String component : List.of("kafkaTxn", "kafkaTxnBrokers", "kafkaTxnOutbox")) {
            send("GET", "health/" + component, "");
        }
        for (String action : List.of("pause", "resume", "restart")) {
            send("POST", "kafkatxn/payments", "{\"action\":\"" + action + "\"}");
        }
        api.assertKeepsReleased("actuator-routes");
    }

    /** Adds the route if it exists. A health component that is down responds with 503. */
    private Optional<JsonNode> send(String method, String path, String body) throws Exception {
        String port = application.getEnvironment().getProperty("local.server.port");
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/actuator/" + path))
                .method(method, BodyPublishers.ofString(body))
                .header("Content-Type", "application/json")
                .timeout(TIMEOUT);
        var response = HTTP.send(request.build(), BodyHandlers.ofString());
        if (response.statusCode() != 200 && response.statusCode() != 503) {
            return Optional.empty();
        }
        api.add((method + " /actuator/" + path + " " + body).strip());
        return Optional.of(JsonMapper.shared().readTree(response.body()));
    }

    private void addFields(String route, String prefix, JsonNode object) {
        object.properties().forEach(field -> {
            api.add(route, prefix + field.getKey());
            addFields(route, prefix + field.getKey() + ".", field.getValue());
        });
    }
}
