package io.github.kafkatxn.cluster.internal.share;

import io.github.kafkatxn.cluster.internal.log.LedPartition;
import io.github.kafkatxn.cluster.internal.metadata.ClusterImage;
import io.github.kafkatxn.cluster.internal.metadata.NodeSettings;
import io.github.kafkatxn.cluster.internal.node.EventLoop;
import io.github.kafkatxn.cluster.internal.share.ShareStateShard.Stored;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The share partitions that a node leads. They are loaded at the first request. Only the node's thread may use this
 * class.
 */
public final class SharePartitions {
    private final Map<SharePartitionKey, SharePartition> loaded = new HashMap<>();
    private final Map<SharePartitionKey, Loading> loading = new HashMap<>();
    private final EventLoop loop;
    private final Supplier<ClusterImage> image;
    private final NodeSettings settings;
    private final ShareStatePersister persister;

    /** A share partition that is being loaded, with the waiting callers and the markers that have arrived meanwhile. */
    private static final class Loading {
        private final List<BiConsumer<Errors, @Nullable SharePartition>> waiting = new ArrayList<>();
        private final List<StatePartitionMarker> markers = new ArrayList<>();
        private final LedPartition led;

        Loading(LedPartition led) {
            this.led = led;
        }
    }

    /**
     * Creates an instance without share partitions.
     *
     * @param loop the event loop of the node
     * @param image returns the current cluster metadata of the node
     * @param settings the broker configuration
     * @param persister the connection to the share coordinators
     */
    public SharePartitions(
            EventLoop loop, Supplier<ClusterImage> image, NodeSettings settings, ShareStatePersister persister) {
        this.loop = loop;
        this.image = image;
        this.settings = settings;
        this.persister = persister;
    }

    /**
     * Loads a share partition, unless it is loaded already.
     *
     * @param group the group id
     * @param led the partition, which this node leads
     * @param done receives NONE and the share partition, or the error and null
     */
    public void load(String group, LedPartition led, BiConsumer<Errors, @Nullable SharePartition> done) {
        SharePartitionKey key = key(group, led.id());
        SharePartition known = loaded.get(key);
        if (known != null) {
            done.accept(Errors.NONE, known);
            return;
        }
        Loading pending = loading.get(key);
        if (pending == null) {
            pending = new Loading(led);
            loading.put(key, pending);
            Loading started = pending;
            persister.read(key, led.leaderEpoch(), (error, stored) -> onStateRead(key, started, error, stored));
        }
        pending.waiting.add(done);
    }

    /**
     * Finds a loaded share partition.
     *
     * @param group the group id
     * @param partition the partition
     * @return the share partition, empty if it is not loaded
     */
    public Optional<SharePartition> find(String group, TopicIdPartition partition) {
        return Optional.ofNullable(loaded.get(key(group, partition)));
    }

    /**
     * Applies a transaction marker to the acknowledgements that share groups have staged for a partition.
     *
     * @param partition a partition that this node leads
     * @param marker the marker, from the log of a state partition
     * @param isStoredThere whether the state of a share partition is stored in that state partition
     */
    public void endTransaction(
            TopicIdPartition partition, StatePartitionMarker marker, Predicate<SharePartitionKey> isStoredThere) {
        List.copyOf(loaded.values()).stream()
                .filter(share -> share.led().id().equals(partition) && isStoredThere.test(share.key()))
                .forEach(share -> share.endTransaction(marker));
        loading.forEach((_, pending) -> {
            if (pending.led.id().equals(partition)) {
                pending.markers.add(marker);
            }
        });
    }

    /**
     * Unloads the share partitions of a partition that the node no longer leads.
     *
     * @param partition the partition
     */
    public void onResignation(TopicIdPartition partition) {
        List.copyOf(loaded.values()).stream()
                .filter(share -> share.led().id().equals(partition))
                .forEach(this::remove);
        List<SharePartitionKey> interrupted = loading.keySet().stream()
                .filter(key -> key.topicId().equals(partition.topicId()) && key.partition() == partition.partition())
                .toList();
        interrupted.forEach(key -> complete(key, Errors.NOT_LEADER_OR_FOLLOWER, null));
    }

    /**
     * Releases the records that a member has acquired.
     *
     * @param group the group id
     * @param memberId the member id
     */
    public void release(String group, String memberId) {
        loadedOf(group).forEach(share -> share.release(memberId));
    }

    /**
     * Unloads the share partitions of a group after its last member has disconnected from this node. The next request
     * loads them again.
     *
     * @param group the group id
     */
    public void unload(String group) {
        loadedOf(group).stream().filter(share -> !share.isStaging()).forEach(this::remove);
    }

    private List<SharePartition> loadedOf(String group) {
        return loaded.values().stream()
                .filter(share -> share.key().group().equals(group))
                .toList();
    }

    private void onStateRead(SharePartitionKey key, Loading pending, Errors error, @Nullable Stored stored) {
        if (loading.get(key) != pending) {
            return;
        }
        if (stored == null) {
            complete(key, toClient(error), null);
            return;
        }
        ShareSettings shareSettings = new ShareSettings(key.group(), image, settings);
        OptionalLong start = stored.startOffset() == ShareState.NO_OFFSET
                ? shareSettings.initialOffset(pending.led.log(), loop.millis())
                : OptionalLong.of(stored.startOffset());
        if (start.isEmpty()) {
            complete(key, Errors.OFFSET_NOT_AVAILABLE, null);
            return;
        }
        SharePartition share = new SharePartition(
                key, pending.led, loop, shareSettings, persister, stored, start.getAsLong(), this::remove);
        pending.markers.forEach(share::endTransaction);
        loaded.put(key, share);
        complete(key, Errors.NONE, share);
    }

    private static Errors toClient(Errors ofRead) {
        return switch (ofRead) {
            case FENCED_LEADER_EPOCH -> Errors.NOT_LEADER_OR_FOLLOWER;
            case INVALID_REQUEST -> Errors.UNKNOWN_SERVER_ERROR;
            default -> ofRead;
        };
    }

    private void complete(SharePartitionKey key, Errors error, @Nullable SharePartition share) {
        Loading pending = loading.remove(key);
        if (pending != null) {
            pending.waiting.forEach(each -> each.accept(error, share));
        }
    }

    private void remove(SharePartition share) {
        loaded.remove(share.key(), share);
        share.fence();
    }

    private static SharePartitionKey key(String group, TopicIdPartition partition) {
        return new SharePartitionKey(group, partition.topicId(), partition.partition());
    }
}
