package io.github.kafkatxn.internal.config;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import com.sun.net.httpserver.HttpServer;
import io.github.kafkatxn.result.ErrorClassifier;
import io.github.kafkatxn.result.ErrorClassifier.Condition;
import io.github.kafkatxn.result.Operation;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import javax.security.auth.login.LoginException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BootstrapTest {
    private static final String ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";

    /** RFC 2606 guarantees that this name does not exist. */
    private static final Map<String, Object> UNKNOWN = Map.of("bootstrap.servers", "kafka.invalid:9092");

    /** The names of brokers can disappear from the DNS while the brokers are unavailable. */
    @Test
    void anUnknownHostNameCausesATimeoutException() {
        assertThatThrownBy(() -> Bootstrap.create(UNKNOWN, () -> Admin.create(UNKNOWN)))
                .isInstanceOf(TimeoutException.class)
                .hasMessageContaining("kafka.invalid");
        assertThatThrownBy(() -> Bootstrap.create(
                        UNKNOWN,
                        () -> new KafkaConsumer<>(UNKNOWN, new StringDeserializer(), new StringDeserializer())))
                .isInstanceOf(TimeoutException.class);
    }

    /** As the login module of OAUTHBEARER reports it if the application's callback handler throws an IOException. */
    @Test
    void aMissingTokenCausesATimeoutException() {
        LoginException cause =
                new LoginException("An internal error occurred while retrieving token from callback handler");

        assertThatThrownBy(() -> Bootstrap.create(Map.of(), () -> {
                    throw new KafkaException("Failed to construct kafka producer", new KafkaException(cause));
                }))
                .isInstanceOf(TimeoutException.class)
                .hasMessageContaining("authentication service");
    }

    @ParameterizedTest
    @CsvSource({"503, true", "401, false"})
    void onlyAnUnavailableOAuthServiceCausesATimeoutException(int status, boolean unavailable) throws IOException {
        HttpServer service = HttpServer.create(new InetSocketAddress("localhost", 0), 0);
        service.createContext("/", exchange -> {
            exchange.getRequestBody().readAllBytes();
            exchange.sendResponseHeaders(status, -1);
            exchange.close();
        });
        service.start();
        String url = "http://localhost:" + service.getAddress().getPort() + "/token";
        System.setProperty(ALLOWED_URLS, url);
        Map<String, Object> properties = Map.of(
                "bootstrap.servers",
                "localhost:1",
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "OAUTHBEARER",
                "sasl.oauthbearer.token.endpoint.url",
                url,
                "sasl.login.retry.backoff.max.ms",
                200,
                "sasl.login.callback.handler.class",
                OAuthBearerLoginCallbackHandler.class,
                "sasl.jaas.config",
                OAuthBearerLoginModule.class.getName() + " required clientId=a clientSecret=b;");
        try {
            assertThatThrownBy(() -> Bootstrap.create(properties, () -> Admin.create(properties)))
                    .isExactlyInstanceOf(unavailable ? TimeoutException.class : KafkaException.class)
                    .hasStackTraceContaining("response code " + status)
                    .extracting(
                            thrown -> ErrorClassifier.classify(Operation.INIT, thrown, Condition.NEW)
                                    .message(),
                            STRING)
                    .contains("response code " + status)
                    .hasLineCount(1);
        } finally {
            System.clearProperty(ALLOWED_URLS);
            service.stop(0);
        }
    }

    @Test
    void aWrongPropertyCausesAConfigurationError() {
        Map<String, Object> wrong = Map.of("bootstrap.servers", "localhost:9092", "request.timeout.ms", "soon");
        assertThatThrownBy(() -> Bootstrap.create(wrong, () -> Admin.create(wrong)))
                .isInstanceOf(KafkaException.class)
                .isNotInstanceOf(TimeoutException.class);
    }
}
