package io.github.kafkatxn.processor.internal.ledger;

import io.github.kafkatxn.internal.client.Closing;
import io.github.kafkatxn.internal.client.RenewingClient;
import io.github.kafkatxn.internal.config.ClientCreationException;
import io.github.kafkatxn.internal.config.ClientFactory;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.processor.internal.settings.Settings;
import java.time.Duration;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;

/** Creates and closes the consumers of ledger topics. They have no group, and read only from leaders. */
final class LedgerConsumers {
    private LedgerConsumers() {}

    /** {@return a consumer that is replaced after a refused login} The new one has no assignment. */
    static RenewingClient<Consumer<byte[], byte[]>> of(
            Settings settings, String clientId, IsolationLevel level, Duration wait) {
        return new RenewingClient<>(
                "the consumer " + clientId,
                () -> create(settings, clientId, level, wait),
                consumer -> consumer.metrics().values(),
                (consumer, timeout) ->
                        Closing.quietly(() -> consumer.close(CloseOptions.timeout(timeout)), "consumer of a ledger"));
    }

    /** Takes only the connection settings of the application, so neither its interceptors nor {@code client.rack}. */
    private static Consumer<byte[], byte[]> create(
            Settings settings, String clientId, IsolationLevel level, Duration wait) {
        ClientSettings client = settings.consumer.connection().edited(properties -> {
            properties.remove(ConsumerConfig.CLIENT_RACK_CONFIG);
            properties.put(ConsumerConfig.CLIENT_ID_CONFIG, clientId);
            properties.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, level.toString());
            properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
            properties.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
            properties.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, (int) wait.toMillis());
            properties.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, 1 << 20);
            properties.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 10_000);
        });
        try {
            return ClientFactory.consumer(client);
        } catch (KafkaException e) {
            throw ClientCreationException.from("consumer", e) instanceof KafkaException failure ? failure : e;
        }
    }
}
