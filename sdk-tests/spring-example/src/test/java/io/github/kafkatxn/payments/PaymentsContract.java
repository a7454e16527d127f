package io.github.kafkatxn.payments;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.google.gson.JsonElement;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.spring.ManagedProcessor;
import io.github.kafkatxn.spring.Processors;
import io.kubernetes.client.openapi.JSON;
import io.kubernetes.client.openapi.models.V1Deployment;
import io.kubernetes.client.openapi.models.V1NetworkPolicy;
import io.kubernetes.client.openapi.models.V1Service;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails;
import org.springframework.context.ConfigurableApplicationContext;
import org.yaml.snakeyaml.Yaml;

/** Uses the running application over HTTP, and compares it with the files in {@code deploy}. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class PaymentsContract {
    static final Path DEPLOY = Path.of("../../examples/spring-boot/deploy");

    private static final HttpClient HTTP = HttpClient.newHttpClient();

    @AutoClose
    private final ConfigurableApplicationContext application;

    @AutoClose
    private final KafkaProducer<String, String> producer;

    @AutoClose
    private final KafkaConsumer<String, String> consumer;

    private final String servers;

    PaymentsContract(String... arguments) {
        application = start(arguments);
        servers = String.join(
                ",", application.getBean(KafkaConnectionDetails.class).getBootstrapServers());
        Map<String, Object> config =
                Map.of("bootstrap.servers", servers, "isolation.level", "read_committed", "fetch.max.wait.ms", 20);
        producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
        consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    @Test
    void anOrderBecomesAPaymentAndANotification() throws Exception {
        var response = post(uri("local.server.port", "/orders"), "{\"customer\":\"ada\",\"cents\":250}");

        assertThat(response.statusCode()).isEqualTo(202);
        String id = response.body();
        eventually().untilAsserted(() -> {
            assertThat(values("payments", id)).singleElement().asString().contains("\"cents\":250");
            assertThat(values("notifications", "ada")).containsExactly("Your order " + id + " is paid.");
            assertThat(get("/actuator/health/readiness").body()).contains("RUNNING", "lastCommit", "lag");
            assertThat(get("/actuator/health/kafkaTxnBrokers").body()).contains("UP");
            // The observations, from which a tracer creates spans, also have this timer.
            assertThat(get("/actuator/prometheus").body()).contains("kafka_txn_seconds_count");
        });
    }

    @Test
    void aRequestWithoutACustomerIsRefused() throws Exception {
        var response = post(uri("local.server.port", "/orders"), "{\"cents\":250}");

        assertThat(response.statusCode()).isEqualTo(400);
    }

    @Test
    void aDeadLetterIsListedAndSentBackOnce() throws Exception {
        order("large", "{\"customer\":\"bob\",\"cents\":100001}");
        eventually()
                .untilAsserted(
                        () -> assertThat(get("/actuator/deadletters").body()).contains("cents=100001 must be"));

        // Without the pause, the order would become a new dead letter.
        assertThat(control("pause").body()).contains("PAUSED");
        try {
            for (String type : List.of("application/x-www-form-urlencoded", "text/plain;a=application/json")) {
                assertThat(emptyPost("/actuator/deadletters", "Origin", "null", "Content-Type", type))
                        .isBetween(400, 499);
            }
            assertThat(emptyPost("/actuator/deadletters", "Origin", "http://other.invalid"))
                    .isEqualTo(403);
            assertThat(post(management("/actuator/deadletters"), "{}").body())
                    .matches(
                            "\\[\\{\"partition\":\\d,\"offset\":\\d+,\"key\":\"large\",\"value\":\".*bob.*\",\"reason\":\"cents=100001 [^\"]*\"}]");
            assertThat(post(management("/actuator/deadletters"), "{}").body()).isEqualTo("[]");
            assertThat(emptyPost("/actuator/deadletters", "User-Agent", "curl")).isEqualTo(200);
            assertThat(emptyPost("/actuator/deadletters", "Origin", "null", "Content-Type", "application/json"))
                    .isEqualTo(200);
        } finally {
            assertThat(control("resume").body()).contains("RUNNING");
        }

        eventually()
                .untilAsserted(() -> assertThat(values("orders-dead", "large")).hasSize(2));
        assertThat(values("payments-replays", "large")).hasSize(1);
        assertThat(values("orders", "large")).hasSize(1);
    }

    @Test
    void lettersThatTheGroupHasOrMayHaveSentBackAreNotSentAgain() throws Exception {
        createTopics(servers, "old-dead");
        long now = Instant.now().toEpochMilli();
        letter(0, now, "sent");
        letter(0, now, "open");
        letter(1, now - Duration.ofHours(150).toMillis(), "expired");
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers))) {
            admin.alterConsumerGroupOffsets(
                            "payments-dead-letters",
                            Map.of(new TopicPartition("old-dead", 0), new OffsetAndMetadata(1)))
                    .all()
                    .get();
        }
        try (var other = start(
                "--spring.kafka.bootstrap-servers=" + servers,
                "--kafka-txn.processors.payments.auto-startup=false",
                "--kafka-txn.processors.payments.dead-letters.replayed-by-group=payments-dead-letters",
                "--kafka-txn.processors.payments.dead-letter-topic=old-dead")) {
            String port = other.getEnvironment().getProperty("local.management.port");

            var response = post(URI.create("http://127.0.0.1:" + port + "/actuator/deadletters"), "{}");

            assertThat(response.statusCode()).isEqualTo(409);
            assertThat(response.body()).contains("replayed only 1 of 2", "may have replayed the dead letter");
            eventually()
                    .untilAsserted(() -> assertThat(committed("payments-replays"))
                            .extracting(ConsumerRecord::key)
                            .containsOnlyOnce("open")
                            .doesNotContain("sent", "expired"));
        }
    }

    private void letter(int partition, long timestamp, String key) throws Exception {
        var letter = new ProducerRecord<>("old-dead", partition, timestamp, key, "{\"customer\":\"old\",\"cents\":1}");
        for (String header :
                List.of("topic=orders", "partition=0", "offset=0", "timestamp=0", "group=payments", "attempts=1")) {
            String[] parts = header.split("=", 2);
            letter.headers().add("kafkatxn.dead-letter." + parts[0], parts[1].getBytes(StandardCharsets.UTF_8));
        }
        producer.send(letter).get();
    }

    @Test
    void theRoutesOfAProcessorUseJson() throws Exception {
        order("unreadable", "not JSON");
        String path = "/actuator/deadletters/payments";
        String cause = SerializationException.class.getName();
        eventually()
                .untilAsserted(
                        () -> assertThat(get(path + "/count?exception=" + cause).body())
                                .contains("\"total\":1"));

        assertThat(get(path + "?limit=5&exception=" + cause).body())
                .contains("\"key\":\"unreadable\"", "\"failedAt\":\"2");
        assertThat(post(management(path), "{\"action\":\"discard\",\"exception\":\"" + cause + "\"}")
                        .body())
                .contains("\"count\":1");
        assertThat(post(management(path), "{\"action\":\"discard\",\"all\":true,\"inputTopic\":\"x\"}")
                        .statusCode())
                .isEqualTo(400);
        assertThat(get(path + "?since=today").body()).contains("since=today must be a time");
        assertThat(post(management(path + "/orders-0"), "{\"offset\":999}").body())
                .contains("orders-0 offset 999 is not");
        eventually()
                .untilAsserted(() -> assertThat(
                                get("/actuator/kafkatxn/payments/partitions").body())
                        .contains("\"orders-0\":{\"position\":"));
    }

    @Test
    void theEndpointRejectsUnknownNames() throws Exception {
        assertThat(get("/actuator/kafkatxn").body()).contains("payments", "positions");
        assertThat(get("/actuator/kafkatxn/other").statusCode()).isEqualTo(404);
        assertThat(control("explode").statusCode()).isEqualTo(400);
    }

    @Test
    void twoReplicasPayEachOrderOnceWhileOneRestarts() throws Exception {
        List<String> ids =
                IntStream.range(0, 40).mapToObj(number -> "shared-" + number).toList();
        try (var second =
                start("--spring.kafka.bootstrap-servers=" + servers, "--spring.main.web-application-type=none")) {
            assertThat(second.getBeansOfType(ReferenceCluster.class)).isEmpty();
            ManagedProcessor other = second.getBean(Processors.class).get("payments");
            other.pause();
            control("pause");
            for (String id : ids) {
                order(id, "{\"customer\":\"eve\",\"cents\":1}");
            }
            eventually()
                    .until(() ->
                            other.status().positions().keySet().stream().anyMatch(name -> name.startsWith("orders-")));

            other.resume();
            assertThat(control("restart").statusCode()).isEqualTo(200);

            eventually()
                    .untilAsserted(() -> assertThat(committed("payments"))
                            .extracting(ConsumerRecord::key)
                            .containsOnlyOnceElementsOf(ids));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"alerts.yaml", "dashboard.json"})
    void theApplicationHasAllMetricsAndLabelsOfTheQueries(String file) throws Exception {
        String queries = Files.readString(DEPLOY.resolve(file)).replace("\\\"", "\"");
        // This application has no outbox. OutboxTest of the starter checks that gauge.
        Pattern selector = Pattern.compile("(?:by \\(([^)]*)\\) [(a-z]+)?(kafka_(?!txn_outbox)\\w+)(?:\\{([^}]*)})?");

        assertThat(selector.matcher(queries).results()).isNotEmpty().allSatisfy(query -> {
            // Prometheus adds the label job. Of a regular expression or a negation, only the name is compared.
            // An empty value selects the series of applications that lack the label.
            String owner = query.group(2).startsWith("kafka_txn") ? "processor" : "spring_id";
            List<String> labels = Stream.of(owner, query.group(1), query.group(3))
                    .filter(Objects::nonNull)
                    .flatMap(list -> Stream.of(list.split(", ?")))
                    .map(label -> label.replaceAll("(=~|!~|!=).*", ""))
                    .filter(label -> !label.equals("job") && !label.endsWith("=\"\""))
                    .map(label -> label.contains("=") ? label : label + "=")
                    .toList();
            // The meters of a new client appear only at their next refresh.
            eventually()
                    .pollDelay(Duration.ZERO)
                    .untilAsserted(
                            () -> assertThat(get("/actuator/prometheus").body().lines())
                                    .as(query.group())
                                    .filteredOn(line -> line.startsWith(query.group(2) + "{"))
                                    .anySatisfy(line -> assertThat(line).contains(labels)));
        });
    }

    /**
     * The model classes are generated from the schema of Kubernetes. They reject unknown fields, missing required
     * fields and wrong types.
     */
    @Test
    void theManifestsMatchTheSchemaAndTheirProbesSucceed() throws Exception {
        Gson gson = new GsonBuilder()
                .registerTypeAdapter(OffsetDateTime.class, new JSON.OffsetDateTimeTypeAdapter())
                .create();
        List<JsonElement> documents = new ArrayList<>();
        new Yaml()
                .loadAll(Files.readString(DEPLOY.resolve("kubernetes.yaml")))
                .forEach(document -> documents.add(gson.toJsonTree(document)));
        assertThat(documents).hasSize(3);

        V1Deployment.validateJsonElement(documents.get(0));
        V1Service.validateJsonElement(documents.get(1));
        V1NetworkPolicy.validateJsonElement(documents.get(2));
        V1Deployment deployment = gson.fromJson(documents.get(0), V1Deployment.class);
        assertThat(List.of(
                        deployment,
                        gson.fromJson(documents.get(1), V1Service.class),
                        gson.fromJson(documents.get(2), V1NetworkPolicy.class)))
                .extracting("kind")
                .containsExactly("Deployment", "Service", "NetworkPolicy");

        var container =
                deployment.getSpec().getTemplate().getSpec().getContainers().get(0);
        for (var probe :
                List.of(container.getStartupProbe(), container.getLivenessProbe(), container.getReadinessProbe())) {
            eventually().until(() -> get(probe.getHttpGet().getPath()).statusCode() == 200);
        }
    }

    private static ConfigurableApplicationContext start(String... arguments) {
        Stream<String> forTests = Stream.of(
                "--server.port=0",
                "--management.server.port=0",
                "--logging.level.root=warn",
                "--spring.main.banner-mode=off",
                "--spring.kafka.consumer.fetch-max-wait=50ms",
                "--spring.kafka.consumer.heartbeat-interval=200ms");
        return SpringApplication.run(
                PaymentsApplication.class,
                Stream.concat(forTests, Stream.of(arguments)).toArray(String[]::new));
    }

    /** Creates topics with four partitions, and waits until their leaders answer. */
    static void createTopics(String servers, String... names) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", servers);
        try (Admin admin = Admin.create(config);
                var reader = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            admin.createTopics(Stream.of(names)
                            .map(name -> new NewTopic(name, 4, (short) 1))
                            .toList())
                    .all()
                    .get();
            reader.endOffsets(Stream.of(names)
                    .flatMap(name -> IntStream.range(0, 4).mapToObj(number -> new TopicPartition(name, number)))
                    .toList());
        }
    }

    private void order(String id, String json) throws Exception {
        producer.send(new ProducerRecord<>("orders", id, json)).get();
    }

    private List<ConsumerRecord<String, String>> committed(String topic) {
        consumer.assign(consumer.partitionsFor(topic).stream()
                .map(info -> new TopicPartition(topic, info.partition()))
                .toList());
        consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        consumer.endOffsets(consumer.assignment()).forEach((partition, end) -> {
            while (consumer.position(partition) < end) {
                consumer.poll(Duration.ofMillis(20)).forEach(records::add);
            }
        });
        return records;
    }

    private List<String> values(String topic, String key) {
        return committed(topic).stream()
                .filter(record -> key.equals(record.key()))
                .map(ConsumerRecord::value)
                .toList();
    }

    private HttpResponse<String> control(String action) throws Exception {
        return post(management("/actuator/kafkatxn/payments"), "{\"action\":\"" + action + "\"}");
    }

    private HttpResponse<String> get(String path) throws Exception {
        return HTTP.send(HttpRequest.newBuilder(management(path)).build(), HttpResponse.BodyHandlers.ofString());
    }

    private static HttpResponse<String> post(URI uri, String json) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(uri)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json))
                .build();
        return HTTP.send(request, HttpResponse.BodyHandlers.ofString());
    }

    private int emptyPost(String path, String... headers) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(management(path))
                .headers(headers)
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        return HTTP.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
    }

    private URI management(String path) {
        return uri("local.management.port", path);
    }

    private URI uri(String portProperty, String path) {
        return URI.create("http://127.0.0.1:" + application.getEnvironment().getProperty(portProperty) + path);
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofSeconds(60)).dontCatchUncaughtExceptions();
    }
}
