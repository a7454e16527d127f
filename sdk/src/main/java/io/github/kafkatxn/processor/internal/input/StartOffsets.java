package io.github.kafkatxn.processor.internal.input;

import io.github.kafkatxn.processor.internal.cluster.AdminQueries;
import io.github.kafkatxn.processor.internal.cluster.ResetOffsets;
import io.github.kafkatxn.processor.internal.core.PartitionQueue;
import io.github.kafkatxn.processor.internal.rules.FirstStart;
import io.github.kafkatxn.processor.internal.settings.OffsetReset;
import io.github.kafkatxn.processor.internal.shell.LaneContext;
import io.github.kafkatxn.processor.internal.shell.ProcessorLog;
import io.github.kafkatxn.processor.internal.shell.SharedCore;
import io.github.kafkatxn.processor.internal.shell.WarningLimiter;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.ObjLongConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Finds the offsets at which a lane starts to read partitions without a valid position, and reports them. It never
 * waits for a response, so a partition without a leader does not delay the others. Only the thread of the lane uses it.
 */
final class StartOffsets {
    private static final Logger LOG = ProcessorLog.LOGGER;
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    /** Why a partition has no valid position. */
    enum Reason {
        NO_OFFSET,
        OUT_OF_RANGE,
        /** The topic was deleted and created again, and the group has no offset for the new topic. */
        RECREATED
    }

    /**
     * The search for one partition.
     *
     * @param before the position that is no longer valid, or -1
     * @param offset null if the lane has not sent a request yet, or the last request has failed
     */
    private record Search(
            Reason reason, long before, @Nullable CompletableFuture<Start> offset) {}

    /** Where the lane begins to read, and the first offset of the log. */
    private record Start(long offset, long first) {}

    private final Map<PartitionQueue, Search> searches = new HashMap<>();
    private final WarningLimiter warnings = new WarningLimiter();
    private long noRequestBefore;

    private final LaneContext lane;
    private final SharedCore.ForInput shared;
    private final AdminQueries cluster;
    private final FirstStarts firstStarts;

    StartOffsets(LaneContext lane, SharedCore.ForInput shared, AdminQueries cluster, FirstStarts firstStarts) {
        this.firstStarts = firstStarts;
        this.lane = lane;
        this.shared = shared;
        this.cluster = cluster;
    }

    /** Adds a partition. The next call of {@link #poll} sends the request. */
    void search(PartitionQueue queue, Reason reason, long before) {
        shared.tell(core -> core.reading().search(queue));
        searches.put(queue, new Search(reason, before, null));
    }

    /** Adds a partition whose log was truncated to a known offset. */
    void truncated(PartitionQueue queue, long before, long offset) {
        shared.tell(core -> core.reading().search(queue));
        searches.put(
                queue,
                new Search(Reason.OUT_OF_RANGE, before, CompletableFuture.completedFuture(new Start(offset, offset))));
    }

    boolean isSearching() {
        return !searches.isEmpty();
    }

    /**
     * Passes each offset that the brokers have returned to {@code start}, and asks for the missing ones.
     *
     * @throws KafkaException if {@code auto.offset.reset=none}, or if the credentials or permissions are wrong
     */
    void poll(ObjLongConsumer<PartitionQueue> start) {
        if (searches.isEmpty()) {
            return;
        }
        searches.keySet().removeIf(shared::isLost);
        Map<PartitionQueue, Throwable> failures = new HashMap<>();
        Map.copyOf(searches).forEach((queue, search) -> {
            try {
                if (search.offset != null && search.offset.isDone()) {
                    Start found = search.offset.join();
                    if (search.reason == Reason.OUT_OF_RANGE) {
                        shared.tell(core -> core.outOfRange(queue, search.before));
                    }
                    start.accept(queue, found.offset);
                    searches.remove(queue);
                    report(queue.partition, search, found);
                }
            } catch (CompletionException e) {
                failures.put(queue, e.getCause());
                searches.put(queue, new Search(search.reason, search.before, null));
            }
        });
        failures.values().stream().findAny().ifPresent(cause -> failed(failures.keySet(), cause));
        if (lane.now() - noRequestBefore >= 0) {
            request(lane.settings.offsetReset, false);
            request(OffsetReset.EARLIEST, true);
        }
    }

