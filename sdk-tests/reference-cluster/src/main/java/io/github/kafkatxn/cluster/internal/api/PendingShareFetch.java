package io.github.kafkatxn.cluster.internal.api;

import io.github.kafkatxn.cluster.internal.api.ShareSessions.PartitionId;
import io.github.kafkatxn.cluster.internal.log.LedPartition;
import io.github.kafkatxn.cluster.internal.node.EventLoop;
import io.github.kafkatxn.cluster.internal.share.ShareAcquiredRecords;
import io.github.kafkatxn.cluster.internal.share.SharePartition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/** A share fetch that waits until records can be acquired or its maximum wait time has passed. */
final class PendingShareFetch {
    /** A read copies its bytes, and a member usually acquires only the first few batches of them. */
    private static final int LARGEST_READ = 1 << 20;

    /** The time limit for reading the state of the share partitions from the share coordinators. */
    private static final int LOAD_TIMEOUT_MS = 5_000;

    private final Map<PartitionId, SharePartition> sharePartitions = new LinkedHashMap<>();
    private final Map<PartitionId, PartitionData> results = new LinkedHashMap<>();
    private final List<Runnable> unwatch = new ArrayList<>();
    private final NodeContext node;
    private final Call<ShareFetchRequestData> call;
    private final Consumer<Map<PartitionId, PartitionData>> done;
    private EventLoop.@Nullable Timer timer;
    private boolean checkScheduled;
    private boolean finished;

    PendingShareFetch(
            NodeContext node, Call<ShareFetchRequestData> call, Consumer<Map<PartitionId, PartitionData>> done) {
        this.node = node;
        this.call = call;
        this.done = done;
    }

    /**
     * Starts the fetch.
     *
     * @param partitions partitions that this node leads; the first ones get records first
     */
    void start(Map<PartitionId, LedPartition> partitions, int maxWaitMs) {
        PendingOperations loading = new PendingOperations(call.guarded(() -> waitForRecords(maxWaitMs)));
        timer = node.loop().afterRealTime(LOAD_TIMEOUT_MS, call.guarded(this::finish));
        partitions.forEach((partitionId, led) -> {
            results.put(partitionId, empty(partitionId.partition()));
            loading.add();
            node.share().partitions().load(call.request().groupId(), led, (error, share) -> {
                if (!finished && share != null) {
                    sharePartitions.put(partitionId, share);
                    watch(led, share);
                } else if (!finished) {
                    results.put(partitionId, empty(partitionId.partition()).setErrorCode(error.code()));
                }
                loading.complete();
            });
        });
        loading.complete();
    }

    static PartitionData empty(int partition) {
        return new PartitionData().setPartitionIndex(partition).setRecords(MemoryRecords.EMPTY);
    }

    private void watch(LedPartition led, SharePartition share) {
        Runnable watcher = this::onChange;
        led.watch(watcher);
        share.watch(watcher);
        unwatch.add(() -> {
            led.unwatch(watcher);
            share.unwatch(watcher);
        });
    }

    /** All states are read: starts to wait for records. */
    private void waitForRecords(int maxWaitMs) {
        if (finished) {
            return;
        }
        if (timer != null) {
            timer.cancel();
        }
        boolean failed = results.values().stream().anyMatch(data -> data.errorCode() != Errors.NONE.code());
        if (failed || maxWaitMs <= 0) {
            finish();
        } else {
            timer = node.loop().afterRealTime(maxWaitMs, call.guarded(this::finish));
            check();
        }
    }

    /** Schedules one check for all changes that happen before it runs. */
    private void onChange() {
        if (!checkScheduled && !finished) {
            checkScheduled = true;
            node.loop().execute(call.guarded(this::check));
        }
    }

    private void check() {
        checkScheduled = false;
        if (finished) {
            return;
        }
        long readable = 0;
        for (SharePartition share : sharePartitions.values()) {
            readable += share.readable(maxBytes());
        }
        boolean fenced = sharePartitions.values().stream().anyMatch(SharePartition::isFenced);
        if (fenced
                || !call.connection().isOpen()
                || readable >= Math.max(1, call.request().minBytes())) {
            finish();
        }
    }

    private void finish() {
        if (finished) {
            return;
        }
        finished = true;
        if (timer != null) {
            timer.cancel();
        }
        unwatch.forEach(Runnable::run);
        if (call.connection().isOpen()) {
            acquire();
            done.accept(results);
        }
    }

    private void acquire() {
        ShareFetchRequestData request = call.request();
        int remaining = request.maxRecords();
        for (Map.Entry<PartitionId, SharePartition> entry : sharePartitions.entrySet()) {
            PartitionId partitionId = entry.getKey();
            SharePartition share = entry.getValue();
            if (share.isFenced()) {
                results.put(
                        partitionId,
                        empty(partitionId.partition())
                                .setErrorCode(
                                        ShareRequests.target(node, call, partitionId.topicId(), partitionId.partition())
                                                .error()
                                                .code()));
            } else if (remaining > 0) {
                ShareAcquiredRecords acquired = share.acquire(new ShareAcquiredRecords.Limits(
                        request.memberId(),
                        remaining,
                        request.shareAcquireMode() == ShareFetchHandler.RECORD_LIMIT,
                        Math.max(1, request.batchSize()),
                        maxBytes()));
                remaining -= acquired.size();
                results.put(partitionId, encode(partitionId.partition(), acquired));
            }
        }
    }

    private int maxBytes() {
        int ofRequest = call.request().maxBytes() / Math.max(1, sharePartitions.size());
        return Math.min(ofRequest, Math.max(LARGEST_READ, call.request().minBytes()));
    }

    private static PartitionData encode(int partition, ShareAcquiredRecords acquired) {
        PartitionData data = empty(partition).setRecords(acquired.records());
        acquired.ranges()
                .forEach(range -> data.acquiredRecords()
                        .add(new AcquiredRecords()
                                .setFirstOffset(range.first())
                                .setLastOffset(range.last())
                                .setDeliveryCount((short) range.deliveryCount())));
        return data;
    }
}
