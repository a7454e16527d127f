package io.github.kafkatxn.internal.topic;

import io.github.kafkatxn.internal.client.CommittedOffsets;
import io.github.kafkatxn.internal.config.ClientFactory;
import io.github.kafkatxn.internal.config.ClientSettings;
import io.github.kafkatxn.internal.config.Timeouts;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the offsets of a group without those of deleted topics. A broker keeps such an offset if its commit overlaps
 * the deletion, and omits it only from the response to a request with topic ids. Only a consumer with
 * {@code group.protocol=consumer} sends these ids. It does not join the group here.
 */
public final class OffsetsByTopicId {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

    private final ClientSettings settings;
    private volatile @Nullable KafkaConsumer<?, ?> waiting;

    /** @param member the settings of a member of the group */
    public OffsetsByTopicId(ClientSettings member) {
        settings = member.connection().edited(properties -> {
            Timeouts.addConnectionTimeout(properties, CALL_TIMEOUT);
            properties.remove(ConsumerConfig.CLIENT_ID_CONFIG);
            properties.put(
                    ConsumerConfig.GROUP_ID_CONFIG,
                    Objects.requireNonNull(member.values().get(ConsumerConfig.GROUP_ID_CONFIG)));
            properties.put(ConsumerConfig.GROUP_PROTOCOL_CONFIG, "consumer");
            properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
            properties.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
        });
    }

    /** {@return the offsets of the current topics; null for a partition without one} */
    public Map<TopicPartition, OffsetAndMetadata> fetch(Set<TopicPartition> partitions) {
        var consumer = ClientFactory.consumer(settings);
        waiting = consumer;
        try {
            consumer.assign(partitions);
            for (String topic :
                    partitions.stream().map(TopicPartition::topic).distinct().toList()) {
                PartitionInfo available = consumer.partitionsFor(topic, CALL_TIMEOUT).stream()
                        .filter(info -> info.leader() != null && !info.leader().isEmpty())
                        .findFirst()
                        .orElseThrow(() -> new TimeoutException("no partition of " + topic + " has a leader"));
                // Only after this call does the consumer know the topic id.
                consumer.beginningOffsets(Set.of(new TopicPartition(topic, available.partition())), CALL_TIMEOUT);
            }
            return CommittedOffsets.fetch(consumer, partitions, CALL_TIMEOUT);
        } finally {
            waiting = null;
            consumer.close(CloseOptions.timeout(Duration.ZERO));
        }
    }

    /** Ends a wait of {@link #fetch} with a {@code WakeupException}. Any thread may call this. */
    public void wakeup() {
        KafkaConsumer<?, ?> consumer = waiting;
        if (consumer != null) {
            consumer.wakeup();
        }
    }
}