    private void failed(Collection<PartitionQueue> queues, Throwable cause) {
        if (cause instanceof AuthenticationException || cause instanceof AuthorizationException) {
            throw (KafkaException) cause;
        }
        if (warnings.allows(cause.getClass(), lane.now())) {
            LOG.warn(
                    "{}: could not fetch the start offsets of {}; trying again. The other partitions continue. Reason: {}",
                    lane,
                    queues,
                    cause.toString());
        }
        noRequestBefore = lane.now() + RETRY_INTERVAL.toNanos();
    }

    private void request(OffsetReset policy, boolean fromBeginning) {
        Map<TopicPartition, PartitionQueue> queues = new HashMap<>();
        searches.forEach((queue, search) -> {
            if (search.offset == null && ignoresSetting(queue.partition.topic(), search.reason) == fromBeginning) {
                queues.put(queue.partition, queue);
            }
        });
        if (queues.isEmpty()) {
            return;
        }
        Map<TopicPartition, CompletableFuture<Long>> ofPolicy =
                ResetOffsets.fetch(lane, cluster, policy, queues.keySet());
        Map<TopicPartition, CompletableFuture<Long>> firsts = policy.isEarliest()
                ? ofPolicy
                : ResetOffsets.fetch(lane, cluster, OffsetReset.EARLIEST, queues.keySet());
        var starts = firstStarts.of(policy.isLatest() ? queues.values() : List.of());
        ofPolicy.forEach((partition, offset) -> searches.computeIfPresent(queues.get(partition), (queue, search) -> {
            CompletableFuture<Start> start =
                    offset.thenCombine(Objects.requireNonNull(firsts.get(partition)), Start::new);
            return new Search(
                    search.reason,
                    search.before,
                    policy.isLatest()
                            ? withoutSkips(queue, search, start, Objects.requireNonNull(starts.get(queue)))
                            : start);
        }));
    }

    /** The first start commits an offset for each topic that matches a pattern. So one without an offset is newer. */
    private boolean ignoresSetting(String topic, Reason reason) {
        return reason == Reason.RECREATED
                || lane.settings.retrySteps.source(topic) != null
                || (reason == Reason.NO_OFFSET && lane.settings.inputs.isMatched(topic));
    }

    private static CompletableFuture<Start> withoutSkips(
            PartitionQueue queue,
            Search search,
            CompletableFuture<Start> latest,
            CompletableFuture<FirstStart> ofTopic) {
        long before = search.reason == Reason.OUT_OF_RANGE ? search.before : -1;
        return latest.thenCombine(
                ofTopic,
                (end, firstStart) -> new Start(
                        firstStart.startOffset(queue.partition.partition(), before, end.first, end.offset), end.first));
    }

    private void report(TopicPartition partition, Search search, Start start) {
        long offset = start.offset;
        if (search.reason == Reason.NO_OFFSET) {
            ResetOffsets.reportStart(lane, partition, start.first, offset);
            return;
        }
        long unread = search.reason == Reason.OUT_OF_RANGE ? search.before : start.first;
        if (offset > unread) {
            lane.notifyListeners(listener -> listener.onSkipped(lane.number, partition, unread, offset));
        }
        if (search.reason == Reason.RECREATED) {
            LOG.warn(
                    "{}: the topic {} was deleted and created again; reading {} from offset {}",
                    lane,
                    partition.topic(),
                    partition,
                    offset);
        } else if (offset < search.before) {
            LOG.warn(
                    "{}: offset {} of {} no longer exists; continuing at offset {}. Records may be skipped or"
                            + " processed again. Check for a reset of the offsets, or for an unclean leader election",
                    lane,
                    search.before,
                    partition,
                    offset);
        } else {
            LOG.warn(
                    "{}: offset {} of {} no longer exists; continuing at offset {}. Records may be "
                            + "missing. If retention has deleted them, increase retention.ms or retention.bytes of the topic{}",
                    lane,
                    search.before,
                    partition,
                    offset,
                    offset > start.first
                            ? ". Because of auto.offset.reset, the processor also skips records that still exist"
                            : "");
        }
        lane.notifyListeners(listener -> listener.onPositionReset(lane.number, partition, search.before, offset));
    }
}
