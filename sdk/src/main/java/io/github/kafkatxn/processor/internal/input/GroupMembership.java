package io.github.kafkatxn.processor.internal.input;

import io.github.kafkatxn.processor.internal.shell.LaneContext;
import io.github.kafkatxn.processor.internal.shell.ProcessorLog;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** The current consumer of a lane, and its identity in the group. Any thread may read both. */
final class GroupMembership {

    private static final Logger LOG = ProcessorLog.LOGGER;

    private volatile @Nullable Consumer<byte[], byte[]> consumer;

    private volatile @Nullable ConsumerGroupMetadata member;

    private final LaneContext lane;
    private final ConsumerFactory consumers;

    GroupMembership(LaneContext lane, ConsumerFactory consumers) {
        this.lane = lane;
        this.consumers = consumers;
    }

    void open(ConsumerRebalanceListener listener) throws InterruptedException {
        Map<String, Object> properties = lane.settings.consumerProperties(lane.number);
        properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
        Consumer<byte[], byte[]> opened = consumers.create(
                properties,
                () -> new KafkaConsumer<>(properties, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
        lane.clientCreated(String.valueOf(properties.get(ConsumerConfig.CLIENT_ID_CONFIG)), opened::metrics);
        opened.subscribe(lane.settings.routes.keySet(), listener);
        LOG.info(
                "{}: joining the group. After a crash of a member, this can take as long as session.timeout.ms (45 s by default)",
                lane);
        consumer = opened;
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
