package io.github.kafkatxn.payments;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.tracing.RecordHook;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.slf4j.MDC;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

/** Follows one order through the running application. The only exporter is in memory. */
class PaymentsTraceTest {
    private final InMemorySpanExporter exporter = InMemorySpanExporter.create();
    private final AtomicReference<Map<String, String>> logContext = new AtomicReference<>();

    @Test
    void oneTraceRunsFromTheWebRequestToThePayment() throws Exception {
        try (ConfigurableApplicationContext application = start()) {
            String port = application.getEnvironment().getProperty("local.server.port");
            HttpRequest order = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/orders"))
                    .header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString("{\"customer\":\"ada\",\"cents\":250}"))
                    .build();

            HttpClient.newHttpClient().send(order, HttpResponse.BodyHandlers.discarding());

            ReferenceCluster kafka = application.getBean(ReferenceCluster.class);
            await().atMost(Duration.ofSeconds(60)).untilAsserted(() -> {
                assertThat(kafka.records("payments")).hasSize(1);
                String[] traceparent = kafka.records("payments")
                        .getFirst()
                        .headers()
                        .get("traceparent")
                        .split("-", -1);
                assertThat(ancestors(traceparent[2]))
                        .containsExactly("create payments", "process orders", "create orders", "http post /orders");
                assertThat(logContext.get())
                        .containsEntry("traceId", traceparent[1])
                        .containsEntry("kafka.topic", "orders");
            });
            assertThat(openMetrics(application).lines())
                    .as("Prometheus 2.42 rejects a scrape in which a count has an exemplar")
                    .filteredOn(line -> line.startsWith("kafka_txn_create_seconds_count"))
                    .isNotEmpty()
                    .noneMatch(line -> line.contains("trace_id"));
        }
    }

    /** Asks for the format that Prometheus prefers. The default format has no exemplars. */
    private static String openMetrics(ConfigurableApplicationContext application) throws Exception {
        String port = application.getEnvironment().getProperty("local.management.port");
        HttpRequest scrape = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/actuator/prometheus"))
                .header("Accept", "application/openmetrics-text;version=1.0.0")
                .build();
        return HttpClient.newHttpClient()
                .send(scrape, HttpResponse.BodyHandlers.ofString())
                .body();
    }

    private ConfigurableApplicationContext start() {
        RecordHook readsLogContext = new RecordHook() {
            @Override
            public Scope beginAttempt(Attempt attempt) {
                return () -> logContext.set(MDC.getCopyOfContextMap());
            }
        };
        SpringApplication application = new SpringApplication(PaymentsApplication.class);
        application.addInitializers((GenericApplicationContext context) -> {
            context.registerBean(SpanProcessor.class, () -> SimpleSpanProcessor.create(exporter));
            context.registerBean(RecordHook.class, () -> readsLogContext);
        });
        return application.run(
                "--server.address=127.0.0.1",
                "--server.port=0",
                "--management.server.port=0",
                "--management.tracing.sampling.probability=1",
                "--logging.level.root=warn",
                "--spring.main.banner-mode=off");
    }

    private List<String> ancestors(String spanId) {
        Map<String, SpanData> spans =
                exporter.getFinishedSpanItems().stream().collect(Collectors.toMap(SpanData::getSpanId, span -> span));
        List<String> names = new ArrayList<>();
        for (SpanData span = spans.get(spanId); span != null; span = spans.get(span.getParentSpanId())) {
            names.add(span.getName());
        }
        return names;
    }
}
