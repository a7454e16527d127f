package io.github.kafkatxn.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.spring.ProcessorDefinition;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.management.ObjectName;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Over HTTP, the endpoints do only what a request says, and explain each refusal. */
@Tag("exhaustive")
class EndpointRequestsTest {
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final String LETTERS = "deadletters/payments";

    @AutoClose
    private final ReferenceCluster kafka = ReferenceCluster.start();

    private String port;

    @EnableAutoConfiguration
    static class Application {
        @Bean
        ProcessorDefinition payments() {
            return processor -> processor
                    .deadLetterTopic("dead")
                    .on(Topic.of("orders", Serdes::String, Serdes::String), (order, outputs) -> {});
        }
    }

    @BeforeEach
    void writeALetter() throws Exception {
        kafka.createTopics("orders:1", "dead:1");
        var letter = new ProducerRecord<>("dead", "alice".getBytes(UTF_8), new byte[] {(byte) 0xff, 1});
        letter.headers().add("card", "4111".getBytes(UTF_8));
        for (String header : List.of(
                "topic=orders",
                "partition=0",
                "offset=0",
                "timestamp=0",
                "group=payments",
                "exception=E",
                "message=alice")) {
            String[] parts = header.split("=", 2);
            letter.headers().add("kafkatxn.dead-letter." + parts[0], parts[1].getBytes(UTF_8));
        }
        Map<String, Object> properties = Map.of("bootstrap.servers", kafka.bootstrapServers());
        try (var producer = new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.send(letter).get();
        }
    }

    @Test
    @SuppressWarnings("try")
    void aMistakeChangesNothingAndIsNamed() throws Exception {
        try (var application = start(
                "endpoints.web.exposure.include=kafkatxn,deadletters,loggers",
                "server.port=0",
                "server.address=127.0.0.1")) {
            JsonNode letter = ok(send(LETTERS, null)).at("/letters/0");
            String id = letter.get("id").asString();
            assertThat(letter.toString())
                    .contains("\"key\":\"alice\"", "\"value\":\"/wE=\"", "\"valueEncoding\":\"base64\"")
                    .contains("{\"name\":\"card\",\"value\":\"4111\",\"valueEncoding\":\"utf-8\"}");
            assertThat(send("deadletters", null).body()).contains("\"value\":\"/wE=\"", "\"valueEncoding\":\"base64\"");

            assertRefused(LETTERS, "{'action':'discard','inputTopic':'orders','befor':'x'}", "field befor", "before");
            assertRefused(LETTERS + "?befor=x", "{'action':'discard','inputTopic':'orders'}", "field befor");
            assertRefused(
                    "deadletters", "{'action':'discard','ids':'" + id + "'}", "action, ids", "deadletters/{name}");
            assertRefused(LETTERS, "{'action':'discard','ids':['" + id + "']}", "one text with commas");
            assertRefused(LETTERS, "{'action':", "JSON object");
            assertRefused(LETTERS, "{'action':'discard','all':'yes'}", "all=yes");
            assertRefused(LETTERS + "/orders-0", "{'ofset':1}", "field ofset");
            assertRefused("kafkatxn/payments", "{'action':'pause','partition':0}", "field partition");
            assertRefused("kafkatxn/payments", "{'action':'stop'}", "pause, resume or restart");
            assertRefused("kafkatxn/payments", "{'action':'restart','topic':'orders'}", "must be pause or resume");
            assertRefused("kafkatxn/payments", "{'action':'pause','topic':null}", "topic is null");
            assertRefused("kafkatxn/payments", "{}", "action");
            assertRefused("kafkatxn/other", "{'action':'pause'}", "other");
            assertRefused(LETTERS, "{'action':'discard','all':true,'dryRun':'yes'}", "dryRun=yes");
            assertRefused(LETTERS, "{'action':'discard','ids':null,'all':null}", "fields all, ids are null");
            for (String action : List.of("replay", "discard")) {
                assertRefused(LETTERS, "{'action':'" + action + "','all':true,'dryRun':null}", "dryRun is null");
                assertRefused(
                        LETTERS, "{'action':'" + action + "','inputTopic':'orders','before':null}", "before is null");
                assertThat(ok(send(LETTERS, "{'action':'" + action + "','all':true,'dryRun':true}"))
                                .toString())
                        .contains("\"count\":1", "\"dryRun\":true");
            }
            assertThat(send(LETTERS + "?exception=F", null).body()).contains("NO_MATCH", "exceptions: E");
            assertThat(ok(send(LETTERS + "/count", null)).get("total").asInt()).isEqualTo(1);
            assertThat(kafka.records("orders")).isEmpty();

            for (String path : List.of("deadletters", LETTERS, LETTERS + "/count")) {
                assertThat(ok(send(path + "?exeption=F", null)).toString())
                        .contains("\"ignored\":{\"exeption\":\"unknown\"}");
            }
            assertThat(ok(send(LETTERS + "?exception=E", null)).get("ignored")).isEmpty();

            assertThat(send("loggers/a", "{'unknown':'x'}").statusCode()).isEqualTo(204);
            var ofAnotherEndpoint = send("loggers/a", "{'configuredLevel':[]}");
            assertThat(ofAnotherEndpoint.statusCode()).isEqualTo(400);
            assertThat(ofAnotherEndpoint.body()).doesNotContain("commas");

            assertThat(ok(send("deadletters", "{}"))).hasSize(1);
            assertThat(kafka.records("orders")).hasSize(1);
        }
    }

