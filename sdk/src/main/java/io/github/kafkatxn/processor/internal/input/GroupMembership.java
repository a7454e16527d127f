package io.github.kafkatxn.processor.internal.input;

import io.github.kafkatxn.processor.internal.cluster.AdminQueries;
import io.github.kafkatxn.processor.internal.settings.InputTopics;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import io.github.kafkatxn.processor.internal.shell.ProcessorLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InconsistentGroupProtocolException;
import org.apache.kafka.common.errors.InvalidSessionTimeoutException;
import org.apache.kafka.common.errors.UnsupportedAssignorException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** The current consumer of a lane, and its identity in the group. Any thread may read both. */
final class GroupMembership {

    private static final Logger LOG = ProcessorLog.LOGGER;

    /** A consumer finds new topics only in new metadata, and Kafka's default is 5 minutes. */
    private static final long DISCOVERY_MILLIS = 10_000;

    private volatile @Nullable Consumer<byte[], byte[]> consumer;

    private volatile @Nullable ConsumerGroupMetadata member;

    private final LaneContext lane;
    private final ConsumerFactory consumers;
    private final AdminQueries cluster;

    /** The properties that the lane drops if the coordinator refuses them. Only the thread of the lane uses them. */
    private final Map<String, Object> preferences;

    GroupMembership(LaneContext lane, ConsumerFactory consumers, AdminQueries cluster) {
        this.lane = lane;
        this.consumers = consumers;
        this.cluster = cluster;
        this.preferences = new HashMap<>(lane.settings.quickRebalances);
    }

    void open(ConsumerRebalanceListener listener, PollLimit limit) throws InterruptedException {
        Map<String, Object> properties = lane.settings.consumerProperties(lane.number);
        if (consumer == null) {
            ServerAssignor.choose(lane, cluster)
                    .ifPresent(name -> preferences.put(ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG, name));
        }
        properties.putAll(preferences);
        properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
        InputTopics inputs = lane.settings.inputs;
        if (inputs.hasPatterns()) {
            properties.putIfAbsent(ConsumerConfig.METADATA_MAX_AGE_CONFIG, DISCOVERY_MILLIS);
        }
        KafkaConsumer<byte[], byte[]> opened =
                consumers.create(properties, () -> new KafkaConsumer<>(properties, limit.keys(), limit.values()));
        limit.attach(opened);
        lane.clientCreated(String.valueOf(properties.get(ConsumerConfig.CLIENT_ID_CONFIG)), opened::metrics);
        inputs.subscriptionPattern()
                .ifPresentOrElse(
                        pattern -> opened.subscribe(pattern, listener),
                        () -> opened.subscribe(inputs.subscription(), listener));
        LOG.info(
                "{}: joining the group. After a crash of a member, this can take as long as its session.timeout.ms",
                lane);
        consumer = opened;
    }

    /** {@return whether the coordinator has refused a property that the next consumer will not have} */
    boolean fallsBackAfter(KafkaException refusal) {
        List<String> refused;
        if (refusal instanceof InvalidSessionTimeoutException) {
            refused = List.of(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG);
        } else if (refusal instanceof InconsistentGroupProtocolException) {
            refused = List.of(ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG);
        } else if (refusal instanceof UnsupportedAssignorException) {
            refused = List.of(ConsumerConfig.GROUP_REMOTE_ASSIGNOR_CONFIG);
        } else {
            return false;
        }
        Object value = preferences.get(refused.get(0));
        if (value != null) {
            LOG.info(
                    "{}: the group coordinator has refused {}={}; joining with Kafka's default",
                    lane,
                    refused.get(0),
                    value);
            refused.forEach(preferences::remove);
        }
        return value != null;
    }

    Consumer<byte[], byte[]> consumer() {
        return Objects.requireNonNull(consumer);
    }

    /** {@return empty until the first consumer has joined} */
    Optional<ConsumerGroupMetadata> metadata() {
        return Optional.ofNullable(member);
    }

    /**
     * Stores the group metadata for the commit threads. While the consumer joins the group again, the old metadata
     * remains.
     *
     * @return whether the consumer is a member now
     */
    boolean updateGroupMetadata() {
        ConsumerGroupMetadata now = consumer().groupMetadata();
        boolean joined = now.generationId() >= 0 && !now.memberId().isEmpty();
        if (joined) {
            member = now;
        }
        return joined;
    }
}
