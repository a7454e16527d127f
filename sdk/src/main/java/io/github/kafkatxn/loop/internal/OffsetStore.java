package io.github.kafkatxn.loop.internal;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** The calls with which {@link Positions} commits offsets without records. Each can throw. */
public interface OffsetStore {
    /** {@return the same offsets with their metadata, in a map that the caller may change} */
    Map<TopicPartition, OffsetAndMetadata> marked(Map<TopicPartition, OffsetAndMetadata> offsets);

    /** {@return whether there is time to repeat the offsets of quiet partitions} */
    boolean mayRenew();

    /** {@return the stable offsets of the group} It can leave out any. */
    Map<TopicPartition, OffsetAndMetadata> stableOffsets(List<TopicPartition> partitions);

    /** Commits the offsets in a transaction of their own. */
    void commit(Map<TopicPartition, OffsetAndMetadata> offsets);
}
