package io.github.kafkatxn.contract.tracing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.cluster.junit.WithKafka;
import io.github.kafkatxn.contract.support.SmallJvm;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Java agent of OpenTelemetry replaces the trace headers of each record that a producer sends. */
@Tag("exhaustive")
@WithKafka
class AgentTest {

    @Test
    void oneTraceRunsThroughPoolOutboxTransformHttpCallAndDeadLetter(ReferenceCluster kafka, @TempDir Path folder)
            throws Exception {
        HookFixture fixture = new HookFixture(kafka);
        List<String> calls = new CopyOnWriteArrayList<>();
        HttpServer service = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        service.createContext("/", exchange -> {
            calls.add(exchange.getRequestHeaders().getFirst("traceparent"));
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        service.start();
        Path log = folder.resolve("log");
        Process application = start(
                AgentApplication.class,
                "none",
                log,
                kafka.bootstrapServers(),
                "http://127.0.0.1:" + service.getAddress().getPort());
        try {
            await().atMost(Duration.ofMinutes(5))
                    .until(() -> !application.isAlive()
                            || (!kafka.records("out").isEmpty()
                                    && !kafka.records("dead").isEmpty()));
            assertThat(application.isAlive()).as(Files.readString(log)).isTrue();
        } finally {
            application.destroyForcibly().waitFor();
            service.stop(0);
        }

        List<ConsumerRecord<String, String>> inputs = fixture.read("in", 2);
        String trace = inputs.stream()
                .map(ConsumerRecord::value)
                .filter(value -> !value.equals("bad"))
                .findAny()
                .orElseThrow();
        assertThat(Stream.of(inputs, fixture.read("out", 2), fixture.read("dead", 1))
                        .flatMap(List::stream))
                .allSatisfy(record -> assertThat(HookFixture.texts(record.headers()))
                        .filteredOn(header -> header.startsWith("traceparent="))
                        .singleElement()
                        .asString()
                        .contains(trace));
        assertThat(calls).singleElement().asString().contains(trace);
        assertThat(Files.readAllLines(log))
                .as("the spans of the hook and of the agent")
                .filteredOn(line -> line.contains(trace))
                .anyMatch(line -> line.contains("'process in'"))
                .anyMatch(line -> line.contains("'GET'"))
                .anyMatch(line -> line.contains("PRODUCER [tracer: io.opentelemetry.kafka-clients"));
    }

    @Test
    void eachAttemptHasOneSpanPollingHasNoneAndProducersHaveMetrics(ReferenceCluster kafka, @TempDir Path folder)
            throws Exception {
        HookFixture fixture = new HookFixture(kafka);
        kafka.configureShareGroup("shared");
        for (int i = 0; i < 5; i++) {
            fixture.input("value" + i);
        }
        Path log = folder.resolve("log");
        Process application = start(IdleAgentApplication.class, "console", log, kafka.bootstrapServers());
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrapServers()))) {
            // The relay queries its tables before it creates its topic.
            await().atMost(Duration.ofMinutes(5))
                    .until(() -> !application.isAlive()
                            || (kafka.records("out").size() == 10
                                    && admin.listTopics().names().get().contains("outbox")));
            // The agent also exports the metrics that appeared last within the next intervals.
            long exports = count(log, "Received a collection of");
            await().atMost(Duration.ofMinutes(5))
                    .until(() -> !application.isAlive() || count(log, "Received a collection of") > exports + 2);
            assertThat(application.isAlive()).as(Files.readString(log)).isTrue();
        } finally {
            application.destroyForcibly().waitFor();
        }

        SoftAssertions softly = new SoftAssertions();
        softly.assertThat(count(log, "'process in' : .*tracer: io.github.kafkatxn"))
                .as("process spans of the hook; a slow machine can repeat an attempt")
                .isGreaterThanOrEqualTo(10);
        softly.assertThat(count(log, "'[^']*process[^']*' : .*tracer: io.opentelemetry"))
                .as("process spans of the agent")
                .isZero();
        softly.assertThat(count(log, "tracer: io.opentelemetry.jdbc.*CREATE TABLE"))
                .as("spans of the application's statements")
                .isPositive();
        softly.assertThat(count(log, "tracer: io.opentelemetry.jdbc.*thread.name=kafka-txn"))
                .as("spans of the relay's statements")
                .isZero();
        softly.assertThat(count(log, "name=kafka.producer.record_send_total"))
                .as("metrics of producers")
                .isPositive();
        softly.assertAll();
    }

    private static long count(Path log, String regex) throws IOException {
        return Files.readAllLines(log).stream()
                .filter(Pattern.compile(regex).asPredicate())
                .count();
    }

    /** The agent prints its spans, and connects to no collector or metadata service. */
    private static Process start(Class<?> main, String metricsExporter, Path log, String... arguments)
            throws Exception {
        Class<?> agent =
                Class.forName("io.opentelemetry.javaagent.OpenTelemetryAgent", false, AgentTest.class.getClassLoader());
        Path jar = Path.of(
                agent.getProtectionDomain().getCodeSource().getLocation().toURI());
        List<String> options = List.of(
                "-Xmx300m",
                "-XX:+UseSerialGC",
                "-javaagent:" + jar,
                "-Dotel.traces.exporter=console",
                "-Dotel.metrics.exporter=" + metricsExporter,
                "-Dotel.metric.export.interval=2000",
                "-Dotel.logs.exporter=none",
                "-Dotel.resource.providers.aws.enabled=false",
                "-Dotel.resource.providers.azure.enabled=false",
                "-Dotel.resource.providers.gcp.enabled=false",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn");
        ProcessBuilder builder = SmallJvm.command(options, main, arguments);
        builder.environment().keySet().removeIf(name -> name.startsWith("OTEL_"));
        return builder.redirectOutput(log.toFile()).start();
    }
}
