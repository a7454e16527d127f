package io.github.kafkatxn.producer.internal.poll;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** The offsets of one consumer that are polled and not committed. Only the thread that polls uses this class. */
final class PendingOffsets {
    final Map<TopicPartition, Long> firstOffsets = new HashMap<>();
    final Map<TopicPartition, OffsetAndMetadata> nextOffsets = new HashMap<>();

    /** The topics whose offsets are void, because they were deleted and created again. */
    final Set<String> recreated = new HashSet<>();

    /**
     * That of the first poll. With later metadata, the coordinator would accept the offsets of a partition that another
     * member has processed in between.
     */
    @Nullable
    ConsumerGroupMetadata member;

    /** The consumer has returned a record of the open transaction again, or has lost the partition of its letter. */
    boolean lostPosition;
}
