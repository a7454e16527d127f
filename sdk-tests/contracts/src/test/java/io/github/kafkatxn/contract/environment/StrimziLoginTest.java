package io.github.kafkatxn.contract.environment;

import static io.github.kafkatxn.contract.support.ProcessorFixture.awaitStop;
import static io.github.kafkatxn.contract.support.ProcessorFixture.whileRunning;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.github.kafkatxn.cluster.ReferenceCluster;
import io.github.kafkatxn.processor.ExactlyOnceProcessor;
import io.github.kafkatxn.processor.Processor;
import io.github.kafkatxn.processor.Topic;
import io.github.kafkatxn.producer.ProducerSettings;
import io.github.kafkatxn.producer.TransactionalProducer;
import io.github.kafkatxn.result.Action;
import io.github.kafkatxn.result.TxnError;
import io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Strimzi's OAuth client receives an error from its token service, so no Kafka client can be created. */
class StrimziLoginTest {
    @AutoClose
    private final ReferenceCluster kafka = ReferenceCluster.start();

    @ParameterizedTest
    @CsvSource({
        "408, busy, RETRY_CALL",
        "429, busy, RETRY_CALL",
        "500, busy, RETRY_CALL",
        "503, busy, RETRY_CALL",
        "504, '', RETRY_CALL",
        "400, invalid_scope, STOP",
        "401, invalid_client, STOP",
        "401, 'POST request to http://directory failed with status 503: busy', STOP",
        "404, no such realm, STOP",
        "501, no such method, STOP"
    })
    void theStatusDecidesTheActionOfInit(int status, String body, Action action) throws IOException {
        try (var service = new TokenService(status, body);
                var producer = TransactionalProducer.create(
                        ProducerSettings.builder()
                                .bootstrapServers(kafka.bootstrapServers())
                                .transactionalId("id")
                                .callTimeout(Duration.ofSeconds(1))
                                .properties(service.login())
                                .build(),
                        StringSerializer::new,
                        StringSerializer::new)) {
            TxnError error = producer.init().error().orElseThrow();

            assertThat(error.action()).isEqualTo(action);
            assertThat(error.cause()).hasStackTraceContaining("status " + status);
        }
    }

    @Test
    @Tag("exhaustive")
    void aProcessorWaitsForAnUnavailableService() throws IOException {
        try (var service = new TokenService(503, "busy");
                Processor processor = processor(service)) {
            processor.start();

            whileRunning(processor, () -> service.requests.get() > 4);
        }
    }

    @Test
    void aProcessorStopsIfTheServiceRejectsItsCredentials() throws IOException {
        try (var service = new TokenService(401, "invalid_client");
                Processor processor = processor(service)) {
            processor.start();

            assertThat(awaitStop(processor).cause().orElseThrow()).hasStackTraceContaining("status 401");
        }
    }

    private Processor processor(TokenService service) {
        var builder = ExactlyOnceProcessor.builder(kafka.bootstrapServers(), "group")
                .on(Topic.of("in", Serdes::String, Serdes::String), (record, outputs) -> {});
        service.login().forEach(builder::clientProperty);
        return builder.build();
    }

    /** Gives each request the same response. */
    private static final class TokenService implements AutoCloseable {
        final AtomicInteger requests = new AtomicInteger();
        private final HttpServer server = HttpServer.create(new InetSocketAddress("localhost", 0), 0);

        TokenService(int status, String body) throws IOException {
            server.createContext("/", exchange -> {
                try (exchange) {
                    exchange.getRequestBody().readAllBytes();
                    requests.incrementAndGet();
                    exchange.sendResponseHeaders(status, 0);
                    exchange.getResponseBody().write(body.getBytes(UTF_8));
                }
            });
            server.start();
        }

        Map<String, Object> login() {
            String url = "http://localhost:" + server.getAddress().getPort() + "/token";
            return Map.of(
                    "security.protocol",
                    "SASL_PLAINTEXT",
                    "sasl.mechanism",
                    "OAUTHBEARER",
                    "sasl.login.callback.handler.class",
                    JaasClientOauthLoginCallbackHandler.class,
                    "sasl.jaas.config",
                    OAuthBearerLoginModule.class.getName() + " required oauth.token.endpoint.uri=\"" + url
                            + "\" oauth.client.id=a oauth.client.secret=b;");
        }

        @Override
        public void close() {
            server.stop(0);
        }
    }
}
