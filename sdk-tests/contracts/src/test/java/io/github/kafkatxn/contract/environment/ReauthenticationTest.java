package io.github.kafkatxn.contract.environment;

import static io.github.kafkatxn.contract.support.ClusterProbe.eventually;
import static io.github.kafkatxn.contract.support.OnCluster.Kind.OWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.kafkatxn.apache.ApacheKafka;
import io.github.kafkatxn.contract.support.ApacheKafkaTarget;
import io.github.kafkatxn.contract.support.CapturedLog;
import io.github.kafkatxn.contract.support.KafkaTarget;
import io.github.kafkatxn.contract.support.OnCluster;
import io.github.kafkatxn.contract.support.ProcessorEvents;
import io.github.kafkatxn.contract.support.ProcessorFixture;
import io.github.kafkatxn.internal.admin.ClusterAdmin;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.time.Deadline;
import io.github.kafkatxn.processor.Processor;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerTokenCallback;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Apache Kafka ends each session after 3 seconds, and the OAuth tokens of the processor expire soon. */
@Tag("exhaustive")
@OnCluster(OWN)
class ReauthenticationTest extends ProcessorFixture {
    private static final String MODULE =
            OAuthBearerLoginModule.class.getName() + " required unsecuredLoginStringClaim_sub=\"admin\";";
    private static final Map<String, Object> LOGIN = Map.of(
            "sasl.mechanism",
            "OAUTHBEARER",
            "sasl.jaas.config",
            MODULE,
            "sasl.login.refresh.window.factor",
            0.5,
            "sasl.login.callback.handler.class",
            TokenService.class);
    private static final AtomicBoolean SERVICE_IS_AWAY = new AtomicBoolean();
    private static final AtomicInteger TOKENS = new AtomicInteger();
    private static final AtomicLong EXPIRY = new AtomicLong();

    @AutoClose
    private final ApacheKafka kafka = ApacheKafka.builder()
            .authorization()
            .brokerProperty("listener.name.client.sasl.enabled.mechanisms", "PLAIN,OAUTHBEARER")
            .brokerProperty("listener.name.client.oauthbearer.sasl.jaas.config", MODULE)
            .brokerProperty("listener.name.client.oauthbearer.connections.max.reauth.ms", "3000")
            .quickStart()
            .start();

    /** Stands for a token service. Issues unsigned tokens, which the broker of this test accepts. */
    public static final class TokenService implements AuthenticateCallbackHandler {
        @Override
        public void handle(Callback[] callbacks) throws IOException, UnsupportedCallbackException {
            if (!(callbacks[0] instanceof OAuthBearerTokenCallback callback)) {
                throw new UnsupportedCallbackException(callbacks[0]);
            }
            if (SERVICE_IS_AWAY.get()) {
                throw new IOException("the token service is away");
            }
            long now = System.currentTimeMillis();
            long expiry = now / 1000 + 8;
            String value = encode("{\"alg\":\"none\"}") + encode("{\"sub\":\"admin\",\"exp\":" + expiry + "}");
            callback.token(new Token(value, Set.of(), expiry * 1000, "admin", now));
            EXPIRY.set(expiry * 1000);
            TOKENS.incrementAndGet();
        }

        private static String encode(String json) {
            return Base64.getUrlEncoder().withoutPadding().encodeToString(json.getBytes(StandardCharsets.UTF_8)) + ".";
        }

        @Override
        public void configure(Map<String, ?> configs, String mechanism, List<AppConfigurationEntry> entries) {}

        @Override
        public void close() {}
    }

    private record Token(String value, Set<String> scope, long lifetimeMs, String principalName, Long startTimeMs)
            implements OAuthBearerToken {}

    final KafkaTarget target = new ApacheKafkaTarget(kafka, 2, null);

    @ParameterizedTest
    @EnumSource
    void theTokenExpiresWhileItsServiceIsAway(Protocol protocol) {
        Topics topics = topics(1);
        ProcessorEvents events = new ProcessorEvents();
        feed(topics, 0, 1);
        var builder = withDefaults(topics)
                .listener(events)
                .consumerProperty("group.protocol", protocol.name())
                .on(topics.input(), topics.copy());
        LOGIN.forEach(builder::clientProperty);
        Processor processor = start(builder);
        whileRunning(processor, () -> events.processed() > 0);
        int tokens = TOKENS.get();
        feedUntil(processor, topics, () -> TOKENS.get() > tokens + 1);

        SERVICE_IS_AWAY.set(true);
        try (CapturedLog log = new CapturedLog()) {
            feedUntil(
                    processor,
                    topics,
                    () -> !log.lines("SaslAuthenticationException").isEmpty());
        } finally {
            SERVICE_IS_AWAY.set(false);
        }

        feed(topics, 0, 5);
        whileRunning(
                processor,
                () -> probe().committedValues(topics.out()).size()
                        >= topics.fed().size());
        assertExactlyOnce(topics);
    }

    /** A processor rarely uses its admin client at this moment, but it needs the client for each new assignment. */
    @Test
    void anAdminClientAnswersAgainWhenTheTokenServiceIsBack() {
        Map<String, Object> properties = new HashMap<>(target.clientConfig());
        properties.putAll(LOGIN);
        try (ClusterAdmin admin = ClusterAdmin.lasting(ClientSettings.of(properties), waited -> false)) {
            eventually("an answer").until(() -> answers(admin));

            SERVICE_IS_AWAY.set(true);
            try {
                // Both of its idle connections then log in again with the expired token.
                eventually("the expiry of the token").until(() -> System.currentTimeMillis() > EXPIRY.get());
                assertThat(answers(admin)).isFalse();
            } finally {
                SERVICE_IS_AWAY.set(false);
            }
            int tokens = TOKENS.get();
            eventually("a new token").until(() -> TOKENS.get() > tokens);

            eventually("another answer").until(() -> answers(admin));
        }
    }

    private static boolean answers(ClusterAdmin admin) {
        return admin.brokers(Deadline.in(Duration.ofSeconds(60))).value().isPresent();
    }

    private void feedUntil(Processor processor, Topics topics, BooleanSupplier condition) {
        whileRunning(processor, () -> {
            feed(topics, 0, 1);
            return condition.getAsBoolean();
        });
    }
}
