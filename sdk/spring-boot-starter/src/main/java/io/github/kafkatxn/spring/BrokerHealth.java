package io.github.kafkatxn.spring;

import io.github.kafkatxn.internal.client.Bootstrap;
import io.github.kafkatxn.internal.client.Timeouts;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;

/**
 * DOWN while no broker of {@code spring.kafka.*} answers. An idle processor does not notice this. Thread-safe; a check
 * waits at most 3 seconds for the brokers.
 */
final class BrokerHealth implements HealthIndicator, AutoCloseable {
    private static final int TIMEOUT_MILLIS = 3_000;

    private final Map<String, Object> properties;
    private @Nullable Admin admin;

    BrokerHealth(ClientProperties clients) {
        properties = Bootstrap.connectionProperties(clients.producer("health"));
        properties.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS);
        // If one broker does not answer, the client has time to ask another one.
        properties.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, TIMEOUT_MILLIS / 2);
        Timeouts.addLoginTimeouts(properties);
    }

    @Override
    public Health health() {
        Health.Builder health = Health.up()
                .withDetail(
                        "bootstrapServers", String.valueOf(properties.get(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG)));
        try {
            health.withDetail("brokers", admin().describeCluster().nodes().get().size());
        } catch (ExecutionException | KafkaException e) {
            health.down(Objects.requireNonNullElse(e.getCause(), e));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            health.unknown();
        }
        return health.build();
    }

    /** Creates the client at the first check, because its constructor fails while the DNS does not know the brokers. */
    private synchronized Admin admin() {
        if (admin == null) {
            admin = Admin.create(properties);
        }
        return admin;
    }

    @Override
    public synchronized void close() {
        if (admin != null) {
            admin.close(Duration.ZERO);
        }
    }
}