    @Test
    @SuppressWarnings("try")
    void theOperationOfJmxKeepsItsTwoParameters() throws Exception {
        System.setProperty("spring.jmx.enabled", "true");
        try (var application = start("endpoints.web.exposure.include=*", "endpoints.jmx.exposure.include=kafkatxn")) {
            var bean = ManagementFactory.getPlatformMBeanServer()
                    .getMBeanInfo(new ObjectName("org.springframework.boot:type=Endpoint,name=Kafkatxn"));

            assertThat(bean.getOperations())
                    .filteredOn(operation -> operation.getName().equals("control"))
                    .singleElement()
                    .satisfies(control -> assertThat(control.getSignature()).hasSize(2));
        } finally {
            System.clearProperty("spring.jmx.enabled");
        }
    }

    @Test
    @SuppressWarnings("try")
    void anApplicationThatExposesAllEndpointsShowsNoContentUnlessItSaysSo() throws Exception {
        try (var application = start("endpoints.web.exposure.include=*")) {
            for (String path : List.of("deadletters", LETTERS)) {
                assertThat(send(path, null).body()).contains("******").doesNotContain("alice", "/wE=", "card", "4111");
            }
            assertRefused(LETTERS, "{'ids':[]}", "one text with commas");
        }
        try (var application = start("endpoints.web.exposure.include=*", "endpoint.deadletters.show-values=always")) {
            assertThat(send(LETTERS, null).body()).contains("alice", "4111");
        }
    }

    private ConfigurableApplicationContext start(String... management) {
        Stream<String> common = Stream.of(
                "--server.address=127.0.0.1",
                "--server.port=0",
                "--logging.level.root=warn",
                "--spring.kafka.bootstrap-servers=" + kafka.bootstrapServers(),
                "--kafka-txn.jdbc.create-tables=true",
                "--kafka-txn.processors.payments.group-id=payments",
                "--kafka-txn.processors.payments.auto-startup=false",
                "--kafka-txn.processors.payments.dead-letters.replay-to-input-topics=true",
                "--management.endpoint.kafkatxn.access=unrestricted",
                "--management.endpoint.deadletters.access=unrestricted");
        var application = SpringApplication.run(
                Application.class,
                Stream.concat(common, Stream.of(management).map(each -> "--management." + each))
                        .toArray(String[]::new));
        port = application.getEnvironment().getProperty("local.management.port");
        return application;
    }

    private void assertRefused(String path, String body, String... message) throws Exception {
        var response = send(path, body);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(400);
        assertThat(JsonMapper.shared().readTree(response.body()).path("message").asString())
                .contains(message);
    }

    private static JsonNode ok(HttpResponse<String> response) {
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return JsonMapper.shared().readTree(response.body());
    }

    /** Sends a POST with a body whose apostrophes stand for quotation marks, or a GET if the body is null. */
    private HttpResponse<String> send(String path, String body) throws Exception {
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/actuator/" + path))
                .timeout(Duration.ofMinutes(1));
        if (body != null) {
            request.header("Content-Type", "application/json").POST(BodyPublishers.ofString(body.replace('\'', '"')));
        }
        return HTTP.send(request.build(), BodyHandlers.ofString());
    }
}
