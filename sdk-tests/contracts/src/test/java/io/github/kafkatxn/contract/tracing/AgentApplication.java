package io.github.kafkatxn.contract.tracing;

import static io.github.kafkatxn.contract.tracing.HookFixture.IN;
import static io.github.kafkatxn.contract.tracing.HookFixture.OUT;

import io.github.kafkatxn.jdbc.Database;
import io.github.kafkatxn.jdbc.Outbox;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.RecordTransform;
import io.github.kafkatxn.processor.RejectedRecordException;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionPool;
import io.github.kafkatxn.tracing.OpenTelemetryHook;
import io.github.kafkatxn.tracing.RecordHook;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.context.Context;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.apache.kafka.common.serialization.StringSerializer;

/** Runs with the Java agent of OpenTelemetry. Its arguments are the brokers and the address of an HTTP service. */
public final class AgentApplication {
    private AgentApplication() {}

    public static void main(String[] args) throws Exception {
        String servers = args[0];
        HttpClient http = HttpClient.newHttpClient();
        RecordTransform<String, String> transform = (record, outputs) -> {
            if (record.value().equals("bad")) {
                throw new RejectedRecordException("a bad record");
            }
            http.send(HttpRequest.newBuilder(URI.create(args[1])).build(), HttpResponse.BodyHandlers.discarding());
            outputs.send(OUT, "key", "without headers");
            outputs.send(
                    OUT, HookFixture.record("out", "forwarded", record.headers().toArray()));
        };

        RecordHook tracing = OpenTelemetryHook.create(GlobalOpenTelemetry.get());
        var builder = ExactlyOnceProcessor.builder(servers, "payment-service").hook(tracing);
        var settings = ProducerSettings.builder().bootstrapServers(servers).hook(tracing);

        sendInOneTrace(
                settings.transactionalId("pool").build(),
                Outbox.builder(Database.of(HookFixture.newDatabase()), servers, "outbox")
                        .hook(tracing)
                        .start());
        System.out.println(
                builder.deadLetterTopic("dead").on(IN, transform).build().run());
    }

    private static void sendInOneTrace(ProducerSettings settings, Outbox outbox) throws Exception {
        Span request =
                GlobalOpenTelemetry.getTracer("test").spanBuilder("request").startSpan();
        String traceId = request.getSpanContext().getTraceId();
        try (var pool =
                TransactionPool.<String, String>start(settings, 1, StringSerializer::new, StringSerializer::new)) {
            Context.current()
                    .with(request)
                    .wrap(() -> {
                        HookFixture.send(outbox, IN, "bad");
                        return pool.run(HookFixture.TIMEOUT, batch -> batch.send(HookFixture.record("in", traceId)));
                    })
                    .call();
        } finally {
            request.end();
        }
    }
}
