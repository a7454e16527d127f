package io.github.kafkatxn.producer.internal;

import io.github.kafkatxn.producer.ProducerSettings;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.PartitionInfo;

/**
 * Notes whether a processor, a loop or a pool uses a partition with only one replica. Thread-safe.
 *
 * <p>Such a partition gets no other leader, so an early abort gains nothing. It can even lose or double records,
 * because the brokers skip the markers of a partition without a leader (KAFKA-20734). So the transactions then last as
 * long as those of a loop. With more replicas they stay short: after a crash, the consumers of a pool or of a share
 * group wait for the transaction timeout.
 */
public final class Replicas {
    private static final Duration LONG_TRANSACTION = Duration.ofSeconds(40);

    private volatile boolean seenOne;

    /** {@return a builder whose transactions outlast a short outage} The default delivery timeout grows with them. */
    public static ProducerSettings.Builder withLongTransactions(ProducerSettings usual) {
        // The producer must still find a new leader quickly, because other partitions may have more replicas.
        String request = ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG;
        return usual.toBuilder()
                .property(request, Objects.requireNonNull(usual.properties().get(request)))
                .transactionTimeout(Collections.max(List.of(usual.transactionTimeout(), LONG_TRANSACTION)));
    }

    /** {@return whether there has been a partition with one replica since the start} */
    public boolean hasSeenOne() {
        return seenOne;
    }

    public void note(TopicDescription topic) {
        if (topic.partitions().stream()
                .anyMatch(partition -> partition.replicas().size() == 1)) {
            seenOne = true;
        }
    }

    public void note(List<PartitionInfo> partitions) {
        if (partitions.stream().anyMatch(partition -> partition.replicas().length == 1)) {
            seenOne = true;
        }
    }
}
