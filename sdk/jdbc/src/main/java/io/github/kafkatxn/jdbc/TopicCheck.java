package io.github.kafkatxn.jdbc;

import io.github.kafkatxn.internal.config.ClientFactory;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.config.Timeouts;
import io.github.kafkatxn.internal.time.Deadline;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * Finds a missing topic or partition quickly; a producer would wait for {@code max.block.ms}. It uses a consumer,
 * because an admin client does not make the brokers create a topic automatically. Only one thread uses it.
 */
final class TopicCheck implements AutoCloseable {
    private static final Duration CREATION_TIME = Duration.ofSeconds(1);
    private static final Duration PAUSE = Duration.ofMillis(50);

    private final ClientSettings client;
    private final Map<String, Integer> partitions = new HashMap<>();
    private @Nullable KafkaConsumer<byte[], byte[]> consumer;
    private @Nullable Deadline creation;

    /** Takes the settings of the relay's producer. Does not connect. */
    TopicCheck(ClientSettings client) {
        this.client = client;
    }

    /** The new topics of a batch share one wait, so that the relay cannot miss its heartbeat. */
    void beginBatch() {
        creation = null;
    }

    /** {@return why a producer would not find the partition of this record} */
    Optional<KafkaException> problemOf(ProducerRecord<?, ?> record) {
        int partition = Objects.requireNonNullElse(record.partition(), 0);
        int count = partitions.getOrDefault(record.topic(), 0);
        if (partition >= count) {
            try {
                do {
                    count = consumer()
                            .partitionsFor(record.topic(), Timeouts.forQueries(client.values()))
                            .size();
                } while (count == 0 && !partitions.containsKey(record.topic()) && awaitCreation());
            } catch (TopicAuthorizationException | InvalidTopicException e) {
                return Optional.of(e);
            }
            partitions.put(record.topic(), count);
        }
        return partition < count
                ? Optional.empty()
                : Optional.of(new UnknownTopicOrPartitionException(
                        count == 0 ? "The topic does not exist" : "The topic has no partition " + partition));
    }

    /** Brokers report a topic as missing while they create it. Returns false if the time for that has passed. */
    private boolean awaitCreation() {
        if (creation == null) {
            creation = Deadline.in(CREATION_TIME);
        } else if (creation.hasPassed()) {
            return false;
        }
        LockSupport.parkNanos(PAUSE.toNanos());
        return true;
    }

    private KafkaConsumer<byte[], byte[]> consumer() {
        if (consumer == null) {
            consumer = ClientFactory.consumer(
                    client.connection().edited(properties -> properties.remove(ConsumerConfig.CLIENT_ID_CONFIG)));
        }
        return consumer;
    }

    @Override
    public void close() {
        if (consumer != null) {
            consumer.close(CloseOptions.timeout(Duration.ZERO));
        }
    }
}
