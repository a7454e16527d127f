package io.github.kafkatxn.producer.internal;

import io.github.kafkatxn.internal.wire.IdleCache;
import java.time.Duration;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The ids of the input topics that a producer and its predecessors have seen in one cluster. Thread-safe.
 *
 * <p>Only within one cluster does another id prove that a topic was recreated. A mirror has other ids too, but its
 * records are long processed, and an application that read it from the beginning would repeat them all. That has a
 * price: if an empty cluster takes over, a consumer that keeps its positions skips the first records there.
 */
public final class KnownTopicIds {
    private final IdleCache<String, Uuid> ids;
    private @Nullable String clusterId;

    /** @param maxIdle how long to remember an unused id */
    public KnownTopicIds(Duration maxIdle) {
        this(new IdleCache<>(maxIdle), null);
    }

    private KnownTopicIds(IdleCache<String, Uuid> ids, @Nullable String clusterId) {
        this.ids = ids;
        this.clusterId = clusterId;
    }

    /** {@return an independent copy, whose ids expire at the same times} */
    public synchronized KnownTopicIds copy() {
        return new KnownTopicIds(ids.copy(), clusterId);
    }

    /** A transaction begins in this cluster. Forgets the ids of any other one. */
    public synchronized void useCluster(@Nullable String id) {
        if (isOtherCluster(id)) {
            ids.clear();
        }
        if (id != null) {
            clusterId = id;
        }
    }

    /** {@return whether the open transaction has begun in another cluster; false if one of the ids is unknown} */
    synchronized boolean isOtherCluster(@Nullable String id) {
        return id != null && clusterId != null && !clusterId.equals(id);
    }

    @Nullable
    Uuid get(String topic) {
        return ids.get(topic);
    }

    void put(String topic, Uuid id) {
        ids.put(topic, id);
    }
}
